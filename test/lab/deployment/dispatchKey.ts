import { expect } from 'vitest';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import type { Lab } from '../lab.ts';

/** Tries to misuse the key with which one host queries another. All attempts must fail. */
export async function expectRestrictedKey(lab: Lab, from: string, to: string): Promise<void> {
  const [address] = lab.host(to).heartbeatAddresses;
  const options = {
    IdentitiesOnly: 'yes',
    UserKnownHostsFile: `${hostPaths.dispatch}/known_hosts`,
    GlobalKnownHostsFile: 'none',
    HostKeyAlias: to,
    StrictHostKeyChecking: 'yes',
    BatchMode: 'yes',
  };
  const key = ['ssh', '-F', 'none', '-p', '7790', '-i', `${hostPaths.dispatch}/id_ed25519`];
  const ssh = (...more: readonly string[]) => [
    ...key,
    ...Object.entries(options).flatMap(([name, value]) => ['-o', `${name}=${value}`]),
    ...more,
  ];
  const host = `root@${address}`;
  expect(await lab.exec(from, ssh(host))).toBe('minime-vmcl-dispatch-1\n');

  const command = await lab.run(from, ssh(host, 'touch', '/root/was-here'));
  expect(command.exitCode).not.toBe(0);
  expect((await lab.run(to, ['test', '-e', '/root/was-here'])).exitCode).toBe(1);

  const complaint = async (...more: readonly string[]) => (await lab.run(from, ssh(...more))).stderr;
  expect(await complaint('-tt', host)).toContain('PTY allocation request failed');
  expect(await complaint('-s', host, 'sftp')).toContain('subsystem request failed');
  expect(await complaint('-W', '127.0.0.1:22', host)).toContain('prohibited');
  const reverse = ['-o', 'ExitOnForwardFailure=yes', '-R', '7791:127.0.0.1:22', host];
  expect(await complaint(...reverse)).toContain('remote port forwarding failed');
  // The request comes from an address outside the heartbeat networks.
  expect(await complaint(`root@${lab.host(to).address}`)).toContain('Permission denied (publickey)');
  expect(await complaint(`admin@${address}`)).toContain('Permission denied (publickey)');

  const modes = await lab.exec(from, ['find', hostPaths.dispatch, '-printf', '%m %u\\n']);
  expect(new Set(modes.trim().split('\n'))).toEqual(new Set(['700 root', '600 root']));
}

/** libvirt must be closed to other hosts, except to one that is migrating a VM here, and only for that. */
export async function expectLibvirtClosed(lab: Lab, from: string, to: string): Promise<void> {
  const [address] = lab.host(to).heartbeatAddresses;
  const key = encodeURIComponent(`${hostPaths.dispatch}/id_ed25519`);
  const uri = `qemu+ssh://root@${address}:7790/system?proxy=native&no_verify=1&keyfile=${key}`;
  const virsh = async (...command: readonly string[]) => {
    const { exitCode, stderr } = await lab.run(from, ['virsh', '--connect', uri, ...command]);
    return exitCode === 0 ? 'done' : stderr;
  };
  expect(await virsh('hostname')).toContain('is expected here now');

  const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
  const expecting = async (peer: string) => {
    const note = JSON.stringify({ uuid, name: 'web', from: peer, until: Date.now() + 60_000 });
    const script = 'mkdir -p /run/minime/expect; printf %s "$2" > "/run/minime/expect/$1.json"';
    await lab.exec(to, ['sh', '-c', script, 'sh', uuid, note]);
  };
  await expecting('another');
  expect(await virsh('hostname')).toContain('is expected here now');
  await expecting(from);
  expect(await virsh('hostname')).toBe('done');
  expect(await virsh('list', '--all')).toContain('for one live migration, and for nothing else');
  expect(await virsh('pool-list')).toContain('for one live migration, and for nothing else');
  await lab.exec(to, ['rm', `/run/minime/expect/${uuid}.json`]);
  // The host that refused a request logs which host sent it.
  const journal = () => lab.exec(to, ['journalctl', '--identifier=minime-dispatch', '--output=cat']);
  await expect.poll(journal).toMatch(new RegExp(`"peer":"${from}".*refused another host`));
}
