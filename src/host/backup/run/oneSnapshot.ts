import type { JobOptions, Retention } from '../../../contract/backups/backup.ts';
import type { Recovery } from '../../../contract/backups/backupWork.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { allSucceed } from '../../../util/queue.ts';
import { settle } from '../../../util/time.ts';
import { mustBeWorthBackingUp } from '../../copies/gate.ts';
import { nodeNameOf } from '../../host.ts';
import type { Progress } from '../progress.ts';
import type { BackupSource, Definition, DiskSnapshot, SourceVm } from '../sources/source.ts';
import type { Storage } from '../targets/openRepository.ts';
import type { ManifestDisk } from '../targets/repository/points/manifest.ts';
import type { Point } from '../targets/repository/points/points.ts';
import type { PointWriter } from '../targets/repository/points/pointWriter.ts';
import { ownerOf } from './inTurn.ts';
import { limiterOf } from './limiter.ts';
import { DiskReading } from './readDisks.ts';
import { recordSite } from './recordSite.ts';
import { Slice } from './slices.ts';

/** After an interruption, how long copying may take to close its files. */
export const settleMs = 10_000;

/** How long a backup that is cancelled may take to end its slice. */
const pauseMs = 10_000;

export interface BackupOptions extends JobOptions {
  /** Place of the repository. */
  repository: string;
  /** Reuse nothing from earlier points. */
  full?: boolean | undefined;
  /** Default: true. */
  compress?: boolean | undefined;
  /** Compare every block, whatever change tracking says. */
  readAll?: boolean | undefined;
  /** Compare no thirtieth of the disks. */
  skipsCheck?: boolean | undefined;
  /** What the job keeps, for the record. Undefined if no job makes this backup. */
  retention?: Retention | undefined;
  recovery?: Recovery | undefined;
  /** See `inTurn`. */
  maxConcurrent?: number | undefined;
  signal: AbortSignal;
  onProgress: (progress: Progress) => void;
}

interface Context extends Storage {
  source: BackupSource;
  vm: SourceVm;
  writer: PointWriter;
  repositoryId: string;
  /** Bytes, of all slices of this run: see `BackupReport`. */
  progress: { read: number; checked: number };
  /** The repository can merge slices. */
  isSliced: boolean;
  followsSlice: boolean;
}

/** Stores one snapshot of a VM: as a restore point, or as a slice of a long backup (`slices.ts`). */
export class Backup {
  readonly #context: Context;
  readonly #options: BackupOptions;
  #lastProgress = 0;

  constructor(context: Context, options: BackupOptions) {
    this.#context = context;
    this.#options = options;
  }

  async run(): Promise<Point> {
    const snapshot = await this.#begin();
    let point: Point | undefined;
    try {
      point = await this.#write(snapshot);
      return point;
    } finally {
      await snapshot.release?.(point !== undefined);
    }
  }

