import { type BackupWorkResult } from '../../../../../contract/backups/backupWork.ts';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { newId } from '../../../../../vault/names.ts';
import { type PutOptions } from '../../../../../vault/objectStore.ts';
import { type Clock } from '../../../../ports/clock.ts';
import { type Progress } from '../../../progress.ts';
import { type ManifestDisk } from '../../repository/points/manifest.ts';
import { type Point, pointFiles } from '../../repository/points/points.ts';
import { summaryOf } from '../../repository/survey.ts';
import { bytesIn, contentOf, lockDate, pointsIn, shortFingerprint } from '../catalog/chains.ts';
import { lockFor } from '../catalog/upkeep.ts';
import { type Vault } from '../catalog/vault.ts';
import { readersOf } from '../format/signed.ts';
import { findDrafts, VaultDraft } from './draft.ts';
import { type BasePoint } from './inherited.ts';
import { storeLists } from './lists.ts';
import { partBytesFor, type Upload } from './partWriter.ts';
import { type NewPoint, Sealing } from './sealing.ts';
import { sendAgain } from './sendAgain.ts';
import { type Sending, type SentDisk, sendDisk } from './sendDisk.ts';
import { dataBytesOf, mustFit, roomForParts } from './sizes.ts';

export interface SendOptions extends Pick<PutOptions, 'pace'> {
  clock: Pick<Clock, 'now' | 'elapsed'>;
  signal: AbortSignal;
  onProgress: (progress: Progress) => void;
  /** Unix milliseconds. Once a part is stored after it, only those that are under way follow. */
  pauseAt?: number | undefined;
  /** Keeps a point in its repository. `isLong`: its copy may take days. */
  hold: (point: Point, isLong: boolean) => Promise<void>;
  /** The most bytes of a part. Default: by the size of each disk. */
  partBytes?: number;
  /** See `Sealing.read`. */
  isCheckedDaily?: boolean | undefined;
  /** Asked every few seconds, and before the seal. */
  mustGoOn?: () => Promise<void>;
  /** Wraps all reading of a point. */
  reading: <T>(point: Point, work: Promise<T>) => Promise<T>;
}

export type Sent = BackupWorkResult<'copy-to-vault'>;

/** A crash costs the upload of this time, and of one part. */
const receiptMs = 10_000;
/** Changes of that many parts may take more than a night too. */
const longParts = 500;
const paused = new MinimeError({ kind: 'cancelled', message: 'The copy has paused.' });

/** Copies the last of these points to a vault, after any whose copy has begun. Extends its lock if it is there. */
export async function sendLatest(
  vault: Vault,
  points: readonly Point[],
  latest: Point,
  options: SendOptions,
): Promise<Sent> {
  const sealing = await Sealing.read(vault, latest.manifest.vm.uuid, options.isCheckedDaily);
  const sender = new Sender(vault, sealing, points, options);
  const unfinished = await sender.catchUp(latest).then(
    () => undefined,
    async (error: unknown) => {
      if (error === paused) return sender.share;

      if (!isFull(error)) throw error;
      await sealing.removeExpired(true).catch(() => undefined);
      throw new MinimeError({
        ...toErrorInfo(error),
        remedy: 'Give it more room or a higher quota, or keep copies for a shorter time.',
      });
    },
  );
  await sealing.renew();
  const removal = await sealing.removeExpired().then(
    (deleted) => ({ deleted }),
    (error: unknown) => {
      const { message, cause, remedy } = toErrorInfo(error);
      return { deleted: 0, notDeleted: [message, cause, remedy].filter(Boolean).join(' ') };
    },
  );
  const newest = sealing.newest(options.clock.now());
  const point =
    newest &&
    summaryOf({
      manifest: newest.manifest,
      seal: {
        until: sealing.dates.get(newest) ?? 0,
        isLocked: newest.isLocked,
        fingerprint: shortFingerprint(newest),
      },
    });
  return {
    ...sender.totals,
    ...removal,
    point,
    unfinished,
    points: pointsIn(sealing.seals).length - removal.deleted,
  };
}

const isFull = (error: unknown): boolean => toErrorInfo(error).message.endsWith(' is full.');

interface Begun {
  point: Point;
  draft: VaultDraft;
}

class Sender {
  readonly totals = { made: false, read: 0, sent: 0 };
  share = 0;
  readonly #vault: Vault;
  readonly #sealing: Sealing;
  readonly #points: readonly Point[];
  readonly #options: SendOptions;

  constructor(vault: Vault, sealing: Sealing, points: readonly Point[], options: SendOptions) {
    this.#vault = vault;
    this.#sealing = sealing;
    this.#points = points;
    this.#options = options;
  }

  /** A copy that has begun is finished first, since its parts are paid for. */
  async catchUp(latest: Point): Promise<void> {
    await this.#options.hold(latest, false);
    let base = await this.#sealing.base();
    const begun = await this.#begun(latest.manifest.vm.uuid, base);
    if (begun !== undefined) {
      if (base === undefined) await this.#options.hold(begun.point, true);
      await this.#send(begun.point, base, begun.draft);
      base = await this.#sealing.base();
    }
    const { manifest } = base?.isIntact === true ? base.seal : {};
    if (manifest === undefined || contentOf(manifest) !== contentOf(latest.manifest))
      await this.#send(latest, base);
  }

