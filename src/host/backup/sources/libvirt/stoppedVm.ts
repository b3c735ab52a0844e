import { open as openFile, readFile, stat } from 'node:fs/promises';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import { ColdBackupMark } from '../../../adapters/linux/libvirt/coldBackup.ts';
import { type Disk, disksIn, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { findVolume } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { mustBeOff } from '../../../copies/replaceable.ts';
import type { Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import { mustNotDelayFailover, mustProgress } from '../guards.ts';
import type { DiskSnapshot, SnapshotOptions } from '../source.ts';
import { chooseDisks, sharedWarnings, sourceDiskOf } from './chooseDisks.ts';
import { directDisks } from './directDisks.ts';
import { firstSliceMs } from './guard.ts';
import { otherStorage } from './otherStorage.ts';
import { stoppedStamp } from './stoppedStamp.ts';

/** Other hosts are asked only every so many looks. No VM boots, writes and stops in less time. */
const looksPerQuestion = 8;

interface Deps {
  host: Host;
  runner: Runner;
  virsh: Virsh;
}

/**
 * Reads the disks of a VM that is off, and locks them against its start until the last one is read. Locks do not reach every
 * host, nor the device nodes that libvirt makes for each VM, so `watch` and `confirm` also reject if it was started. The point gets no checkpoint, since an earlier one
 * would miss that the disk was reverted to a state before this point. So the next backup reads each disk whole, unless its stamp is the same.
 */
export async function readStopped(
  { host, runner, virsh }: Deps,
  vm: { uuid: string; name: string },
  { excluded, tracked: last }: Pick<SnapshotOptions, 'excluded' | 'tracked'>,
): Promise<DiskSnapshot> {
  const { uuid } = vm;
  const definition = await virsh.run(['dumpxml', uuid, '--inactive']);
  const { disks, leftOut } = chooseDisks(disksIn(definition), excluded);
  const own = disks.filter(({ isShareable }) => !isShareable);
  const sources = await Promise.all(
    own.map(async ({ source }) => (source?.kind === 'volume' ? await findVolume(virsh, source) : source)),
  );
  const files = sources.filter((source) => source?.kind === 'file');
  const stamps = (): Promise<string[]> =>
    Promise.all(
      sources.map(async (source) => {
        if (source?.kind === 'file') return await stampOf(source.path);
        return source?.kind === 'block' ? await writtenTo(source.path) : '';
      }),
    );
  // Only a file shows whether another host has written to it.
  const mustBeOffElsewhere = async (): Promise<void> => {
    if (files.length < own.length) await mustBeOff(host, vm, 'there is no new restore point');
  };
  await mustBeOffElsewhere();
  const before = await stamps();
  const tracked = new Map<string, string>();
  await Promise.all(
    disks.map(async (disk) => {
      const stamp = await stoppedStamp({ host, runner, virsh }, disk);
      if (stamp !== undefined) tracked.set(disk.target, stamp);
    }),
  );
  const state = await virsh.run(['domstate', uuid, '--reason']);
  const mark = new ColdBackupMark(host.paths.run, uuid);
  await mark.set();
  const direct = directDisks({ host, runner, virsh });
  /** Another VM may have locked these, and write to them. That does not spoil the others. */
  const unread = new Set<Disk>();
  return {
    disks: disks.map(sourceDiskOf),
    leftOut: [...leftOut, ...otherStorage(definition, excluded)],
    incremental: new Set([...tracked.keys()].filter((target) => tracked.get(target) === last.get(target))),
    doubt: 'the VM is off, and the disk may have changed since the last point',
    checkpoint: null,
    tracked,
    consistent: state.includes('(shutdown)'),
    open: async (target, what) => {
      const disk = disks.find((each) => each.target === target);
      if (disk === undefined) throw new Error(`the VM has no disk ${target}`);
      const view = await direct.open(disk).catch(async (error: unknown) => {
        unread.add(disk);
        if (toErrorInfo(error).kind === 'conflict') await mustBeUnshared(host, uuid, disk);
        throw error;
      });
      // An unchanged disk is opened all the same, for its lock and for the sample.
      return what === 'all'
        ? view
        : { ...view, extents: async (_offset, length) => [{ length, wanted: false }] };
    },
    slicing: { firstMs: firstSliceMs },
    watch: async (lastProgress, signal) => {
      for (let look = 1; ; look++) {
        await host.clock.sleep(ColdBackupMark.lookMs, signal);
        // A backup that hangs would delay those of all others.
        mustProgress(host.clock, lastProgress());
        if (!(await mark.isSet())) throw gaveWay(vm.name);
        if (look % looksPerQuestion === 0)
          await Promise.all([mustBeOffElsewhere(), mustNotDelayFailover(host)]);
      }
    },
    explain: (error) => Promise.reject(error as Error),
    confirm: async () => {
      const stateNow = (await virsh.run(['domstate', uuid])).trim();
      const now = await stamps();
      await mustBeOffElsewhere();
      const isSame = own.every((disk, index) => unread.has(disk) || now[index] === before[index]);
      if (['shut off', 'crashed'].includes(stateNow) && isSame) return;
      throw new MinimeError({
        kind: 'conflict',
        message:
          'The VM was started during its backup, or a disk was written to, so there is no new restore point.',
        remedy: 'Run the backup again.',
      });
    },
    end: async () => {
      await direct.close();
      await mark.remove();
    },
    warnings: () => sharedWarnings(disks),
  };
}

/** A lock usually means that this VM runs somewhere, which ends the backup. That of another VM costs only this disk. */
async function mustBeUnshared({ hypervisor }: Host, uuid: string, disk: Disk): Promise<void> {
  const path = pathOf(disk.source);
  const other = (await hypervisor.vms()).find(
    (vm) =>
      vm.uuid !== uuid && isActive(vm.state) && vm.spec.disks.some(({ source }) => pathOf(source) === path),
  );
  if (path === undefined || other === undefined) return;
  throw new MinimeError({
    kind: 'storage',
    message: `${other.name} is using it.`,
    remedy: 'Back it up with that VM.',
  });
}

/** Opens the file first: only then does NFS ask its server for changes by other hosts. Its reader reports why it cannot. */
async function stampOf(path: string): Promise<string> {
  const file = await openFile(path, 'r').catch(() => undefined);
  if (file === undefined) return '';
  try {
    // Not its ctime: libvirt changes the owner for a start that the lock then prevents.
    const { ino, size, mtimeNs } = await file.stat({ bigint: true });
    return [ino, size, mtimeNs].join(' ');
  } finally {
    await file.close();
  }
}

/** How many sectors this host has written to a device, and discarded. Source: Documentation/block/stat.rst of Linux. */
async function writtenTo(device: string): Promise<string> {
  try {
    const { rdev } = await stat(device, { bigint: true });
    const [major, minor] = [(rdev >> 8n) & 0xfffn, (rdev & 0xffn) | ((rdev >> 12n) & 0xfff00n)];
    const fields = (await readFile(`/sys/dev/block/${major}:${minor}/stat`, 'utf8')).trim().split(/\s+/);
    return `${fields[6]} ${fields[13]}`;
  } catch {
    // Its reader reports a device that is missing.
    return '';
  }
}

const gaveWay = (name: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `The backup of ${name} was ended, so that the VM can start. There is no new restore point.`,
    remedy: 'Run the backup again.',
  });
