import type { LeftOut } from '../../../../contract/backups/leftOut.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { datastoreOf, type VmwareDisk } from '../../../../contract/vmware/vmwareState.ts';
import { hourMs } from '../../../../util/units.ts';
import { mustStillBeKeeper } from '../../../cluster/vmware-access/keeperRole.ts';
import { obstacleOf, whyLeftOut } from '../../../cluster/vmware-access/obstacles.ts';
import { mustHaveProved, type Reached, type VmwareRef, vmIn } from '../../../cluster/vmware-access/reach.ts';
import { mustHaveRoom } from '../../../cluster/vmware-access/room.ts';
import type { Area } from '../../../ports/vmware.ts';
import { startWantedLock } from '../../../replicas/locks.ts';
import { isLocked } from '../../../util/exclusively.ts';
import { blockBytes } from '../../images/blocks.ts';
import { sweep } from '../../images/deadBuffers.ts';
import { mustNotDelayFailover, mustProgress } from '../guards.ts';
import { excludedDisk, noDisks } from '../leftOut.ts';
import type { Definition, DiskSnapshot, DiskView, SnapshotOptions } from '../source.ts';
import { extentsOf, joined } from './areas.ts';
import { type Frozen, freeze, thaw, withoutOurs } from './freeze.ts';
import { Readers } from './readers.ts';
import { RoomGuard } from './roomGuard.ts';
import { changesOf, trackedOf, trackIfPossible } from './tracking.ts';
import { mustShowNamedDisks, readVmFiles } from './vmFiles.ts';

const pollEveryMs = 2000;

/** Freezes the disks of a VMware VM. Ending the snapshot closes `reached`. */
export async function snapshotOf(
  reached: Reached,
  which: VmwareRef,
  options: SnapshotOptions,
): Promise<{ snapshot: DiskSnapshot; definition: Definition }> {
  const { host, known } = reached;
  mustHaveProved(known, 'backup');
  await mustStillBeKeeper(host);
  const state = await withoutOurs(reached, which);
  const found = vmIn(state, which, known.name);
  // A VM cannot start while its own disks are read. Passes come too often for that, so they always read a snapshot.
  const vm =
    options.alwaysTracks === true && found.power === 'off' ? { ...found, power: 'on' as const } : found;
  const { uuid } = vm;
  const obstacle = obstacleOf(state, vm);
  if (obstacle !== undefined) throw obstacle;
  const room = new RoomGuard(vm.name);
  const datastores = [vm.vmx, ...vm.disks.map(({ file }) => file)].flatMap(
    (file) => datastoreOf(state, file) ?? [],
  );
  if (vm.power !== 'off') {
    room.begin(datastores, host.clock.elapsed());
    if (known.workstation !== undefined && datastores[0] !== undefined)
      mustHaveRoom(
        datastores[0],
        vm.memory,
        `${vm.name} is not backed up, since its snapshot holds its memory`,
      );
    await trackIfPossible(reached, vm, state.freeLicence);
  }
  const { definition, targets, named, warnings } = await readVmFiles(reached, vm);
  mustShowNamedDisks(reached, found, named);
  const unmeasured = datastores.find(({ freeIsStale }) => freeIsStale);
  if (unmeasured !== undefined && vm.power !== 'off')
    warnings.push(
      `${known.name} refuses to measure the free space of ${unmeasured.name}, so a backup may not end in time before that is full. Keep ample room there.`,
    );
  const { wanted, leftOut } = choose(vm, targets, options.excluded);
  const slots = Object.fromEntries([...targets].map(([slot, target]) => [target, slot]));
  try {
    const frozen = await freeze(reached, vm, options.freeze);
    const disks = new Map([...wanted].map(([target, slot]) => [target, frozenDisk(frozen, slot)]));
    const changes = new Map<string, Area[]>();
    let doubt: string | undefined;
    for (const [target, disk] of disks) {
      const found = await changesOf(reached, frozen, disk, options.tracked.get(target));
      if (typeof found === 'string') doubt ??= found;
      else changes.set(target, found);
    }
    return {
      definition,
      snapshot: reading(reached, { frozen, disks, changes, room, warnings }, { leftOut, doubt, slots }),
    };
  } catch (error) {
    await thaw(reached, uuid);
    throw error;
  }
}

