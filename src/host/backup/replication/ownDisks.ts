import { posix } from 'node:path';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { withTimeout } from '../../../util/time.ts';
import { utcTime } from '../../copies/words.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { localDisksOf, nothingIsShared } from '../../replicas/localDisks.ts';
import { type LocalDiskFile, replicaSources } from '../../replicas/records.ts';
import { kvmCopyId } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { hasFileOnItsDisk } from '../targets/replica/replicaFiles.ts';
import type { Replicating } from './ports.ts';

/*
 * Checks whether the disks of this host's replicated VMs are still there, still work, and are still the same.
 * The sender runs `OwnDisks` all the time. `olderDisk` is asked before a pass or a start of a VM that is off.
 */

/**
 * A failed disk is reported within a minute: `checkEveryMs`, `answerMs` and the time until the agent next
 * reads the status add up to less than that.
 */
const checkEveryMs = 15_000;
const answerMs = 25_000;
/** A file that was copied with its times may have kept them only to the second. */
const roundingMs = 2000;

export interface OwnVm {
  uuid: string;
  disks: readonly LocalDiskFile[];
  /** The generation in the record of copies whose disks these are. */
  generation?: string | undefined;
}

/**
 * Finds disks that are missing or take no writes. QEMU passes most errors on to the guest, so libvirt reports
 * a VM on a dead disk as running. Only a write of our own shows the fault.
 */
export class OwnDisks {
  readonly #platform: Replicating;
  /** The faults that the last check has found, by the paths of the disks. */
  #faults = new Map<string, ErrorInfo>();
  /**
   * The checks that have not returned, by their folders. A check on storage that hangs blocks a thread, so no
   * second one is started for that folder.
   */
  readonly #pending = new Map<string, Promise<string[]>>();
  /** When the last check began, by `clock.elapsed`. */
  #checkedAt = Number.NEGATIVE_INFINITY;

  constructor(platform: Replicating) {
    this.#platform = platform;
  }

