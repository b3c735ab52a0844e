import { expect, it } from 'vitest';
import type { Finding } from '../../../../src/contract/finding.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { removeCluster } from './removeCluster.ts';

/**
 * Removes a cluster of three while the console cannot reach n3, or does not know of it. Returns the commands that
 * change something.
 */
async function removeWithout(
  n3: { online: boolean; isKnown?: boolean },
  finding: (found: Finding) => void = () => undefined,
  fromPoints: object = { code: 1 },
): Promise<string[]> {
  const fencing = { method: 'sbd-watchdog', watchdog: { device: '/dev/watchdog' } } as const;
  const { design, hosts } = deployedCluster(specOf(3, { fencing }));
  const nodes = ['n1', 'n2', 'n3'].map(
    (name) => `<node name="${name}" online="${name !== 'n3' || n3.online}" unclean="false"/>`,
  );
  const abort = new AbortController();
  const changes: string[] = [];
  for (const host of hosts) {
    host.files.set('/etc/os-release', { content: Buffer.from('ID=debian\n'), mode: '0644' });
    host.answer = (argv) => {
      const command = argv.join(' ');
      if (command.startsWith('systemctl is-active'))
        return { stdout: 'active\nactive\ninactive\ninactive\n' };
      if (command === 'corosync-cmapctl') return { stdout: 'totem.cluster_name (str) = office\n' };
      if (command.includes('restore-points.sock ')) return fromPoints;
      if (argv[0] === 'findmnt') return { stdout: '{"filesystems":[]}' };
      if (argv[0] === 'crm_mon') return { stdout: `<pacemaker-result>${nodes.join('')}</pacemaker-result>` };
      if (command === 'cibadmin --query') return { stdout: '<cib/>' };
      if (argv[0] === 'crm_attribute') {
        changes.push(command);
        abort.abort();
      }
      return undefined;
    };
  }
  const context = {
    hosts: new Map(hosts.slice(0, 2).map((host) => [host.label, host])),
    ...{ resources: design.resources, signal: abort.signal },
    reporter: { step: () => undefined, finding },
  };
  const members = hosts
    .slice(0, n3.isKnown === false ? 2 : 3)
    .map(({ label }) => ({ nodeName: label, hostId: label }));
  const error = await removeCluster({ clusterId: 'c1', members }, context).catch((thrown: unknown) => thrown);
  return [(error as { kind: string }).kind, ...changes];
}

it('does not leave a running host without quorum, if its watchdog would reset it then', async () => {
  expect(await removeWithout({ online: true })).toEqual(['conflict']);
});

it('begins if the missing host is down', async () => {
  expect(await removeWithout({ online: false })).toEqual([
    'cancelled',
    'crm_attribute --type crm_config --name maintenance-mode --update true',
  ]);
});

it('changes nothing while a VM needs its restore point', async () => {
  expect(
    await removeWithout({ online: false }, undefined, { stdout: '/etc/libvirt/qemu/web.xml\n' }),
  ).toEqual(['busy']);
});

it('changes nothing while that cannot be told', async () => {
  expect(await removeWithout({ online: false }, undefined, { code: 2 })).toEqual(['tool-failed']);
});

it('counts a host as missing that only the others know', async () => {
  expect(await removeWithout({ online: true, isKnown: false })).toEqual(['conflict']);
  const findings: Finding[] = [];
  await removeWithout({ online: false, isKnown: false }, (found) => findings.push(found));
  expect(findings).toMatchObject([{ id: 'host-not-removed', host: 'n3' }]);
});

it('is not done if no host can be reached', async () => {
  const context = {
    ...{ hosts: new Map(), resources: { version: '1', files: [] }, signal: new AbortController().signal },
    reporter: { step: () => undefined, finding: () => undefined },
  };
  const members = [{ nodeName: 'n1', hostId: 'h1' }];
  await expect(removeCluster({ clusterId: 'c1', members }, context)).rejects.toMatchObject({
    info: { kind: 'unreachable', host: 'n1' },
  });
});
