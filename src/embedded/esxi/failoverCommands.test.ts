import { PassThrough, Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { runVmcl } from '../../host/api/cli/run.ts';
import { listRecords } from '../../host/cluster/history/store.ts';
import { uuidOf } from '../description.ts';
import { VmwareSite, vmFolder } from '../testing/vmwareSite.ts';

/** The exit code and all output of `vmcl vmware …`, once the keeper has seen its effect. */
async function vmcl(site: VmwareSite, line: string, typed = '', group = ['vmware']): Promise<string> {
  const output = new PassThrough({ encoding: 'utf8' });
  const codes: number[] = [];
  const terminal = { input: Readable.from([typed]), output, error: output };
  await site.outcome(
    runVmcl(site.host(), [...group, ...line.split(' ')], terminal, (code) => codes.push(code)),
  );
  await site.wait(6);
  return `${codes.join()} ${String(output.read())}`;
}

const problems = async (site: VmwareSite): Promise<string[]> =>
  (await site.section()).problems.map(({ id }) => id);
const enterBoard = (site: VmwareSite): Promise<string> =>
  vmcl(site, 'board e1 e1-board.invalid --user admin --option lanplus=1', 'secret\r\n');
const web = { name: 'web', host: 'e1' };

it('rehearses and drills, with a board that was entered and tested', () =>
  VmwareSite.run(
    { vms: [web, { name: 'db', host: 'e1', settings: { 'disk.locking': 'FALSE' } }] },
    async (site) => {
      const { esxi } = site;
      expect(await vmcl(site, 'rehearse e1')).toContain('Failover is off for e1');
      expect(await vmcl(site, 'protect e1 e2')).toMatch(/^0 /);
      expect(await vmcl(site, 'rehearse e1')).toMatch(/^6 db stays down.*no lock.*\nweb starts on e2/);
      expect(await vmcl(site, 'drill e1 --yes')).toContain('e1 has no management board');
      expect(await vmcl(site, 'board e1 e1-board.invalid', 'secret')).toContain('That board is not valid');
      expect(await enterBoard(site)).toMatch(/^0 /);
      expect(JSON.stringify(await site.section())).not.toContain('secret');
      expect(await vmcl(site, 'board e1')).toContain('e1 is on');
      expect(await vmcl(site, 'rehearse e1')).toBe('0 db starts on e2.\nweb starts on e2.\n');
      expect(await vmcl(site, 'drill e1 --yes')).toMatch(/^0 e1 is off/);
      await site.wait(60);
      expect([esxi.runsOn('web'), esxi.runsOn('db')]).toEqual([['e2'], ['e2']]);
      const record = (await listRecords(site.host().paths)).find(({ failed }) => failed[0] === 'e1');
      expect(record?.drill?.expected).toEqual({ [uuidOf('web')]: 'e2', [uuidOf('db')]: 'e2' });
      expect(site.mails.join()).toContain('Fire drill');
      expect(site.mails.join()).not.toContain('cannot read');
      await vmcl(site, 'board e1 --remove');
      expect(await vmcl(site, 'board e1')).toContain('knows no management board');
    },
  ));

it("obeys a planned stop, an admin's word, and decisions about VMs that stay down", () => {
  const shared = { name: 'shared', host: 'e1', settings: { 'scsi0:0.sharing': 'multi-writer' } };
  return VmwareSite.run({ vms: [web, { name: 'db', host: 'e1' }, shared] }, async (site) => {
    const { esxi } = site;
    await vmcl(site, 'protect e1 e2');
    expect(await vmcl(site, 'confirm-off e1 --yes')).toContain('e1 answers, so it is not off');
    expect(await vmcl(site, 'confirm-off e1', 'e1\n', [])).toContain('e1 answers, so it is not off');
    await vmcl(site, 'plan-stop e1');
    esxi.set('e2', { failsToStart: ['web', 'db'] });
    esxi.cutPower('e1');
    await site.wait(45);
    expect(await problems(site)).toEqual(['vmware-host-silent', 'vmware-stop-planned']);
    expect(esxi.registrations('web')).toHaveLength(1);
    await vmcl(site, 'plan-stop e1 --end');
    await site.wait(30);
    expect(await problems(site)).toContain('vmware-vms-down');
    esxi.set('e2', { failsToStart: [] });
    await vmcl(site, 'leave-off db');
    await vmcl(site, 'try-again web');
    await site.wait(6);
    expect(['web', 'db', 'shared'].map((vm) => esxi.runsOn(vm))).toEqual([['e2'], [], []]);
    expect(await vmcl(site, 'try-again db')).toContain('There is no such VM');
    await vmcl(site, 'confirm-off e1 --yes');
    await site.wait(6);
    expect(['web', 'db', 'shared'].map((vm) => esxi.runsOn(vm))).toEqual([['e2'], [], ['e2']]);
    await vmcl(site, 'protect e2 --off');
    expect((await site.section()).settings.hosts.map((known) => known.protected)).toEqual([true, undefined]);
  });
});

it('fences an isolated host before its VM starts on KVM', () =>
  VmwareSite.run({ datastores: [{ name: 'local', hosts: ['e1'] }], vms: [web] }, async (site) => {
    const { esxi } = site;
    await vmcl(site, 'protect e1');
    await enterBoard(site);
    expect(await vmcl(site, 'to-kvm web')).toContain('That is not valid');
    expect(await vmcl(site, `to-kvm web --from Main --into ${vmFolder}`)).toMatch(/^0 /);
    expect(await problems(site)).toEqual(['vmware-no-point']);
    await site.backUp('web');
    await site.until((section) => section.problems.length === 0);
    expect(await vmcl(site, 'rehearse e1')).toMatch(/^0 web starts on n1.*loses what it wrote after/);
    esxi.set('e1', { connected: false });
    await site.phase('web', 'starting');
    expect(esxi.host('e1').power).toBe('off');
    expect((await site.phase('web', 'moved'))?.error).toBeUndefined();
    await site.wait(10);
    expect(site.mails.join()).toContain('All VMs of e1 that should be running are running again');
  }));

it('notifies of each loss of storage, and starts VMs past a host without SSH', () =>
  VmwareSite.run(
    { hosts: [{ name: 'e1' }, { name: 'e2', memory: 64 }, { name: 'e3' }], vms: [web] },
    async (site) => {
      const { esxi } = site;
      await vmcl(site, 'protect e1 e2 e3');
      for (const accessible of [false, true, false]) {
        esxi.setStorage('e1', accessible);
        await site.wait(8);
      }
      expect(site.mails.filter((mail) => mail.includes('lost the storage of web'))).toHaveLength(2);
      expect(await vmcl(site, 'rehearse e1')).toContain('web starts on e2');
      esxi.set('e2', { sshOn: false });
      esxi.cutPower('e1');
      await site.wait(60);
      expect(esxi.runsOn('web')).toEqual(['e3']);
    },
  ));

it('warns when it protects a host that a vCenter manages', () =>
  VmwareSite.run({ vms: [] }, async (site) => {
    site.esxi.set('e2', { vcenter: '192.0.2.5' });
    expect(await vmcl(site, 'protect e1')).not.toContain('vCenter');
    expect(await vmcl(site, 'protect e1 e2')).toMatch(/^0 .*e2 is managed by the vCenter at 192\.0\.2\.5/s);
    expect(await problems(site)).toEqual(['vmware-vcenter']);
  }));

it('leaves the autostart of a VM on a local datastore to ESXi, if the admin says so', () =>
  VmwareSite.run(
    { datastores: [{ name: 'local', hosts: ['e1'] }], vms: [{ ...web, autostart: true }] },
    async (site) => {
      for (const [line, autostart] of [
        ['protect e1', false],
        ['keep-autostart web', true],
        ['keep-autostart web --off', false],
      ] as const) {
        expect(await vmcl(site, line)).toMatch(/^0 /);
        await site.wait(10);
        expect(site.esxi.state('e1').vms).toMatchObject([{ autostart }]);
      }
    },
  ));