  /** Returns the first fault that the last check has found among these disks. */
  faultOf(disks: readonly LocalDiskFile[]): ErrorInfo | undefined {
    return disks.flatMap(({ path }) => this.#faults.get(path) ?? [])[0];
  }

  /**
   * Checks the disks if that is due, and at every call while there is a fault. `vms` are all replicated VMs,
   * as their last round has found them.
   */
  async checkIfDue(vms: readonly OwnVm[]): Promise<void> {
    const { clock } = this.#platform.host;
    if (clock.elapsed() - this.#checkedAt < checkEveryMs && this.#faults.size === 0) return;
    this.#checkedAt = clock.elapsed();
    const paths = vms.flatMap(({ disks }) => disks.map(({ path }) => path));
    const folders = [...new Set(paths.map((path) => posix.dirname(path)))];
    const inFolder = (folder: string): string[] => paths.filter((path) => posix.dirname(path) === folder);
    const faults = new Map(
      (await Promise.all(folders.map((each) => this.#faultsIn(each, inFolder(each))))).flat(),
    );
    const goneVms = faults.size === 0 ? [] : await this.#replaced(vms);
    for (const { disks } of goneVms)
      for (const { path } of disks) if (faults.get(path)?.kind === 'not-found') faults.delete(path);
    this.#faults = faults;
  }

  /**
   * Returns the VMs that have another copy now, here or on another host. Their missing disks are no fault:
   * after a failover or a move, Minime itself renames the disks, and may do so before the next round has
   * noticed.
   */
  async #replaced(vms: readonly OwnVm[]): Promise<OwnVm[]> {
    const { host } = this.#platform;
    const self = await nodeNameOf(host);
    // If the record of copies cannot be read, no VM counts as gone, so every fault is reported.
    const copies = await knownCopies(host);
    return vms.filter(({ uuid, generation }) => {
      const current = copies.get(uuid)?.current;
      return (
        current !== undefined && (current.copy.host !== self || current.id !== (generation ?? current.id))
      );
    });
  }

  /**
   * Returns the faults in one folder, by path. A file that is gone has the kind `not-found`, and storage that
   * fails has the kind `storage`.
   */
  async #faultsIn(folder: string, paths: readonly string[]): Promise<[string, ErrorInfo][]> {
    const { host } = this.#platform;
    const self = await nodeNameOf(host);
    const check =
      this.#pending.get(folder) ?? this.#missingIn(folder, paths).finally(() => this.#pending.delete(folder));
    this.#pending.set(folder, check);
    try {
      return (await withTimeout(check, answerMs, { clock: host.clock })).map((path) => [
        path,
        diskIsGone(self, path),
      ]);
    } catch (error) {
      const { kind, message } = toErrorInfo(error);
      const fault: ErrorInfo = {
        kind: 'storage',
        host: self,
        message: `${self} cannot write to ${folder}.`,
        cause: kind === 'timeout' ? `That storage has not answered for ${answerMs / 1000} s.` : message,
        remedy: 'If that storage cannot be repaired or mounted, start the VM from its replica.',
      };
      return paths.map((path) => [path, fault]);
    }
  }

  /**
   * Returns the paths that are missing. If any file is there, rejects unless the folder takes a test write.
   */
  async #missingIn(folder: string, paths: readonly string[]): Promise<string[]> {
    const missing: string[] = [];
    for (const path of paths) if (!(await hasFileOnItsDisk(this.#platform, path))) missing.push(path);
    if (missing.length < paths.length) await this.#platform.replication.mustTakeWrites(folder);
    return missing;
  }
}

export const diskIsGone = (self: string, path: string): ErrorInfo => ({
  kind: 'not-found',
  host: self,
  message: `${self} cannot find its disk ${path}.`,
  remedy: 'If that is lost, start the VM from its replica. If you no longer need the VM, undefine it.',
});

export const diskWasCut = async (host: Host, path: string): Promise<ErrorInfo> => ({
  kind: 'storage',
  host: await nodeNameOf(host),
  message: `Its disk ${path} was cut short while the VM ran.`,
  cause: 'The VM reads zeros in place of the data that is lost, so its replica is no longer updated.',
  remedy:
    'Start the VM from its replica. To go on with this disk instead, or with one that you have put in its place, remove the replica and add it again.',
});

/** Returns a fault if `ShrinkingDisks` has recorded that a disk of this copy was cut short. */
export async function recordedCut(host: Host, { uuid, spec }: VmRecord): Promise<ErrorInfo | undefined> {
  const source = await replicaSources.read(host, uuid);
  if (source?.cutShort === undefined || source.copyId !== kvmCopyId(spec.copyMark)) return undefined;
  return await diskWasCut(host, source.cutShort);
}

/**
 * Returns a fault if the VM is off, and one of its disks has returned in an older state than the last passes
 * saw, or was cut short. The next pass would overwrite a better replica with that disk.
 */
export async function olderDisk(
  { host, replication }: Replicating,
  { uuid, spec, state }: VmRecord,
): Promise<ErrorInfo | undefined> {
  // The passes record when each disk was last written. Those times hold only for the copy that they have
  // sent.
  const source = isOff(state) ? await replicaSources.read(host, uuid) : undefined;
  if (source?.copyId !== kvmCopyId(spec.copyMark)) return undefined;
  if (source.cutShort !== undefined) return await diskWasCut(host, source.cutShort);
  for (const { path } of localDisksOf(spec, nothingIsShared).disks) {
    const recorded = source.writtenAt?.[path] ?? 0;
    // A disk that is missing or broken has its own error.
    const found = await replication.writtenAt(path).catch(() => recorded);
    if (found < recorded - roundingMs)
      return {
        kind: 'storage',
        host: await nodeNameOf(host),
        message: `Its disk ${path} is older than its replica.`,
        cause: `It was last written at ${utcTime(found)}, but the VM wrote to it at ${utcTime(recorded)}.`,
        remedy:
          'Start the VM from its replica. If you have set that file back on purpose, run "touch" on it.',
      };
  }
  return undefined;
}
