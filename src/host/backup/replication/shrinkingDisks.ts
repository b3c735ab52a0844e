import type { ErrorInfo } from '../../../contract/errors.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { overlayOf } from '../../replicas/localDisks.ts';
import { disksInUse, disksLock, goingFirst } from '../../replicas/locks.ts';
import { type LocalDiskFile, replicaSources } from '../../replicas/records.ts';
import { stat } from '../../util/files.ts';
import { DamagedImage } from '../sources/libvirt/imageDamage.ts';
import { diskWasCut, recordedCut } from './ownDisks.ts';
import type { Replicating } from './ports.ts';

/*
 * This file finds a disk that something has cut short while its VM runs. QEMU does not notice that. It reads
 * what is lost as zeros and lets the file grow again, so that the image may later pass every check. The next
 * comparison would then write those zeros over the only good data, the replica.
 *
 * So the sender watches the size of each file. If a file has shrunk and is damaged, the VM's record in
 * `replicaSources` says so, and no pass is made from this copy any more, even after a shutdown or a boot.
 */

/** What is known about the present run of one VM. */
interface WatchedRun {
  run: string;
  /** The size of each file at the last look, in bytes, by its path. */
  sizes: Map<string, number>;
  /** False once the VM's record is known to name no cut, which saves reading it at each look. */
  mayBeRecorded: boolean;
  /** The path of a disk that was found cut short, until the record has it. */
  unrecorded?: string | undefined;
}

export class ShrinkingDisks {
  readonly #platform: Replicating;
  readonly #runs = new Map<string, WatchedRun>();

  constructor(platform: Replicating) {
    this.#platform = platform;
  }

  /** Call this in each round. `run` identifies the VM's present run, and is undefined while the VM is off. */
  async faultOf(
    vm: VmRecord,
    disks: readonly LocalDiskFile[],
    run: string | undefined,
  ): Promise<ErrorInfo | undefined> {
    const { host } = this.#platform;
    const watched = this.#watched(vm.uuid, run);
    if (watched === undefined) return undefined;
    if (run !== undefined) watched.unrecorded ??= await this.#findCut(watched, disks);
    if (watched.unrecorded !== undefined) {
      const fault = await diskWasCut(host, watched.unrecorded);
      await this.#record(vm, watched, watched.unrecorded);
      return fault;
    }
    const fault = watched.mayBeRecorded ? await recordedCut(host, vm) : undefined;
    watched.mayBeRecorded = fault !== undefined;
    return fault;
  }

  /** A cut that is not recorded yet outlasts its run. Otherwise a VM that is off has nothing to watch. */
  #watched(uuid: string, run: string | undefined): WatchedRun | undefined {
    const before = this.#runs.get(uuid);
    if (before !== undefined && (before.run === run || before.unrecorded !== undefined)) return before;
    if (run === undefined) this.#runs.delete(uuid);
    else this.#runs.set(uuid, { run, sizes: new Map(), mayBeRecorded: true });
    return this.#runs.get(uuid);
  }

  /**
   * Returns the path of a disk that has shrunk since the last look, and is damaged. QEMU itself shrinks a
   * file if an admin makes the disk smaller, and leaves the image intact.
   */
  async #findCut({ sizes }: WatchedRun, disks: readonly LocalDiskFile[]): Promise<string | undefined> {
    const { images, replication } = this.#platform;
    // The overlay of a move is emptied when it is merged.
    for (const { path } of disks.filter((disk) => !disk.path.endsWith(overlayOf('')))) {
      // A file that is missing or cannot be reached has its own error.
      const file = await stat(images.at(path)).catch(() => undefined);
      if (file === undefined) continue;
      try {
        if (file.size < (sizes.get(path) ?? 0)) await replication.mustBeIntact(path);
      } catch (error) {
        if (error instanceof DamagedImage) return path;
        throw error;
      }
      sizes.set(path, file.size);
    }
    return undefined;
  }

  /**
   * Taking the lock ends a pass that is in progress. If a backup has the lock, the next round tries again.
   */
  async #record({ uuid, name }: VmRecord, watched: WatchedRun, path: string): Promise<void> {
    const { host } = this.#platform;
    try {
      await goingFirst(host, disksLock(uuid), disksInUse(name), async () => {
        const source = await replicaSources.read(host, uuid);
        // A VM without that record has no replica yet, so there is no good data to protect.
        if (source !== undefined) await replicaSources.write(host, { ...source, cutShort: path });
      });
      watched.unrecorded = undefined;
      watched.sizes.clear();
      watched.mayBeRecorded = true;
    } catch (error) {
      host.log.warn({ error, vm: name }, 'cannot record that a disk was cut short; retrying');
    }
  }
}
