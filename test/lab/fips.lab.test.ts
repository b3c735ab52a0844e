import { afterAll, beforeAll, expect, test } from 'vitest';
import { addHost, deploy, removeCluster } from '../../electron/console/deploy/index.ts';
import { withVmcl } from '../../electron/console/deploy/verify/vmclSession.ts';
import { hostPaths } from '../../src/contract/hostPaths.ts';
import { Report } from './deployment/admin.ts';
import { DeploymentSite, members, three } from './deployment/site.ts';

/** Debian's OpenSSH has no FIPS mode. This gives a host the kernel's flag, and tools that refuse Ed25519. */
const imitateFips = `set -e
mkdir -p /run/fips/crypto
echo 1 >/run/fips/crypto/fips_enabled
for part in /proc/sys/*; do mkdir "/run/fips/\${part##*/}"; mount --rbind "$part" "/run/fips/\${part##*/}"; done
mount --rbind /run/fips /proc/sys
wrap() { mv "$1" "$1.real"; printf '#!/bin/sh\\n%s\\n' "$2" >"$1"; chmod 755 "$1"; }
only='exec "$0.real" -o PubkeyAcceptedAlgorithms=ecdsa-sha2-nistp256 -o HostKeyAlgorithms=ecdsa-sha2-nistp256 "$@"'
wrap /usr/bin/ssh "$only"
wrap /usr/sbin/sshd "$only"
wrap /usr/bin/ssh-keygen 'case "$*" in *"-t ed25519"*) exit 255 ;; esac; exec "$0.real" "$@"'`;

const two = ['n1', 'n2'];
let site: DeploymentSite;
beforeAll(async () => {
  site = await DeploymentSite.open({ name: process.env.MINIME_LAB ?? 'fips', hosts: 3 });
  const { admin, cluster } = site;
  cluster.clusterId = (await deploy(admin.spec(two), admin.context(new Report()))).clusterId;
});
afterAll(() => site?.close());

const property = (name: string, ...what: string[]) =>
  site.lab.exec('n1', ['crm_attribute', '--type', 'crm_config', '--name', name, ...what]);

test('hosts reach each other while an ECDSA key is made but not yet admitted', async () => {
  const path = `${hostPaths.dispatch}/id_ecdsa`;
  await site.lab.exec('n1', ['sh', '-c', 'umask 077; ssh-keygen -q -t ecdsa -N "" -f "$1"', 'sh', path]);
  await site.lab.exec('n1', ['systemctl', 'restart', 'minime-agent']);
  await expect(site.expectVerified(two)).resolves.toBeUndefined();
});

test('a host in FIPS mode joins, the others keep their keys, and a new name no longer overrides fencing', async () => {
  const { lab, admin, cluster } = site;
  const keys = () =>
    lab.exec('n1', ['cat', `${hostPaths.dispatch}/id_ed25519.pub`, `${hostPaths.dispatch}/host_key.pub`]);
  const before = await keys();
  await property('fencing-reaction', '--update', 'stop');
  await lab.exec('n3', ['sh', '-c', imitateFips]);
  const [host] = admin.spec(['n3']).hosts;
  if (host === undefined) throw new Error('the spec has one host');
  const report = new Report();
  await addHost(
    { ...cluster, members: members(two) },
    { host, quorumDiskDevice: lab.devices.quorum['n3'] },
    admin.context(report),
  );
  site.expectProven(report, three);
  expect(await keys()).toBe(before);
  expect(await property('fencing-reaction', '--query', '--quiet')).toBe('panic\n');
  expect((await site.openSteps(admin.spec(three))).open).toEqual([]);
});

test('a VM migrates to the host in FIPS mode, and back', async () => {
  const { lab, admin } = site;
  const { hosts, resources, signal } = admin.context(new Report());
  await lab.addVm('n1', { name: 'web' });
  await lab.startVm('n1', 'web');
  const uuid = (await lab.exec('n1', ['virsh', 'domuuid', 'web'])).trim();
  for (const [from, to] of [
    ['n1', 'n3'],
    ['n3', 'n1'],
  ] as const) {
    const remote = hosts.get(from);
    if (remote === undefined) throw new Error('all hosts are connected');
    await withVmcl({ name: from, hostId: from, remote }, resources.version, signal, (client) =>
      client.call('vm.migrate', { uuid, to, by: 'anna' }, { timeoutMs: 120_000 }),
    );
    await expect.poll(() => lab.exec(to, ['virsh', 'list', '--name'])).toContain('web');
  }
});

test('removal takes all keys along', async () => {
  const { lab, admin, cluster } = site;
  await property('fencing-enabled', '--update', 'true');
  const report = new Report();
  await removeCluster({ ...cluster, members: members(three) }, admin.context(report), { keepPackages: true });
  expect(report.steps.get('n1/quiesce/fencing-enabled')?.state).toBe('done');
  for (const name of three)
    expect((await lab.run(name, ['test', '-e', hostPaths.dispatch])).exitCode).toBe(1);
});