/** `wanted`: slots by target. */
function choose(
  vm: Frozen['vm'],
  targets: ReadonlyMap<string, string>,
  excluded: readonly string[],
): { wanted: Map<string, string>; leftOut: LeftOut[] } {
  const wanted = new Map<string, string>();
  const leftOut: LeftOut[] = [];
  for (const disk of vm.disks) {
    const target = targets.get(disk.slot);
    const why = target === undefined ? 'its .vmx does not name it' : whyLeftOut(vm, disk);
    if (target !== undefined && (excluded.includes(target) || excluded.includes(disk.slot)))
      leftOut.push(excludedDisk(target));
    else if (why !== undefined) leftOut.push({ target: target ?? disk.slot, kind: 'unsupported', why });
    else if (target !== undefined) wanted.set(target, disk.slot);
  }
  if (wanted.size === 0) throw noDisks(leftOut);
  return { wanted, leftOut };
}

function frozenDisk({ vm, disks }: Frozen, slot: string): VmwareDisk {
  const disk = disks.find((each) => each.slot === slot);
  if (disk !== undefined) return disk;
  throw changed(vm.name, `Its disk ${slot} is missing in the snapshot.`);
}

interface Taken {
  frozen: Frozen;
  /** By target. */
  disks: ReadonlyMap<string, VmwareDisk>;
  changes: ReadonlyMap<string, readonly Area[]>;
  room: RoomGuard;
  warnings: readonly string[];
}

function reading(
  reached: Reached,
  { frozen, disks, changes, room, warnings }: Taken,
  facts: Pick<DiskSnapshot, 'leftOut' | 'doubt' | 'slots'>,
): DiskSnapshot {
  const { host, vmware, known } = reached;
  const { vm, snapshot } = frozen;
  const readers = new Readers(reached, vm);
  const confirm = async (): Promise<void> => {
    const now = vmIn(await vmware.state(), vm, known.name);
    const marks = ({ disks: all }: Frozen['vm']): string => JSON.stringify(all);
    if (snapshot === undefined && (now.power !== 'off' || marks(now) !== marks(vm)))
      throw changed(vm.name, 'It was started or changed meanwhile.');
    if (snapshot !== undefined && !now.snapshots.some(({ id }) => id === snapshot))
      throw changed(vm.name, 'Its snapshot was removed meanwhile.');
  };
  return {
    ...facts,
    disks: [...disks.keys()].map((target) => ({ target })),
    incremental: new Set(changes.keys()),
    checkpoint: null,
    tracked: new Map(
      [...disks].flatMap(([target, disk]) => {
        const tracked = trackedOf(disk);
        return tracked === undefined ? [] : [[target, tracked]];
      }),
    ),
    consistent: frozen.consistent,
    whyCrash: frozen.whyCrash,
    open: async (target, what): Promise<DiskView> => {
      const disk = disks.get(target);
      if (disk === undefined) throw new RangeError(`no disk ${target} in this snapshot`);
      const { reader, via } = await readers.of(disk);
      let asked: Promise<Area[]> | undefined;
      const allocated = (): Promise<Area[]> => (asked ??= reader.allocated().then(joined));
      const areas = (what === 'changes' ? changes.get(target) : undefined) ?? (await allocated());
      const hashes = reader.hashes?.bind(reader);
      return {
        size: reader.size,
        via,
        // TLS and SSH deliver each record in a new buffer.
        read: (offset, length, into) => reader.read(offset, length, into).finally(() => sweep(length)),
        hashes: hashes && ((offset, length) => hashes(offset, length, blockBytes)),
        extents: async (offset, length) => extentsOf(areas, offset, length),
        allocation: async (offset, length) => extentsOf(await allocated(), offset, length),
        close: async () => undefined,
        destroy: () => void reader.close(),
      };
    },
    // The VM stands still for a moment whenever a snapshot is made or removed.
    slicing: { firstMs: hourMs },
    watch: async (lastProgress, signal) => {
      for (;;) {
        await host.clock.sleep(pollEveryMs, signal);
        mustProgress(host.clock, Math.max(lastProgress(), readers.clonedAt));
        await mustStillBeKeeper(host);
        await mustNotDelayFailover(host);
        if (snapshot === undefined && (await isLocked(host, startWantedLock(vm.uuid))))
          throw gaveWay(vm.name);
        await confirm();
        room.check((await vmware.state()).datastores, host.clock.elapsed(), readers.clonesOn?.id);
      }
    },
    explain: async (error) => {
      await confirm();
      throw error;
    },
    confirm,
    end: async () => {
      await readers.close();
      if (snapshot !== undefined) await thaw(reached, vm.uuid, snapshot);
      await vmware.close();
    },
    warnings: () => [...warnings, ...readers.warnings],
  };
}

const changed = (name: string, cause: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The disks of ${name} could not be read as they were at one moment. There is no new restore point.`,
    cause,
    remedy: 'Back it up again.',
  });

const gaveWay = (name: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `The backup of ${name} was ended because the VM is being started. There is no new restore point.`,
    remedy: 'Run the backup again.',
  });
