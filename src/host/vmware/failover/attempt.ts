import { toErrorInfo } from '../../../contract/errors.ts';
import { limits } from '../../../contract/limits.ts';
import { datastoreOf, type VmwareState, type VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { parseVmx } from '../../../vmware/vmx.ts';
import { registerOnVmware, startOnVmware } from '../../copies/gate.ts';
import type { HostWatch } from '../hostWatch.ts';
import { hasNoLocks } from '../keptFiles.ts';
import { type Mark, markIn, markOf, readUnlessLocked } from '../vmEnd.ts';
import { entryIn, hasLostLock } from './observation.ts';
import type { PendingVm } from './state.ts';

/**
 * `open`: the host may still start it. After the others it will not. `unlocked`: it turns out to have no locks.
 * `mark`: what a start that failed has left in the `.vmx`.
 */
export type Result =
  | { kind: 'started' }
  | { kind: 'shut-down' }
  | { kind: 'on-kvm'; host: string }
  | { kind: 'unlocked' }
  | {
      kind: 'locked' | 'invalid' | 'damaged' | 'failed' | 'open';
      reason: string;
      mark?: Mark | 'unread' | undefined;
    };

export interface Gate {
  /** True if no earlier attempt can have told this host to start the VM. */
  isFirst: boolean;
  /** Rejects unless this keeper may still start this VM there. Call it before each request that changes the host. */
  check(): Promise<void>;
  /** The hosts that are proved to be off. */
  fenced(): string[];
  /** Resolves when it is the turn of this VM. */
  turn(): Promise<void>;
  /** The Linux host that runs a VM with its UUID, which an admin may have restored. */
  onKvm(): Promise<string | undefined>;
}

/** Registers and starts a VM. Can be repeated from any point, and never rejects. */
export async function attempt(watch: HostWatch, vm: PendingVm, gate: Gate): Promise<Result> {
  const { vmware } = watch.reached;
  let wasAsked = !gate.isFirst;
  try {
    const [entry, onKvm] = await Promise.all([validEntry(watch, vm, gate), gate.onKvm()]);
    if (onKvm !== undefined) return { kind: 'on-kvm', host: onKvm };
    if (!entry.valid) {
      return isDamaged(await vmware.readFile(vm.vmx, limits.vmxFile.value))
        ? { kind: 'damaged', reason: 'Its .vmx is damaged.' }
        : { kind: 'invalid', reason: 'Its .vmx is locked or damaged.' };
    }
    await gate.turn();
    const isOff = entry.power !== 'on' && entry.question === undefined;
    const bytes = isOff ? await readUnlessLocked(watch, vm) : undefined;
    if (bytes !== undefined && vm.ignoresMark !== true && markIn(bytes) === 'clean')
      return { kind: 'shut-down' };
    if (bytes !== undefined && vm.needs?.unlocked !== true && hasNoLocks(bytes)) return { kind: 'unlocked' };
    await gate.check();
    await vmware.takeOver?.(vm.vmx, gate.fenced());
    wasAsked = true;
    await startOnVmware(watch.reached, { ...vm, id: entry.id });
    await watch.refresh();
    return { kind: 'started' };
  } catch (error) {
    const { kind, message, cause = '' } = toErrorInfo(error);
    // A host that hangs before it was asked must not keep the VM from the others.
    const isOpen =
      kind === 'cancelled' || (wasAsked && ['timeout', 'unreachable', 'conflict'].includes(kind));
    const reason = `${message} ${cause}`.trim();
    if (kind === 'busy' || isOpen) return { kind: kind === 'busy' ? 'locked' : 'open', reason };
    const mark = wasAsked ? await markOf(watch, vm).catch(() => 'unread' as const) : undefined;
    return { kind: 'failed', reason, mark };
  }
}

/** How long the locks of a dead host usually last, with time to spare. */
export const lockLapseMs = (state: VmwareState | undefined, vmx: string): number =>
  (state && datastoreOf(state, vmx))?.type === 'vmfs' ? 30_000 : 150_000;

/** A host may be unable to read a `.vmx` until the lock of its dead holder has lapsed. */
async function validEntry(watch: HostWatch, vm: PendingVm, gate: Gate): Promise<VmwareVm> {
  const { vmware, host } = watch.reached;
  const began = host.clock.elapsed();
  for (;;) {
    const state = await watch.refresh();
    const entry = entryIn(state, vm.vmx);
    const patienceMs = lockLapseMs(state, vm.vmx);
    if (
      entry !== undefined &&
      !hasLostLock(entry) &&
      (entry.valid || host.clock.elapsed() - began > patienceMs)
    )
      return entry;
    if (entry?.valid === false) await host.clock.sleep(vm.nextTry === undefined ? 200 : 5000);
    await gate.check();
    if (entry === undefined) await registerOnVmware(watch.reached, vm);
    else if (hasLostLock(entry)) await vmware.powerOff(entry.id);
    else await vmware.reload(entry.id);
  }
}

/** If so, it is no sign of a lock that a host calls the VM invalid. */
function isDamaged(bytes: Buffer): boolean {
  try {
    return parseVmx(bytes).get('virtualHW.version') === undefined;
  } catch {
    return true;
  }
}
