import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { trialVm } from '../../src/host/adapters/linux/libvirt/trial/mark.ts';
import { waitUntil } from '../support/progress.ts';
import type { EsxiHost } from './esxi/host.ts';
import type { GuestRecord } from './guests.ts';
import type { Lab } from './lab.ts';

/** By the name of a VM, the host of each of its processes. Hosts that are off have none. */
export async function whereabouts(lab: Lab): Promise<Map<string, string[]>> {
  const where = new Map<string, string[]>();
  const look = async (host: string): Promise<void> => {
    const argv = ['pgrep', '--full', '--list-full', 'guest='];
    const { stdout } = await lab.run(host, argv).catch(() => ({ stdout: '' }));
    // Agents try the VMs of other hosts whenever they like. Such a trial is no VM.
    for (const [, vm = ''] of stdout.matchAll(/^.*?guest=([^,]+),/gm))
      if (vm !== trialVm.name) where.set(vm, [...(where.get(vm) ?? []), host]);
  };
  await Promise.all(lab.hosts.map(({ name }) => look(name)));
  return where;
}

/** Hosts that run the VM, one entry for each process. */
export const hostsRunning = async (lab: Lab, vm: string): Promise<string[]> =>
  (await whereabouts(lab)).get(vm) ?? [];

/**
 * Checks that the VM still writes, and that no second instance has ever written to its disk: ticks have no
 * duplicates or gaps, and boots do not overlap. Resolves with its boots, oldest first.
 */
export const bootsOf = (lab: Lab, vm: string): Promise<string[]> => bootsIn(vm, () => lab.guests.records(vm));

export const bootsOnEsxi = (host: EsxiHost, vm: string): Promise<string[]> =>
  bootsIn(vm, () => host.records(vm));

async function bootsIn(vm: string, read: () => Promise<GuestRecord[]>): Promise<string[]> {
  const before = (await read()).at(-1)?.tick ?? 0;
  let records: GuestRecord[] = [];
  const hasWritten = async (): Promise<boolean> => {
    records = await read();
    return (records.at(-1)?.tick ?? 0) > before;
  };
  // A guest writes once a second.
  await waitUntil(`${vm} writes to its disk`, hasWritten, { pause: () => sleep(600) });
  assert.deepEqual(
    records.map(({ tick }) => tick),
    records.map((_, index) => index + 1),
    vm,
  );
  const boots = records.map(({ boot }) => boot).filter((boot, index, all) => boot !== all[index - 1]);
  assert.equal(new Set(boots).size, boots.length, `${vm} was interrupted by itself`);
  return boots;
}