  /** The draft that can be finished. Discards the others. */
  async #begun(uuid: string, base: BasePoint | undefined): Promise<Begun | undefined> {
    let begun: Begun | undefined;
    for (const draft of await findDrafts(this.#vault, uuid)) {
      const point = this.#points.find(
        ({ manifest, verified }) =>
          contentOf(manifest) === draft.of.content && (verified?.problems.length ?? 0) === 0,
      );
      const isOpen = [...this.#sealing.seals.values()].every(({ id }) => id !== draft.id);
      const fits = point !== undefined && isOpen && draft.of.base === (base?.seal.fingerprint ?? null);
      if (fits && begun === undefined) begun = { point, draft };
      else await draft.discard();
    }
    return begun;
  }

  async #send(point: Point, base: BasePoint | undefined, begun?: VaultDraft): Promise<void> {
    const vault = this.#vault;
    const { store, keys } = vault;
    const { signal, pace, reading } = this.#options;
    const { manifest } = point;
    const draft =
      begun ??
      new VaultDraft(vault, newId(manifest.vm.uuid, manifest.name, keys.period, 2), {
        content: contentOf(manifest),
        base: base?.seal.fingerprint ?? null,
      });
    // Parts get the shortest date, so that a copy which is given up costs little.
    const lockUntil = lockFor(vault, lockDate(vault.retention, await store.now()));
    const upload = {
      store,
      draft,
      readers: await readersOf(keys),
      spool: vault.notes,
      partBytes: 0,
      lockUntil,
      pace,
      afterPart: this.#afterPart(point, draft),
    };
    const content = await reading(
      point,
      this.#sendContent({ vault, source: { points: this.#points, point, signal }, upload, base }),
    ).catch(async (error: unknown) => {
      // On a disk, its parts would keep out the VMs that do fit.
      if (isFull(error) && store.free !== undefined) await draft.discardWithParts().catch(() => undefined);
      throw error;
    });
    await this.#options.mustGoOn?.();
    const { object } = await this.#sealing.add(
      draft.id,
      content,
      base?.seal,
      draft.isContinued ? undefined : lockUntil,
    );
    this.totals.sent += object.bytes + bytesIn(content.own.filter(({ key }) => !isPart(key)));
    this.totals.made = true;
    await draft.discard();
  }

  #afterPart(point: Point, draft: VaultDraft): Upload['afterPart'] {
    const { clock, hold } = this.#options;
    let [savedAt, pauses] = [clock.elapsed(), false];
    return async ({ name, bytes }, isLastOfFile) => {
      this.totals.sent += bytes;
      // What is sent again ends by itself when the time is up, and the point is sealed then.
      pauses ||= !isLastOfFile && !name.includes('.again.') && this.#isTimeUp();
      if (!pauses && clock.elapsed() - savedAt < receiptMs) return;
      await hold(point, name.includes('.whole.') || draft.steps.length > longParts);
      await draft.save();
      savedAt = clock.elapsed();
      if (pauses) throw paused;
      await this.#options.mustGoOn?.();
    };
  }

  #isTimeUp(): boolean {
    const { clock, pauseAt = Number.POSITIVE_INFINITY } = this.#options;
    return clock.now() >= pauseAt;
  }

  async #sendContent(given: Sending): Promise<NewPoint> {
    const { vault, source, upload } = given;
    const { point } = source;
    const files = (await pointFiles(point)).map(({ path, bytes }) => ({
      path,
      base64: bytes.toString('base64'),
    }));
    mustFit(point.manifest, files, given.base);
    const room = await roomForParts(vault.notes);
    const sendingOf = (disk: ManifestDisk): Sending => ({
      ...given,
      upload: {
        ...upload,
        partBytes: this.#options.partBytes ?? partBytesFor(dataBytesOf(disk), vault.store, room),
      },
    });
    const total = point.manifest.disks.reduce((sum, { size }) => sum + size, 0);
    const sent: SentDisk[] = [];
    let done = 0;
    for (const disk of point.manifest.disks) {
      const onRead = (bytes: number, position: number): void => {
        this.totals.read += bytes;
        this.share = (done + position) / total;
        this.#options.onProgress({ disk: disk.target, share: this.share, read: this.totals.read });
      };
      sent.push(await sendDisk(sendingOf(disk), disk, onRead));
      done += disk.size;
    }
    for (const each of sent) await sendAgain(sendingOf(each.disk), each, () => this.#isTimeUp());
    const disks = sent.map(({ disk, parts }) => ({
      ...disk,
      image: { file: `${disk.target}.raw`, format: 'raw' as const, parent: null },
      stored: bytesIn(parts),
      takes: bytesIn(parts),
    }));
    const manifest = { ...point.manifest, checkpoint: null, needs: [], takes: undefined, disks };
    return { manifest, files, ...(await storeLists({ ...upload, keys: vault.keys }, sent)) };
  }
}

const isPart = (key: string): boolean => !/\/needs\.|\.list\.\d/.test(key);
