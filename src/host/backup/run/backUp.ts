import { MinimeError } from '../../../contract/errors.ts';
import { settle } from '../../../util/time.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { VmContent, VmRecord } from '../../ports/hypervisor.ts';
import { exclusivelyOr } from '../exclusively.ts';
import type { Progress } from '../progress.ts';
import { vmToBackUp } from '../sources/libvirt/definition.ts';
import { mustNotDelayFailover } from '../sources/libvirt/guard.ts';
import type { DiskView, Job } from '../sources/source.ts';
import { openRepository } from '../targets/openRepository.ts';
import { signingKeys } from '../targets/repository/key.ts';
import type { ManifestDisk } from '../targets/repository/points/manifest.ts';
import type { Point } from '../targets/repository/points/points.ts';
import { PointWriter } from '../targets/repository/points/pointWriter.ts';
import type { DraftDisk } from '../targets/repository/repository.ts';
import { withExplainedErrors } from '../targets/repository/trouble.ts';
import type { Platform } from '../worker/platform.ts';
import { copyDisk } from './copyDisk.ts';
import { inTurn, writerOf } from './inTurn.ts';
import { Limiter } from './limiter.ts';
import { allBlocks, changedBlocks } from './pieces.ts';

/** After an interruption, how long copying may take to close its files. */
const settleMs = 10_000;

export interface BackupOptions {
  /** Place of the repository. */
  repository: string;
  /** Reuse nothing from earlier points. */
  full: boolean;
  /** Let the guest agent freeze the file systems, if it answers. */
  freeze: boolean;
  /** Maximum rate for reading the VM's disks, in bytes per second; 0: no limit. */
  limit: number;
  /** See `inTurn`. */
  atOnce?: number | undefined;
  /** Bytes that must stay free in the file system of the scratch files. */
  reserve: number;
  scratchFolder?: string;
  signal: AbortSignal;
  onProgress: (progress: Progress) => void;
}

export interface BackupReport {
  point: Point;
  read: number;
  stored: number;
  milliseconds: number;
}

/**
 * Backs up a VM, running or not. If it rejects, there is no new point, existing points are unchanged, and no
 * backup job remains in the VM. Rejects with `busy` if it has to give way to another backup of this VM, a
 * failover or a migration.
 */
export async function backUp(
  platform: Platform,
  vmName: string,
  options: BackupOptions,
): Promise<BackupReport> {
  const { host } = platform;
  const [vm, repository, keys] = await Promise.all([
    vmToBackUp(host, vmName),
    openRepository(platform, options.repository),
    signingKeys(host),
  ]);
  const place = { repository, uuid: vm.uuid, keys };
  return await oneAtATime(host, vm, async () => {
    await mustNotDelayFailover(host);
    const write = async (): Promise<BackupReport> => {
      const writer = await PointWriter.begin(place, options);
      try {
        return await new Backup({ ...platform, vm, writer, repositoryId: repository.id }, options).run();
      } finally {
        // Does nothing once the point is published. If the repository hangs, the next run removes the
        // unfinished point.
        await settle(writer.abandon(), settleMs);
      }
    };
    const { atOnce, signal } = options;
    const turn = { clock: host.clock, writer: await writerOf(host, 'backup'), atOnce, signal };
    return await withExplainedErrors(repository, () => inTurn(repository, vm.uuid, turn, write));
  });
}

const oneAtATime = <T>(host: Host, { uuid, name }: VmRecord, work: () => Promise<T>): Promise<T> => {
  const occupied = new MinimeError({
    kind: 'busy',
    message: `The VM ${name} is being backed up already.`,
    remedy: `Wait until that has finished, or end it: vmcl backup stop ${name}`,
  });
  return exclusivelyOr(host, `backup-${uuid}`, { waitS: 0, occupied }, work);
};

interface Context extends Platform {
  vm: VmRecord;
  writer: PointWriter;
  repositoryId: string;
}

/**
 * A disk as it was, and how to read it. `why`: the reason to read all of it, which does not increase what is
 * stored.
 */
interface OpenDisk {
  target: string;
  from: DiskView;
  why?: string;
}

interface Copied {
  to: DraftDisk;
  read: ManifestDisk['read'];
  trackedImage: string | undefined;
}

class Backup {
  readonly #context: Context;
  readonly #options: BackupOptions;
  readonly #start: number;
  #lastProgress: number;
  #read = 0;

  constructor(context: Context, options: BackupOptions) {
    this.#context = context;
    this.#options = options;
    this.#start = context.host.clock.elapsed();
    this.#lastProgress = this.#start;
  }

  async run(): Promise<BackupReport> {
    const { host, vm, writer } = this.#context;
    const job = await this.#begin();
    const at = host.clock.now();
    const [content, disks] = await this.#copyAll(job);
    const facts = {
      at,
      vm: { uuid: vm.uuid, name: vm.name },
      host: await nodeNameOf(host),
      consistency: job.consistent ? ('clean' as const) : ('crash' as const),
      checkpoint: job.checkpoint,
      disks,
    };
    return {
      point: await writer.publish(facts, content),
      read: this.#read,
      stored: disks.reduce((sum, { stored }) => sum + stored, 0),
      milliseconds: Math.round(host.clock.elapsed() - this.#start),
    };
  }

  async #begin(): Promise<Job> {
    const { disks, vm, writer, repositoryId } = this.#context;
    const { scratchFolder, reserve, freeze } = this.#options;
    return await disks.begin(vm, {
      repositoryId,
      last: writer.last?.manifest.checkpoint ?? null,
      tracked: this.#trackedDisks(),
      freeze,
      reserve,
      ...(scratchFolder === undefined ? {} : { scratchFolder }),
    });
  }

