import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { hasFailed, hasPassed } from '../../../../contract/vmware/probe.ts';
import {
  type Datastore,
  datastoreOf,
  type VmwareDisk,
  type VmwareVm,
} from '../../../../contract/vmware/vmwareState.ts';
import { oneAtATime } from '../../../../util/queue.ts';
import { makeCloneFolder } from '../../../cluster/vmware-access/datastores.ts';
import { ownFolder } from '../../../cluster/vmware-access/ownThings.ts';
import type { Reached } from '../../../cluster/vmware-access/reach.ts';
import { mustHaveRoom } from '../../../cluster/vmware-access/room.ts';
import type { DiskReader } from '../../../ports/vmware.ts';

export interface OpenDisk {
  reader: DiskReader;
  via: 'nfc' | 'clone' | 'ssh' | 'hashes';
}

/** Opens the disks of one backup, each once, in the best way that works. */
export class Readers {
  readonly warnings: string[] = [];
  /** Where the clones are, from just before the first is made. */
  clonesOn: Datastore | undefined;
  /** When a clone last made progress, by `clock.elapsed`. */
  clonedAt = 0;
  readonly #reached: Reached;
  readonly #vm: VmwareVm;
  readonly #open = new Map<number, Promise<OpenDisk>>();
  readonly #ended = new AbortController();
  /** Clones at the same time would only slow the guests down. */
  readonly #inTurn = oneAtATime();

  constructor(reached: Reached, vm: VmwareVm) {
    this.#reached = reached;
    this.#vm = vm;
  }

  of(disk: VmwareDisk): Promise<OpenDisk> {
    const open = this.#open.get(disk.key) ?? this.#best(disk);
    this.#open.set(disk.key, open);
    return open;
  }

  /** Closes the disks and removes the clones. What stays is removed by the keeper. Never rejects. */
  async close(): Promise<void> {
    const { host, vmware } = this.#reached;
    this.#ended.abort();
    for (const open of await Promise.allSettled(this.#open.values()))
      if (open.status === 'fulfilled') await open.value.reader.close();
    if (this.clonesOn === undefined) return;
    await vmware
      .removeOwnFolder(ownFolder(this.#reached, this.clonesOn, this.#vm.uuid))
      .catch((error: unknown) => host.log.warn({ error }, 'cannot remove a clone; the keeper retries'));
  }

  async #best(disk: VmwareDisk): Promise<OpenDisk> {
    const { vmware, known } = this.#reached;
    this.#ended.signal.throwIfAborted();
    const { name, power, snapshots, needsConsolidation } = this.#vm;
    const isChain = snapshots.length > 0 || needsConsolidation;
    // The probe tries these in the best way that the host has.
    const hasBestFailed =
      (isChain && hasFailed(known.probe, 'chain')) || (power === 'off' && hasFailed(known.probe, 'off'));
    if (hasBestFailed && !(hasPassed(known.probe, 'nfc') && hasPassed(known.probe, 'clone')))
      throw new MinimeError({
        kind: 'conflict',
        message: `${name} is not backed up: ${known.name} has not proved that it can read a VM that is off or has snapshots.`,
        remedy: 'Look at the report of its probe, then probe it again.',
      });
    if (known.workstation !== undefined)
      return { reader: await vmware.openDisk(this.#vm.id, disk.file), via: 'hashes' };
    if (hasPassed(known.probe, 'nfc') && !hasBestFailed) {
      try {
        return { reader: await vmware.openDisk(this.#vm.id, disk.file), via: 'nfc' };
      } catch (error) {
        const { kind, message, cause = '', remedy = '' } = toErrorInfo(error);
        if (kind === 'host-key-changed' || !hasPassed(known.probe, 'clone')) throw error;
        this.warnings.push(
          `${disk.slot} could not be read over NFC, and was read over SSH. ${message} ${cause} ${remedy}`.trim(),
        );
      }
    }
    if (power === 'off' && !isChain && disk.kind === 'file')
      return { reader: await vmware.openFlatDisk(disk.file), via: 'ssh' };
    return { reader: await this.#inTurn(() => this.#clone(disk)), via: 'clone' };
  }

  async #clone(disk: VmwareDisk): Promise<DiskReader> {
    const { host, vmware } = this.#reached;
    const { signal } = this.#ended;
    signal.throwIfAborted();
    // A thin clone may need far less than the size of its disk. `RoomGuard` ends it if it needs too much.
    const most = this.#vm.disks.reduce((sum, { size }) => sum + size, 0);
    this.clonesOn ??= await makeCloneFolder(this.#reached, this.#vm.uuid, {
      name: this.#vm.name,
      least: 0,
      most,
    });
    // Only while a VM has a snapshot of ours does its host report the free space soon enough for `RoomGuard`.
    if (this.#vm.power === 'off')
      mustHaveRoom(
        datastoreOf(await vmware.state(), `${this.clonesOn.path}/`) ?? this.clonesOn,
        disk.size,
        `${this.#vm.name} cannot be cloned`,
      );
    const clone = `${ownFolder(this.#reached, this.clonesOn, this.#vm.uuid)}/disk-${disk.key}.vmdk`;
    const onShare = (): void => {
      this.clonedAt = host.clock.elapsed();
    };
    onShare();
    await vmware.cloneDisk(disk.file, clone, { signal, onShare });
    return await vmware.openFlatDisk(clone);
  }
}
