import { type BackupWorkResult } from '../../../../../contract/backups/backupWork.ts';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { newId } from '../../../../../vault/names.ts';
import { type PutOptions } from '../../../../../vault/objectStore.ts';
import { type Clock } from '../../../../ports/clock.ts';
import { type Progress } from '../../../progress.ts';
import { type Manifest } from '../../repository/points/manifest.ts';
import { type Point, pointFiles } from '../../repository/points/points.ts';
import { summaryOf } from '../../repository/survey.ts';
import {
  contentOf,
  isWornOut,
  lockDate,
  pointsIn,
  type Sealed,
  shortFingerprint,
  storedBy,
} from '../catalog/chains.ts';
import { lockFor } from '../catalog/upkeep.ts';
import { type Vault } from '../catalog/vault.ts';
import { type SealedDisk } from '../format/seal.ts';
import { recipientsOf } from '../format/signed.ts';
import { findDrafts, VaultDraft } from './draft.ts';
import { newPartBuffers, type Upload } from './partWriter.ts';
import { type Content, Sealing } from './sealing.ts';
import { type Sending, sendDisk } from './sendDisk.ts';

export interface SendOptions extends Pick<PutOptions, 'pace'> {
  clock: Pick<Clock, 'now' | 'elapsed'>;
  signal: AbortSignal;
  onProgress: (progress: Progress) => void;
  /** Unix milliseconds. The first part that is stored after it is the last. */
  pauseAt?: number | undefined;
  /** Keeps a point in its repository. `isLong`: its copy may take days. */
  hold: (point: Point, isLong: boolean) => Promise<void>;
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
  const sealing = await Sealing.read(vault, latest.manifest.vm.uuid);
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
  readonly #buffers = newPartBuffers();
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

  /** While a new full copy takes its nights, the changes of each day go first, onto the old chain. */
  async catchUp(latest: Point): Promise<void> {
    const sealing = this.#sealing;
    const isThere = (): boolean => {
      const manifest = sealing.chain.at(-1)?.manifest;
      return manifest !== undefined && contentOf(manifest) === contentOf(latest.manifest);
    };
    await this.#options.hold(latest, false);
    const begun = await this.#begun(latest.manifest.vm.uuid);
    const full = begun.find(({ draft }) => draft.of.base === null);
    const changes = begun.find(({ draft }) => draft.of.base !== null);
    for (const { draft } of begun.filter((each) => each !== full && each !== changes)) await draft.discard();
    if (full !== undefined) await this.#options.hold(full.point, true);
    if (changes !== undefined) await this.#send(changes.point, sealing.chain, changes.draft);
    if (full !== undefined) {
      if (sealing.chain.length > 0 && !isThere()) await this.#send(latest, sealing.chain);
      await this.#send(full.point, [], full.draft);
    }
    if (!isThere()) await this.#send(latest, isWornOut(sealing.chain) ? [] : sealing.chain);
  }

  /** The drafts that can be finished. Discards the others. */
  async #begun(uuid: string): Promise<Begun[]> {
    const { seals, chain } = this.#sealing;
    const begun: Begun[] = [];
    for (const draft of await findDrafts(this.#vault, uuid)) {
      const point = this.#points.find(
        ({ manifest, verified }) =>
          contentOf(manifest) === draft.of.content && (verified?.problems.length ?? 0) === 0,
      );
      const isOpen = [...seals.values()].every(({ id }) => id !== draft.id);
      if (point !== undefined && isOpen && [null, chain.at(-1)?.fingerprint].includes(draft.of.base))
        begun.push({ point, draft });
      else await draft.discard();
    }
    return begun;
  }

  async #send(point: Point, chain: readonly Sealed[], begun?: VaultDraft): Promise<void> {
    const vault = this.#vault;
    const { store, keys } = vault;
    const { clock, signal, pace, hold, reading, pauseAt = Number.POSITIVE_INFINITY } = this.#options;
    const { manifest } = point;
    const draft =
      begun ??
      new VaultDraft(vault, newId(manifest.vm.uuid, manifest.name, keys.period), {
        content: contentOf(manifest),
        base: chain.at(-1)?.fingerprint ?? null,
      });
    let savedAt = clock.elapsed();
    const afterPart: Upload['afterPart'] = async ({ name, bytes }, isLastOfFile) => {
      this.totals.sent += bytes;
      const pauses = !isLastOfFile && clock.now() >= pauseAt;
      if (!pauses && clock.elapsed() - savedAt < receiptMs) return;
      await hold(point, name.includes('.whole.') || draft.steps.length > longParts);
      await draft.save();
      savedAt = clock.elapsed();
      if (pauses) throw paused;
      await this.#options.mustGoOn?.();
    };
    // Parts get the shortest date, so that a copy which is given up costs little.
    const lockUntil = lockFor(vault, lockDate(vault.retention, await store.now()));
    const upload = {
      store,
      draft,
      buffers: this.#buffers,
      recipients: await recipientsOf(keys),
      lockUntil,
      pace,
      afterPart,
    };
    const content = await reading(
      point,
      this.#sendContent({ vault, source: { points: this.#points, point, signal }, upload, chain }),
    ).catch(async (error: unknown) => {
      // On a disk, its parts would keep out the VMs that do fit.
      if (isFull(error) && store.free !== undefined) await draft.discardWithParts().catch(() => undefined);
      throw error;
    });
    await this.#options.mustGoOn?.();
    const { object } = await this.#sealing.add(
      draft.id,
      content,
      chain,
      draft.isContinued ? undefined : lockUntil,
    );
    this.totals.sent += object.bytes;
    this.totals.made = true;
    await draft.discard();
  }

  async #sendContent(sending: Sending): Promise<Content> {
    const { point } = sending.source;
    const files = (await pointFiles(point)).map(({ path, bytes }) => ({
      path,
      base64: bytes.toString('base64'),
    }));
    const total = point.manifest.disks.reduce((sum, { size }) => sum + size, 0);
    const disks: SealedDisk[] = [];
    const manifest: Manifest = {
      ...point.manifest,
      checkpoint: null,
      needs: [],
      takes: undefined,
      disks: [],
    };
    let done = 0;
    for (const disk of point.manifest.disks) {
      const sealed = await sendDisk(sending, disk, (bytes, position) => {
        this.totals.read += bytes;
        this.share = (done + position) / total;
        this.#options.onProgress({ disk: disk.target, share: this.share, read: this.totals.read });
      });
      const takes = storedBy({ id: sending.upload.draft.id, disks: [sealed] });
      disks.push(sealed);
      manifest.disks.push({
        ...disk,
        image: { file: `${disk.target}.raw`, format: 'raw', parent: null },
        stored: takes,
        takes,
      });
      done += disk.size;
    }
    return { manifest, disks, files };
  }
}