  /** Disks of which only the changes since the last point need to be read, if libvirt knows them. */
  #trackedDisks(): ReadonlyMap<string, string> {
    const { writer } = this.#context;
    const disks = new Map<string, string>();
    for (const { target, trackedImage } of writer.last?.manifest.disks ?? [])
      if (trackedImage !== undefined && !('why' in writer.base(target))) disks.set(target, trackedImage);
    return disks;
  }

  /**
   * Ends the job as soon as the last disk is read, or when something fails. The new images are flushed
   * meanwhile.
   */
  async #copyAll(job: Job): Promise<[VmContent, ManifestDisk[]]> {
    const { host, vm } = this.#context;
    const { signal: wish } = this.#options;
    const stop = new AbortController();
    const onWish = (): void => stop.abort(cancelled());
    wish.addEventListener('abort', onWish, { once: true });
    if (wish.aborted) onWish();
    // Reads the definition at the same moment as the disks, or shortly after.
    const copying = Promise.all([host.hypervisor.content(vm.uuid), this.#copyEach(job, stop.signal)]);
    const watching = job
      .watch(() => this.#lastProgress, stop.signal)
      .catch((error: unknown) => {
        throw stop.signal.aborted ? stop.signal.reason : error;
      });
    let content: VmContent;
    let finishing: Promise<ManifestDisk[]>;
    try {
      const [read, copied] = await Promise.race([copying, watching]);
      await job.confirm();
      content = read;
      finishing = Promise.all(copied.map(finished));
      finishing.catch(() => undefined);
    } catch (error) {
      const isLoss = error instanceof MinimeError && error.kind === 'unreachable';
      if (isLoss) await job.explain(error);
      throw error;
    } finally {
      wish.removeEventListener('abort', onWish);
      stop.abort(cancelled());
      watching.catch(() => undefined);
      try {
        await job.end();
      } finally {
        // Copying now closes the new image, unless the repository hangs.
        await settle(copying, settleMs);
      }
    }
    return [content, await finishing];
  }

  async #copyEach(job: Job, signal: AbortSignal): Promise<Copied[]> {
    const { host, writer } = this.#context;
    const limiter = new Limiter(this.#options.limit, host.clock);
    const sources: OpenDisk[] = [];
    // QEMU cannot end the job while a client is reading from it.
    const letGo = (): void => sources.forEach(({ from }) => from.destroy(signal.reason));
    signal.addEventListener('abort', letGo, { once: true });
    const prepare = async (target: string): Promise<OpenDisk & { to: DraftDisk }> => {
      const source = await this.#open(job, target);
      sources.push(source);
      if (signal.aborted) letGo();
      return { ...source, to: await writer.disk(target, source.from.size) };
    };
    try {
      const disks = await allSucceed(job.disks.map(prepare));
      const total = disks.reduce((sum, { from }) => sum + from.size, 0);
      const copied: Copied[] = [];
      let done = 0;
      for (const { target, from, why, to } of disks) {
        await copyDisk(from, to.sink, why === undefined ? changedBlocks : allBlocks, {
          limiter,
          signal,
          onRead: (bytes, position) => this.#progressed(target, bytes, (done + position) / total),
        });
        done += from.size;
        const read = why === undefined ? ({ what: 'changes' } as const) : ({ what: 'all', why } as const);
        copied.push({ to, read, trackedImage: job.tracked.get(target) });
      }
      return copied;
    } finally {
      signal.removeEventListener('abort', letGo);
      for (const { from } of sources) await from.close();
    }
  }

  async #open(job: Job, target: string): Promise<OpenDisk> {
    const base = this.#context.writer.base(target);
    let why: string;
    if ('why' in base) why = base.why;
    else if (!job.incremental.has(target))
      why = job.doubt ?? 'its changes were not tracked since the last point';
    else {
      const from = await job.open(target, 'changes');
      if (from.size === base.size) return { target, from };
      await from.close();
      why = 'its size has changed';
    }
    return { target, from: await job.open(target, 'all'), why };
  }

  #progressed(disk: string, bytes: number, share: number): void {
    this.#lastProgress = this.#context.host.clock.elapsed();
    this.#read += bytes;
    this.#options.onProgress({ disk, share, read: this.#read });
  }
}

/** Like `Promise.all`, but rejects only once all have ended: what they have opened can then be closed. */
async function allSucceed<T>(works: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(works);
  return await Promise.all(works);
}

/** Resolves when the disk is complete in the new point, and on stable storage. */
async function finished({ to, read, trackedImage }: Copied): Promise<ManifestDisk> {
  return { ...(await to.finish()), read, ...(trackedImage === undefined ? {} : { trackedImage }) };
}

const cancelled = (): MinimeError =>
  new MinimeError({ kind: 'cancelled', message: 'The backup was cancelled. There is no new restore point.' });
