import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import type { HostName } from './hardware.ts';
import type { Machine } from './machine.ts';
import type { Machines } from './machines.ts';
import { during } from './progress.ts';

const program = '/usr/local/lib/vmcl.cjs';

/** Switches these hosts and their NFS server on, and waits until they have booted. */
export async function boot(machines: Machines, hosts: readonly HostName[]): Promise<void> {
  for (const name of ['nas', ...hosts] as const) await machines[name].switchOn();
  await machines.nas.untilUp();
  for (const host of hosts) await machines[host].untilUp('multi-user.target');
}

/** Checks what sets this host apart from a container. */
export async function expectWholeMachine(host: Machine): Promise<void> {
  assert.match(await host.shell('uname --kernel-release'), /deb13.*-amd64$/);
  assert.equal(await host.shell('cat /sys/module/apparmor/parameters/enabled'), 'Y');
  assert.equal(await host.shell('cat /sys/class/watchdog/*/identity'), 'i6300ESB timer');
  for (const folder of ['vms', 'backup']) {
    const mount = await host.shell(`findmnt --raw --noheadings --output FSTYPE,SOURCE /srv/${folder}`);
    assert.equal(mount, `nfs4 nas:/export/${folder}`);
  }
}

/** For a host without a cluster. */
export async function copyProgram(host: Machine): Promise<void> {
  await host.shell(`cat >${program}`, await readFile('out/host/vmcl.cjs', 'utf8'));
}

/** Resolves with the output of `vmcl backup`, and throws if it fails. */
export const vmclBackup = (host: Machine, words: string): Promise<string> =>
  during(`"vmcl backup ${words}" has ended`, () =>
    host.shell(`node ${program} backup ${words}`, '', 600_000),
  );
