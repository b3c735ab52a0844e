import { expect, test } from 'vitest';
import { VmwareSite } from './vmwareSite.ts';

const errorsOf = async (site: VmwareSite): Promise<string[]> =>
  (await site.problems()).flatMap(({ severity, title }) => (severity === 'error' ? title : []));
const web = { name: 'web', host: 'n3', autostart: true };

test('a host that is removed keeps its VM, is not fenced, and is protected again once it is added', () =>
  VmwareSite.run({ hosts: [], linux: { vms: [web] } }, async (site) => {
    await site.outcome(site.membership.remove('n3'));
    await site.wait(60);
    expect(site.members).toEqual(['n1', 'n2']);
    expect(site.copies('web')).toMatchObject([{ runsOn: ['n3'], autostartOn: ['n3'] }]);
    site.cluster.reset('n3');
    await site.wait(60);
    expect(site.starts.map(({ host }) => host)).toEqual(['n3', 'n3']);
    expect(await errorsOf(site)).toEqual([]);

    await site.outcome(site.membership.add('n3'));
    await site.wait(30);
    expect(site.cluster.engine.history).toEqual([]);
    site.cluster.kill('n3');
    await site.wait(60);
    expect(site.copies('web')).toMatchObject([{ runsOn: [expect.stringMatching(/n[12]/)], autostartOn: [] }]);
  }));

test('a dead host is removed only once it is fenced, and comes back without quorum or access', () =>
  VmwareSite.run({ hosts: [], linux: { vms: [web] } }, async (site) => {
    site.cluster.kill('n3');
    await expect(site.membership.remove('n3')).rejects.toThrow('does not know it to be down');
    await site.wait(60);
    await site.outcome(site.membership.remove('n3'));
    site.cluster.powerOn('n3');
    await site.wait(60);
    const { engine, peers } = site.host('n3');
    expect(await engine.state()).toMatchObject({ quorate: false, votes: { expected: 3, total: 1 } });
    await expect(site.outcome(peers.call('n1', 'survey', {}, { timeoutMs: 10_000 }))).rejects.toMatchObject({
      kind: 'unreachable',
    });
    expect(site.runsOn('web')).toHaveLength(1);
    expect(await errorsOf(site)).toEqual([]);
  }));

test('a single host leaves its boot to libvirt, and keeps its settings while it grows and shrinks', () => {
  const vms = [
    { ...web, host: 'n1' },
    { name: 'db', host: 'n1' },
  ];
  return VmwareSite.run({ linux: { single: true, vms } }, async (site) => {
    const expectHosts = async (hosts: string[], autostartOn: string[]): Promise<void> => {
      await site.wait(60);
      const { sections } = await site.order('n1', 'status', {});
      expect(sections.cluster?.members.map(({ name }) => name)).toEqual(hosts);
      expect(sections.backups?.settings.repositories).toMatchObject([{ name: 'Main' }]);
      expect(sections.vmware?.keeper?.hosts).toHaveLength(2);
      expect(site.copies('web')).toMatchObject([{ runsOn: ['n1'], autostartOn }]);
      expect(await errorsOf(site)).toEqual([]);
    };
    site.cluster.reset('n1');
    await expectHosts(['n1'], ['n1']);
    expect(site.runsOn('db')).toEqual([]);
    await site.outcome(site.membership.grow(['n2', 'n3']));
    await expectHosts(['n1', 'n2', 'n3'], []);
    await site.outcome(site.membership.shrink('n1'));
    await expectHosts(['n1'], ['n1']);
    await site.outcome(site.membership.grow(['n3']));
    await expectHosts(['n1', 'n3'], []);
  });
});
