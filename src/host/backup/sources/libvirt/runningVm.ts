import { randomBytes } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Host } from '../../../host.ts';
import { backupMark, endBackupJob, endJobWith, notEnded } from '../../../linux/libvirt/backupJob.ts';
import { libvirtPaths } from '../../../linux/libvirt/paths.ts';
import type { Virsh } from '../../../linux/libvirt/virsh.ts';
import { withDocuments } from '../../../linux/libvirt/virshDocuments.ts';
import { NbdClient } from '../../images/nbd/client.ts';
import type { DiskSnapshot, SnapshotOptions } from '../source.ts';
import { newCheckpoint, tidyCheckpoints } from './checkpoints.ts';
import { explainLoss, mustRun, watchGuest } from './guard.ts';
import { gone, jobCleanup, settled } from './jobCleanup.ts';
import {
  backupXml,
  bitmapOf,
  checkpointXml,
  disksOf,
  type JobPlan,
  type VmDisk,
  withSameImage,
} from './jobXml.ts';
import { nbdView } from './nbdView.ts';
import { removeScratchFiles, scratchName, socketName } from './scratchFiles.ts';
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
  const { repositoryId, last } = options;
  const { reserve } = deps.scratch;
  // A job is left over if a run was killed together with the process that would have ended it.
  await endBackupJob(virsh, clock, uuid);
  const definition = await virsh.run(['dumpxml', uuid]);
  const disks = disksOf(definition);
  if (disks.length === 0) {
    throw new MinimeError({ kind: 'unsupported', message: 'This VM has no disk that could be backed up.' });
  }
  const trackedBefore = withSameImage(disks, options.tracked);
  const before = last === null ? undefined : { name: last, disks: trackedBefore };
  const [{ mark, socket, scratchFolder, scratch }] = await Promise.all([
    filesFor(virsh, { uuid, definition }, deps.scratch.folder),
    tidyCheckpoints(virsh, uuid, repositoryId, before),
  ]);
  const wanted = trackedBefore.length === 0 ? undefined : before;
  const ender = jobCleanup(uuid, mark, [socket, ...disks.map(({ target }) => scratch(target))]);
  /** True from the moment when libvirt is asked to begin the job until it has answered. */
  let isAsked = false;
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
  const checkpoint = disks.some(({ canTrack }) => canTrack) ? newCheckpoint(repositoryId) : null;
  const plan = { socket, scratch, disks };
  const begin = async (): Promise<Begun> => {
    isAsked = true;
    try {
      const begun = await beginBest(virsh, uuid, plan, { checkpoint, last: wanted });
      isAsked = false;
      return begun;
    } catch (error) {
      isAsked = !isRefusal(error);
      throw error;
    }
  };
  try {
    const { result, frozen } = options.freeze
      ? await whileFrozen({ virsh, hypervisor: host.hypervisor }, uuid, begin)
      : { result: await begin(), frozen: false };
    return {
      disks: disks.map(({ target }) => target),
      tracked: new Map(
        disks
          .filter(({ canTrack }) => canTrack && result.checkpoint !== null)
          .map(({ target, image }) => [target, image]),
      ),
      consistent: frozen,
      open: async (target, what) =>
        nbdView(
          await NbdClient.open({
            socket,
            name: target,
            what: `the disk ${target}`,
            context: what === 'all' ? 'base:allocation' : `qemu:dirty-bitmap:${bitmapOf(target)}`,
          }),
          what,
        ),
      watch: (lastProgress, signal) =>
        watchGuest({ host, virsh, uuid, scratchFolder, reserve, lastProgress }, signal),
      explain: (error) => explainLoss({ virsh, clock }, uuid, error),
      confirm: async () => undefined,
      end,
      ...result,
    };
  } catch (error) {
    await end();
    throw error;
  }
}

const isRefusal = (error: unknown): error is MinimeError =>
  error instanceof MinimeError && error.kind === 'tool-failed';

type Begun = Pick<DiskSnapshot, 'incremental' | 'doubt' | 'checkpoint'>;

/**
 * Tries the cheapest way first, and last the one that always works. libvirt itself refuses a checkpoint whose
 * bitmap is missing or broken. Rejects like `mustRun` if the VM has stopped.
 */
export async function beginBest(
  virsh: Virsh,
  uuid: string,
  plan: Omit<JobPlan, 'since'>,
  {
    checkpoint,
    last,
  }: { checkpoint: string | null; last: { name: string; disks: readonly VmDisk[] } | undefined },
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
      return { incremental, checkpoint: attempt.checkpoint, doubt };
    } catch (error) {
      // Only a refusal by libvirt is a reason to try another way.
      if (!isRefusal(error)) throw error;
      await mustRun(virsh, uuid);
      doubt ??= `libvirt says: ${error.info.message.replace(/^.*?error: /, '')}`;
      refusal = error;
    }
  }
  throw refusal;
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
  const begin = `domain-${/^<domain [^>]*\bid=['"](\d+)['"]/.exec(definition)?.[1]}-`;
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
