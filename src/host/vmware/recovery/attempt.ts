import { toErrorInfo } from '../../../contract/errors.ts';
import { limits } from '../../../contract/limits.ts';
import { datastoreOf, type VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { isOn, parseVmx } from '../../../vmware/vmx.ts';
import type { HostWatch } from '../hostWatch.ts';
import { hasNoLocks } from '../keptFiles.ts';
import { entryIn, hasLostLock, runsWell } from './observation.ts';
import type { Facts, PendingVm, Stale } from './state.ts';

/**
 * `open`: the host may still start it. After the others it will not. `unlocked`: it turns out to have no locks.
 * `leftMark`: the start that failed may have left the mark of a clean shutdown.
 */
export type Result =
  | { kind: 'started' }
  | { kind: 'shut-down' }
  | { kind: 'on-kvm'; host: string }
  | { kind: 'unlocked' }
  | { kind: 'locked' | 'invalid' | 'damaged' | 'failed' | 'open'; reason: string; leftMark?: boolean };

export interface Gate {
  /** True if no earlier attempt can have told this host to start the VM. */
  isFirst: boolean;
  /** Rejects unless this keeper may still start this VM there. */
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
    await vmware.start(entry.id);
    await watch.refresh();
    return { kind: 'started' };
  } catch (error) {
    const { kind, message, cause = '' } = toErrorInfo(error);
    // A host that hangs before it was asked must not keep the VM from the others.
    const isOpen =
      kind === 'cancelled' || (wasAsked && ['timeout', 'unreachable', 'conflict'].includes(kind));
    const reason = `${message} ${cause}`.trim();
    if (kind === 'busy' || isOpen) return { kind: kind === 'busy' ? 'locked' : 'open', reason };
    const leftMark = wasAsked && (await markOf(watch, vm).catch(() => 'clean')) === 'clean';
    return { kind: 'failed', reason, leftMark };
  }
}

/** A host may be unable to read a `.vmx` until the lock of its dead holder has lapsed. */
async function validEntry(watch: HostWatch, vm: PendingVm, gate: Gate): Promise<VmwareVm> {
  const { vmware, host } = watch.reached;
  const began = host.clock.elapsed();
  for (;;) {
    const state = await watch.refresh();
    const entry = entryIn(state, vm.vmx);
    const patienceMs = datastoreOf(state, vm.vmx)?.type === 'vmfs' ? 30_000 : 150_000;
    if (
      entry !== undefined &&
      !hasLostLock(entry) &&
      (entry.valid || host.clock.elapsed() - began > patienceMs)
    )
      return entry;
    if (entry?.valid === false) await host.clock.sleep(vm.nextTry === undefined ? 200 : 5000);
    await gate.check();
    if (entry === undefined) await vmware.register(vm.vmx);
    else if (hasLostLock(entry)) await vmware.powerOff(entry.id);
    else await vmware.reload(entry.id);
  }
}

const readUnlessLocked = ({ reached }: HostWatch, { vmx }: Facts): Promise<Buffer | undefined> =>
  reached.vmware.readFile(vmx, limits.vmxFile.value).catch((error: unknown) => {
    if (['busy', 'invalid-input'].includes(toErrorInfo(error).kind)) return undefined;
    throw error;
  });

/** If so, it is no sign of a lock that a host calls the VM invalid. */
function isDamaged(bytes: Buffer): boolean {
  try {
    return parseVmx(bytes).get('virtualHW.version') === undefined;
  } catch {
    return true;
  }
}

type Mark = 'clean' | 'unclean' | 'none';

/** What its `.vmx` says about how the VM has ended. */
export async function markOf(watch: HostWatch, vm: Facts): Promise<Mark> {
  const bytes = await readUnlessLocked(watch, vm);
  return bytes === undefined ? 'none' : markIn(bytes);
}

/** A file that cannot be understood says nothing. */
function markIn(bytes: Buffer): Mark {
  try {
    const vmx = parseVmx(bytes);
    return isOn(vmx, 'cleanShutdown') ? 'clean' : isOn(vmx, 'cleanShutdown', true) ? 'none' : 'unclean';
  } catch {
    return 'none';
  }
}

/** Unregisters a stale entry. A copy that has its locks, or needs none, is never powered off: its data may be the good ones. */
export async function clean(
  watch: HostWatch,
  { vm, isOnKvm }: Stale,
  check: () => Promise<void>,
): Promise<void> {
  const { vmware } = watch.reached;
  const state = await watch.refresh();
  const entry = entryIn(state, vm.vmx);
  if (entry === undefined || runsWell(state, entry)) return;
  const mayRun = !entry.valid || entry.power === 'on' || entry.question !== undefined;
  const isGuarded = isOnKvm !== true && vm.needs?.unlocked !== true;
  await check();
  if (mayRun && (isGuarded || entry.power !== 'on')) await vmware.powerOff(entry.id);
  await check();
  await vmware.unregister(entry.id);
  await watch.refresh();
}
