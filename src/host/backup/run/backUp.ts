import type { JobOptions } from '../../../contract/backups/backup.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { settle } from '../../../util/time.ts';
import { MiB } from '../../../util/units.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { exclusivelyOr } from '../exclusively.ts';
import type { Progress } from '../progress.ts';
import { mustNotDelayFailover } from '../sources/guards.ts';
import type { BackupSource, Definition, DiskSnapshot, DiskView, SourceVm } from '../sources/source.ts';
import { openRepository, type Storage } from '../targets/openRepository.ts';
import { signingKeys } from '../targets/repository/key.ts';
import type { ManifestDisk } from '../targets/repository/points/manifest.ts';
import type { Point } from '../targets/repository/points/points.ts';
import { PointWriter } from '../targets/repository/points/pointWriter.ts';
import type { DraftDisk } from '../targets/repository/repository.ts';
import { withExplainedErrors } from '../targets/repository/trouble.ts';
import { copyDisk } from './copyDisk.ts';
import { inTurn, writerOf } from './inTurn.ts';
import { Limiter } from './limiter.ts';
import { allBlocks, changedBlocks } from './pieces.ts';

/** After an interruption, how long copying may take to close its files. */
const settleMs = 10_000;

export interface BackupOptions extends JobOptions {
  /** Place of the repository. */
  repository: string;
  /** Reuse nothing from earlier points. */
  full?: boolean | undefined;
  /** False: the guest agent does not freeze the file systems. */
  freeze?: boolean | undefined;
  /** See `inTurn`. */
  maxConcurrent?: number | undefined;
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
 * snapshot remains of the VM. Rejects with `busy` if it has to give way to another backup of this VM, a
 * failover or a migration.
 */
export async function backUp(
  platform: Storage & { source: BackupSource },
  vmName: string,
  options: BackupOptions,
): Promise<BackupReport> {
  const { host } = platform;
  const [vm, repository, keys] = await Promise.all([
    vmToBackUp(platform.source, vmName),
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
    const { maxConcurrent, signal } = options;
    const turn = { clock: host.clock, writer: await writerOf(host, 'backup'), maxConcurrent, signal };
    return await withExplainedErrors(repository, () => inTurn(repository, vm.uuid, turn, write));
  });
}

/** The VM with this name or UUID. Rejects if there is none, or if it cannot be backed up now. */
async function vmToBackUp(source: BackupSource, name: string): Promise<SourceVm> {
  const vm = (await source.vms()).find((each) => each.name === name || each.uuid === name);
  if (vm === undefined)
    throw new MinimeError({ kind: 'not-found', message: `There is no VM ${name} on this host.` });
  if (vm.isBeingRestored) {
    throw new MinimeError({
      kind: 'busy',
      message: `${vm.name} still runs from its restore point, so it is not backed up yet.`,
      remedy: 'It is backed up once its disks are copied, which happens while it runs.',
    });
  }
  if (vm.state === 'running' || vm.state === 'paused' || isOff(vm.state)) return vm;
  throw new MinimeError({
    kind: 'conflict',
    message: `The VM ${vm.name} cannot be backed up in its present state (${vm.state}).`,
    remedy: 'Try again when it runs or is off.',
  });
}

const oneAtATime = <T>(host: Host, { uuid, name }: SourceVm, work: () => Promise<T>): Promise<T> => {
  const occupied = new MinimeError({
    kind: 'busy',
    message: `The VM ${name} is being backed up already.`,
    remedy: `Wait until that has finished, or end it: vmcl backup stop ${name}`,
  });
  return exclusivelyOr(host, `backup-${uuid}`, { waitS: 0, occupied }, work);
};

interface Context {
  host: Host;
  source: BackupSource;
  vm: SourceVm;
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
    const snapshot = await this.#begin();
    const at = host.clock.now();
    const [{ files, ...definition }, disks] = await this.#copyAll(snapshot);
    const facts = {
      at,
      vm: { uuid: vm.uuid, name: vm.name },
      host: await nodeNameOf(host),
      consistency: snapshot.consistent ? ('clean' as const) : ('crash' as const),
      checkpoint: snapshot.checkpoint,
      definition,
      disks,
    };
    return {
      point: await writer.publish(facts, files),
      read: this.#read,
      stored: disks.reduce((sum, { stored }) => sum + stored, 0),
      milliseconds: Math.round(host.clock.elapsed() - this.#start),
    };
  }