  /** How many slices it builds on. */
  get #slices(): number {
    return this.#options.full === true ? 0 : (this.#context.writer.last?.manifest.slices ?? 0);
  }

  async #write(snapshot: DiskSnapshot): Promise<Point> {
    const { host, vm, writer } = this.#context;
    const at = host.clock.now();
    const {
      definition: { files, disks: defined, ...definition },
      finishing,
      reading,
    } = await this.#copyAll(snapshot, at);
    const ofVm = [...files, ...(snapshot.files ?? [])];
    const writtenTo = { id: this.#context.repositoryId, folder: this.#options.repository };
    const [disks, ofSite] = await allSucceed([
      finishing,
      reading.isPaused ? [] : recordSite(this.#context, ofVm, writtenTo),
    ]);
    const leftOut = [...snapshot.leftOut, ...reading.leftOut];
    const isKnown = (target: string): boolean =>
      [...disks, ...leftOut].some((disk) => disk.target === target);
    const why = 'the running VM does not have it yet';
    const facts = {
      at,
      vm: { uuid: vm.uuid, name: vm.name },
      host: await nodeNameOf(host),
      consistency: snapshot.consistent ? ('clean' as const) : ('crash' as const),
      whyCrash: snapshot.whyCrash,
      slots: snapshot.slots,
      checkpoint: snapshot.checkpoint,
      definition,
      disks,
      leftOut: [
        ...leftOut,
        ...defined
          .filter((target) => !isKnown(target))
          .map((target) => ({ target, kind: 'unsupported', why })),
      ],
      warnings: [...(snapshot.warnings?.() ?? []), ...reading.warnings],
      recovery: this.#options.recovery,
      slices: reading.isPaused ? this.#slices + 1 : undefined,
      madeBy: { cluster: await ownerOf(host), retention: this.#options.retention },
    };
    await mustBeWorthBackingUp(host, vm);
    return await writer.publish(facts, reading.isPaused ? [] : [...ofVm, ...ofSite]);
  }

  async #begin(): Promise<DiskSnapshot> {
    const { source, vm, writer, repositoryId } = this.#context;
    const { freeze = true, exclude = [] } = this.#options;
    const own = exclude.filter((each) => [undefined, vm.uuid].includes(each.vm));
    return await source.snapshot(vm, {
      repositoryId,
      last: writer.last?.manifest.checkpoint ?? null,
      tracked: this.#trackedDisks(),
      freeze,
      trackInMemory: this.#options.trackInMemory,
      // After a move to KVM, the name that a slot once had may be that of another disk.
      excluded: own.map(({ disk, slot }) => slot ?? disk),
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
  async #copyAll(
    snapshot: DiskSnapshot,
    now: number,
  ): Promise<{ definition: Definition; finishing: Promise<ManifestDisk[]>; reading: DiskReading }> {
    const { host, source, vm, writer, isSliced, followsSlice } = this.#context;
    const { signal: wish } = this.#options;
    const stop = new AbortController();
    const slice = isSliced ? Slice.of(host.clock, snapshot, this.#slices) : undefined;
    const reading = new DiskReading(snapshot, writer, {
      limiter: limiterOf(host, 'backup', this.#options.limit),
      signal: stop.signal,
      now,
      readAll: this.#options.readAll,
      slice,
      followsSlice,
      onRead: (disk, bytes, share) => this.#progressed(disk, bytes, share),
    });
    const onWish = (): void => {
      const abort = (): void => stop.abort(cancelled(this.#slices > 0));
      // What was read is worth a moment's wait for the jobs that are in progress.
      if (reading.canPause && slice?.cancel() === true)
        void host.clock.sleep(pauseMs, stop.signal).then(abort, abort);
      else abort();
    };
    wish.addEventListener('abort', onWish, { once: true });
    if (wish.aborted) onWish();
    // Windows may have taken minutes to freeze, which is no silence of the storage.
    this.#lastProgress = host.clock.elapsed();
    const begun: Promise<unknown>[] = [];
    // Reads the definition at the same moment as the disks, or shortly after.
    const [defining, copying] = [source.definition(vm), reading.copy()];
    const watching = snapshot
      .watch(() => this.#lastProgress, stop.signal)
      .catch((error: unknown) => {
        throw stop.signal.aborted ? stop.signal.reason : error;
      });
    const guarded = async (...works: Promise<unknown>[]): Promise<void> => {
      begun.push(...works);
      await Promise.race([Promise.all(works), watching]);
      await snapshot.confirm();
    };
    try {
      await guarded(defining, copying);
      // The point is complete now, whatever becomes of the check.
      const checks = this.#options.skipsCheck !== true && !reading.isPaused && reading.hasTrackedDisks;
      const trouble = checks ? await guarded(reading.check()).then(() => undefined, toErrorInfo) : undefined;
      if (trouble === undefined) {
        if (reading.needsRepair) await guarded(reading.repair());
        await reading.close();
      } else {
        stop.abort(cancelled(false));
        // An admin who has cancelled it needs no warning.
        reading.giveUpCheck(wish.aborted ? undefined : trouble.message);
      }
      const finishing = reading.finish();
      finishing.catch(() => undefined);
      return { definition: await defining, finishing, reading };
    } catch (error) {
      const isLoss = error instanceof MinimeError && error.kind === 'unreachable';
      if (isLoss) await snapshot.explain(error);
      throw error;
    } finally {
      wish.removeEventListener('abort', onWish);
      stop.abort(cancelled(false));
      watching.catch(() => undefined);
      try {
        await snapshot.end();
      } finally {
        // Copying now closes the new image, unless the repository hangs.
        await settle(
          Promise.allSettled(begun).then(() => reading.close()),
          settleMs,
        );
      }
    }
  }

  #progressed(disk: string, bytes: number, share: number | 'check'): void {
    const { host, progress } = this.#context;
    this.#lastProgress = host.clock.elapsed();
    progress[share === 'check' ? 'checked' : 'read'] += bytes;
    this.#options.onProgress({
      disk,
      share: share === 'check' ? 1 : share,
      read: progress.read + progress.checked,
    });
  }
}

/** `goesOn`: some slices are stored. */
export const cancelled = (goesOn: boolean): MinimeError =>
  new MinimeError({
    kind: 'cancelled',
    message: 'The backup was cancelled. There is no new restore point.',
    remedy: goesOn ? 'The next backup goes on from what this one has stored.' : undefined,
  });
