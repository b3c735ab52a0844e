import { MinimeError } from '../../../contract/errors.ts';
import { offers, type VmwareUse } from '../../../contract/vmware/probe.ts';
import { ownPrefix, type VmwareAddress } from '../../../contract/vmware/vmwareAddress.ts';
import type { KnownVmwareHost } from '../../../contract/vmware/vmwareSettings.ts';
import type { VmwareState, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { configOf, type Host } from '../../host.ts';
import type { VmwareHost, VmwareLogin } from '../../ports/vmware.ts';
import { knownHost, readVmwareSettings } from './settings.ts';

/** A VMware host, as this Linux host reaches it. */
export interface Reached {
  host: Host;
  known: KnownVmwareHost;
  vmware: VmwareHost;
  /** See `ownPrefix`. */
  prefix: string;
}

export const loginOf = async (host: Host): Promise<VmwareLogin> => ({
  clusterId: (await configOf(host)).clusterId,
  clusterKey: await host.clusterKey(),
});

/** The caller closes `vmware`. */
export async function reach(host: Host, which: string | VmwareAddress): Promise<Reached> {
  const known = typeof which === 'string' ? knownHost(await readVmwareSettings(host), which) : which;
  const login = await loginOf(host);
  return { host, known, vmware: host.vmware.open(known, login), prefix: ownPrefix(login.clusterId) };
}

export async function withHost<T>(
  host: Host,
  which: string | VmwareAddress,
  work: (reached: Reached) => Promise<T>,
): Promise<T> {
  const reached = await reach(host, which);
  try {
    return await work(reached);
  } finally {
    await reached.vmware.close();
  }
}

/** `vmx`: tells a VM from an outdated copy beside it. */
export interface VmwareRef {
  uuid: string;
  vmx?: string | undefined;
}

/** Throws `not-found`, or `conflict` if it is not clear which VM is meant. */
export function vmIn({ vms }: VmwareState, { uuid, vmx }: VmwareRef, hostName: string): VmwareVm {
  const copies = vms.filter((each) => each.valid && each.uuid === uuid);
  const named = copies.filter((each) => each.vmx === vmx);
  // Its files may have been moved.
  const [vm, other] = named.length > 0 ? named : copies;
  if (vm === undefined) {
    throw new MinimeError({
      kind: 'not-found',
      message: `${hostName} has no valid VM with the UUID ${uuid}.`,
      remedy: 'It may have been moved or unregistered. Look at the VMs of that host.',
    });
  }
  if (other !== undefined) throw sameUuid(vm.name, other.name);
  return vm;
}

export const sameUuid = (one: string, other: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The VMs ${one} and ${other} have the same UUID, so neither is backed up or moved.`,
    cause: 'One is a copy of the other, and VMware was told that it had been moved.',
    remedy: 'Shut the copy down, remove uuid.bios and uuid.location from its .vmx, and register it again.',
  });

export interface Patience {
  ms: number;
  everyMs?: number;
  signal?: AbortSignal | undefined;
}

/** Resolves with the first state that passes the test, or with undefined when the time is up. */
export async function stateOnce(
  { host: { clock }, vmware }: Reached,
  test: (state: VmwareState) => boolean,
  { ms, everyMs = 250, signal }: Patience,
): Promise<VmwareState | undefined> {
  const end = clock.elapsed() + ms;
  for (;;) {
    const state = await vmware.state();
    if (test(state)) return state;
    if (clock.elapsed() >= end) return undefined;
    await clock.sleep(everyMs, signal);
  }
}

const useWords: Record<VmwareUse, string> = {
  backup: 'its VMs can be backed up',
  restore: 'VMs can be restored to it',
  failover: 'another host can take over its VMs',
};

/** Undefined if the probe has proved this use. */
export function unproved({ name, probe }: KnownVmwareHost, use: VmwareUse): MinimeError | undefined {
  if (offers(probe, use)) return undefined;
  const failed = probe?.steps.find(({ step, error }) => step !== 'enable' && error !== undefined)?.error;
  return new MinimeError({
    kind: probe === undefined ? 'busy' : 'unsupported',
    message: `${name} has not ${probe === undefined ? 'yet ' : ''}proved that ${useWords[use]}.`,
    cause: failed && [failed.message, failed.cause].filter(Boolean).join(' '),
    remedy:
      probe === undefined
        ? 'Wait for its probe, which takes a minute or two.'
        : `${failed?.remedy ?? 'Look at the report of its probe.'} Then probe it again.`,
  });
}

export function mustHaveProved(known: KnownVmwareHost, use: VmwareUse): void {
  const error = unproved(known, use);
  if (error !== undefined) throw error;
}