  async #begin(): Promise<DiskSnapshot> {
    const { source, vm, writer, repositoryId } = this.#context;
    const { freeze = true } = this.#options;
    return await source.snapshot(vm, {
      repositoryId,
      last: writer.last?.manifest.checkpoint ?? null,
      tracked: this.#trackedDisks(),
      freeze,
    });
  }

  /** Disks of which only the changes since the last point need to be read, if the source knows them. */
  #trackedDisks(): ReadonlyMap<string, string> {
    const { writer } = this.#context;
    const disks = new Map<string, string>();
    for (const { target, trackedImage } of writer.last?.manifest.disks ?? [])
      if (trackedImage !== undefined && !('why' in writer.base(target))) disks.set(target, trackedImage);
    return disks;
  }

  /**
   * Ends the snapshot as soon as the last disk is read, or when something fails. The new images are flushed
   * meanwhile.
   */
  async #copyAll(snapshot: DiskSnapshot): Promise<[Definition, ManifestDisk[]]> {
    const { source, vm } = this.#context;
    const { signal: wish } = this.#options;
    const stop = new AbortController();
    const onWish = (): void => stop.abort(cancelled());
    wish.addEventListener('abort', onWish, { once: true });
    if (wish.aborted) onWish();
    // Reads the definition at the same moment as the disks, or shortly after.
    const copying = Promise.all([source.definition(vm), this.#copyEach(snapshot, stop.signal)]);
    const watching = snapshot
      .watch(() => this.#lastProgress, stop.signal)
      .catch((error: unknown) => {
        throw stop.signal.aborted ? stop.signal.reason : error;
      });
    let content: Definition;
    let finishing: Promise<ManifestDisk[]>;
    try {
      const [read, copied] = await Promise.race([copying, watching]);
      await snapshot.confirm();
      content = read;
      finishing = Promise.all(copied.map(finished));
      finishing.catch(() => undefined);
    } catch (error) {
      const isLoss = error instanceof MinimeError && error.kind === 'unreachable';
      if (isLoss) await snapshot.explain(error);
      throw error;
    } finally {
      wish.removeEventListener('abort', onWish);
      stop.abort(cancelled());
      watching.catch(() => undefined);
      try {
        await snapshot.end();
      } finally {
        // Copying now closes the new image, unless the repository hangs.
        await settle(copying, settleMs);
      }
    }
    return [content, await finishing];
  }

  async #copyEach(snapshot: DiskSnapshot, signal: AbortSignal): Promise<Copied[]> {
    const { host, writer } = this.#context;
    const limiter = new Limiter(this.#options.limit * MiB, host.clock);
    const sources: OpenDisk[] = [];
    // A hypervisor cannot end the snapshot while a client is reading from it.
    const letGo = (): void => sources.forEach(({ from }) => from.destroy(signal.reason));
    signal.addEventListener('abort', letGo, { once: true });
    const prepare = async (target: string): Promise<OpenDisk & { to: DraftDisk }> => {
      const source = await this.#open(snapshot, target);
      sources.push(source);
      if (signal.aborted) letGo();
      return { ...source, to: await writer.disk(target, source.from.size) };
    };
    try {
      const disks = await allSucceed(snapshot.disks.map(prepare));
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
        copied.push({ to, read, trackedImage: snapshot.tracked.get(target) });
      }
      return copied;
    } finally {
      signal.removeEventListener('abort', letGo);
      for (const { from } of sources) await from.close();
    }
  }

  async #open(snapshot: DiskSnapshot, target: string): Promise<OpenDisk> {
    const base = this.#context.writer.base(target);
    let why: string;
    if ('why' in base) why = base.why;
    else if (!snapshot.incremental.has(target))
      why = snapshot.doubt ?? 'its changes were not tracked since the last point';
    else {
      const from = await snapshot.open(target, 'changes');
      if (from.size === base.size) return { target, from };
      await from.close();
      why = 'its size has changed';
    }
    return { target, from: await snapshot.open(target, 'all'), why };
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
  return { ...(await to.finish()), read, trackedImage };
}

const cancelled = (): MinimeError =>
  new MinimeError({ kind: 'cancelled', message: 'The backup was cancelled. There is no new restore point.' });
