import { randomBytes } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { LeftOut } from '../../../../contract/backups/leftOut.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { isAlone } from '../../../../contract/host-api/manifest.ts';
import { child, element, writeXml } from '../../../../util/xml.ts';
import { backupMark, endBackupJob, endJobWith, notEnded } from '../../../adapters/linux/libvirt/backupJob.ts';
import { type Disk, disksIn } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { explained } from '../../../adapters/linux/libvirt/explained.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { withDocuments } from '../../../adapters/linux/libvirt/virshDocuments.ts';
import { configIfGood, type Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import { NbdClient } from '../../images/nbd/client.ts';
import { unreadableDisk } from '../leftOut.ts';
import type { DiskSnapshot, DiskView, SnapshotOptions } from '../source.ts';
import { runOf } from './bitmapNotes.ts';
import { chooseDisks, sharedWarnings, sourceDiskOf } from './chooseDisks.ts';
import { libvirtFiles } from './definition.ts';
import { directDisks, sharedUnderLocks } from './directDisks.ts';
import { explainLoss, firstSliceMs, isCrowded, mustRun, watchGuest } from './guard.ts';
import { gone, jobCleanup, settled } from './jobCleanup.ts';
import { backupXml, bitmapOf, checkpointXml, type JobPlan, jobDiskOf, type VmDisk } from './jobXml.ts';
import { secondExportOf } from './memoryBitmaps.ts';
import { isRefusal } from './monitor.ts';
import { nbdView } from './nbdView.ts';
import { otherStorage } from './otherStorage.ts';
import { pacedView } from './pacedView.ts';
import { removeScratchFiles, scratchName, socketName } from './scratchFiles.ts';
import { type JobTracking, Tracking } from './tracking.ts';
import { whileFrozen } from './whileFrozen.ts';

/** Where QEMU keeps what the guest overwrites during the backup. */
export interface Scratch {
  /** Default: the one that an admin has mounted for it, or else the one that libvirt created for this run of the VM. */
  folder: string | undefined;
  /** Bytes that must stay free there. */
  reserve: number;
}

interface JobDeps {
  scratch: Scratch;
  host: Host;
  runner: Runner;
  virsh: Virsh;
}

/**
 * Begins a libvirt backup job for a running VM. QEMU shows the disks as they were at that moment, and what
 * has changed since a checkpoint. The caller ensures that there is only one job at a time. Rejects with
 * `busy` if another program is backing up the VM.
 */
export async function beginJob(deps: JobDeps, uuid: string, options: SnapshotOptions): Promise<DiskSnapshot> {
  const { host, virsh } = deps;
  const { clock } = host;
  const { last } = options;
  const { reserve } = deps.scratch;
  // A job is left over if a run was killed together with the process that would have ended it.
  await endBackupJob(virsh, clock, uuid);
  const definition = await virsh.run(['dumpxml', uuid]);
  const all = disksIn(definition);
  const chosen = chooseDisks(all, options.excluded);
  const shared = await sharedUnderLocks(deps, chosen.disks, isAlone(await configIfGood(host)));
  const readDirectly = [...(await belowTransient(virsh, uuid, chosen.disks)), ...shared];
  const inJob = chosen.disks.filter((disk) => !isTransient(disk) && !shared.includes(disk));
  const disks = inJob.map(jobDiskOf);
  const direct = directDisks(deps);
  const tracking = new Tracking(deps, { uuid, definition, all }, options);
  const { mark, socket, scratchFolder, scratch } = await filesFor(
    virsh,
    { uuid, definition },
    deps.scratch.folder,
  );
  const ender = jobCleanup(uuid, mark, [socket, ...disks.map(({ target }) => scratch(target))]);
  /** True from the moment when libvirt is asked to begin the job until it has answered. */
  let isAsked = false;
  /** The checkpoint that libvirt has made with the job. */
  let made: string | null = null;
  const end = async (): Promise<void> => {
    // Without an answer, the job may begin later. The cleanup waits for that, but we do not.
    if (isAsked) {
      void ender.run();
      return;
    }
    // If this fails, for example because libvirt is restarting, the cleanup keeps trying for minutes.
    const isGone = await endJobWith(mark, virsh, clock, uuid).then(
      () => true,
      () => false,
    );
    ender.write(isGone ? gone : settled);
    if ((await ender.run()).code !== 0) throw notEnded(uuid);
  };
  const begin = async (wanted: JobTracking): Promise<Begun> => {
    if (disks.length === 0) return withoutJob;
    isAsked = true;
    try {
      const begun = await beginBest(virsh, uuid, { socket, scratch, disks }, wanted);
      isAsked = false;
      made = begun.checkpoint;
      return begun;
    } catch (error) {
      // These two are those of `mustRun`, which follows a refusal.
      isAsked = !isRefusal(error) && !['conflict', 'busy'].includes(toErrorInfo(error).kind);
      throw error;
    }
  };
  try {
    const wanted = await tracking.prepare(inJob);
    const { result, ...freezing } = options.freeze
      ? await whileFrozen({ virsh, hypervisor: host.hypervisor }, uuid, () => begin(wanted))
      : { result: await begin(wanted), ...notFrozen };
    const { refused } = result;
    const begun = chosen.disks.filter(({ target }) => !refused.some((other) => other.target === target));
    const served = inJob.filter((disk) => begun.includes(disk));
    const next = await tracking.begun(
      result.checkpoint,
      new Map(served.map(({ target }) => [target, scratch(target)])),
    );
    const attached = writeXml(
      element('domain', {}, [
        element(
          'devices',
          {},
          begun.map((disk) => disk.element),
        ),
      ]),
    );
    return {
      disks: begun.map(sourceDiskOf),
      leftOut: [...chosen.leftOut, ...refused, ...otherStorage(definition, options.excluded)],
      files: [{ path: libvirtFiles.attached, bytes: Buffer.from(attached) }],
      incremental: new Set([...result.incremental, ...tracking.fromMemory.keys()]),
      doubt: result.doubt,
      doubts: tracking.doubts,
      ...next,
      consistent: freezing.frozen && shared.length === 0,
      whyCrash: freezing.whyNot,
      open: async (target, what) => {
        const disk = readDirectly.find((each) => each.target === target);
        if (disk !== undefined) return await direct.open(disk);
        const contexts = { all: 'base:allocation', changes: `qemu:dirty-bitmap:${bitmapOf(target)}` };
        const name = tracking.fromMemory.has(target) ? secondExportOf(target) : target;
        const open = (): Promise<DiskView> =>
          nbdView(what, (asked) =>
            NbdClient.open({ socket, name, what: `the disk ${target}`, context: contexts[asked] }),
          );
        const exported = begun.find((each) => each.target === target);
        return await (exported === undefined ? open() : pacedView(deps, exported, open));
      },
      slicing: {
        firstMs: firstSliceMs,
        isCrowded: () =>
          isCrowded(
            { scratchFolder, reserve },
            served.map(({ target }) => scratch(target)),
          ),
      },
      watch: (lastProgress, signal) =>
        watchGuest({ host, virsh, uuid, scratchFolder, reserve, lastProgress }, signal),
      explain: (error) =>
        readDirectly.length === begun.length
          ? Promise.reject(error as Error)
          : explainLoss({ virsh, clock }, uuid, error),
      confirm: async () => undefined,
      end: async () => {
        await Promise.all([end(), direct.close()]);
      },
      release: (hasPoint) =>
        hasPoint
          ? tracking.release(next.checkpoint, last, result.incremental.size === 0)
          : tracking.release(last, result.checkpoint),
      warnings: () => [...freezing.warnings(), ...sharedWarnings(begun, shared)],
    };
  } catch (error) {
    await end();
    if (!isAsked) await tracking.release(last, made);
    throw error;
  }
}

const isTransient = (disk: Disk): boolean => child(disk.element, 'transient') !== undefined;

/** The guest's writes to a transient disk go to an overlay that ends with it. What lasts is the unchanging image below. */
async function belowTransient(virsh: Virsh, uuid: string, disks: readonly Disk[]): Promise<Disk[]> {
  const transient = disks.filter(isTransient);
  if (transient.length === 0) return [];
  const defined = disksIn(await virsh.run(['dumpxml', uuid, '--inactive']));
  return transient.map((disk) => defined.find(({ target }) => target === disk.target) ?? disk);
}

const notFrozen = { frozen: false, whyNot: undefined, warnings: () => [] };

type Begun = Pick<DiskSnapshot, 'incremental' | 'doubt' | 'checkpoint'> & { refused: LeftOut[] };

const withoutJob: Begun = { incremental: new Set(), doubt: undefined, checkpoint: null, refused: [] };

/**
 * Tries the cheapest way first, and last the one that always works. libvirt itself refuses a checkpoint whose
 * bitmap is missing or broken. Rejects like `mustRun` if the VM has stopped.
 */
export async function beginBest(
  virsh: Virsh,
  uuid: string,
  plan: Omit<JobPlan, 'since'>,
  { checkpoint, last }: JobTracking,
): Promise<Begun> {
  const targets = new Set(last?.disks.map(({ target }) => target));
  const attempts: { since?: JobPlan['since']; checkpoint: string | null }[] = [
    ...(last === undefined ? [] : [{ since: { checkpoint: last.name, targets }, checkpoint }]),
    ...(checkpoint === null ? [] : [{ checkpoint }]),
    { checkpoint: null },
  ];
  let doubt: string | undefined;
  let refusal: unknown;
  for (const attempt of attempts) {
    const { since } = attempt;
    const job = backupXml({ ...plan, since });
    const marks = attempt.checkpoint === null ? [] : [checkpointXml(attempt.checkpoint, plan.disks)];
    try {
      await withDocuments(virsh, ['backup-begin', uuid], [job, ...marks]);
      const incremental = since?.targets ?? new Set<string>();
      return { refused: [], incremental, checkpoint: attempt.checkpoint, doubt };
    } catch (error) {
      // Only a refusal by libvirt is a reason to try another way.
      if (!isRefusal(error)) throw error;
      await mustRun(virsh, uuid);
      doubt ??= `libvirt says: ${error.info.message.replace(/^.*?error: /, '')}`;
      refusal = error;
    }
  }
  // libvirt names the disk that it cannot back up. The others are not to lose their point.
  const named = plan.disks.filter(({ target }) => toErrorInfo(refusal).message.includes(`'${target}'`));
  const others = (disks: readonly VmDisk[]): VmDisk[] =>
    disks.filter(({ target }) => target !== named[0]?.target);
  if (named.length !== 1 || plan.disks.length === 1) throw refusal;
  const rest = await beginBest(
    virsh,
    uuid,
    { ...plan, disks: others(plan.disks) },
    {
      checkpoint: others(plan.disks).some(({ canTrack }) => canTrack) ? checkpoint : null,
      last: last && others(last.disks).length > 0 ? { ...last, disks: others(last.disks) } : undefined,
    },
  );
  return {
    ...rest,
    refused: [...rest.refused, ...named.map(({ target }) => unreadableDisk(target, explained(refusal)))],
  };
}

interface JobFiles {
  /** A text that only the XML of this job contains. */
  mark: string;
  socket: string;
  scratchFolder: string;
  scratch: (target: string) => string;
}

/** `definition`: of the running VM. */
interface RunningVm {
  uuid: string;
  definition: string;
}

async function filesFor(virsh: Virsh, vm: RunningVm, scratchFolder: string | undefined): Promise<JobFiles> {
  const { uuid } = vm;
  const folders = (await readdir(libvirtPaths.state)).filter((name) => name.startsWith('domain-'));
  const own = await folderOf(virsh, vm, folders);
  const folder = scratchFolder ?? own;
  await removeScratchFiles(uuid, [folder, ...folders.map((name) => join(libvirtPaths.state, name))]);
  const run = randomBytes(4).toString('hex');
  return {
    mark: `${backupMark}-${run}`,
    // A short name, since the path of a socket can have at most 107 bytes.
    socket: join(own, socketName(run)),
    scratchFolder: folder,
    scratch: (target) => join(folder, scratchName(uuid, run, target)),
  };
}

/**
 * libvirt's folder for this run of the VM: `domain-ID-NAME`, with NAME shortened. It is gone when the VM stops, but
 * after a power cut those of earlier runs are still there, and libvirt begins to count again.
 */
export async function folderOf(
  virsh: Virsh,
  { uuid, definition }: RunningVm,
  folders: readonly string[],
): Promise<string> {
  const begin = `domain-${runOf(definition)}-`;
  const found = folders.filter((each) => each.startsWith(begin));
  const vm = found.length < 2 ? '' : (await virsh.run(['domname', uuid])).trim();
  const [name = found[0]] = found
    .filter((each) => vm.startsWith(each.slice(begin.length)))
    .sort((one, other) => other.length - one.length);
  if (name !== undefined) return join(libvirtPaths.state, name);
  throw new MinimeError({
    kind: 'not-found',
    message: 'libvirt has no folder for this VM, which does not run.',
  });
}
