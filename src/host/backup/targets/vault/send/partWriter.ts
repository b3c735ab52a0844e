import pMap from 'p-map';
import { oneAtATime } from '../../../../../util/queue.ts';
import { GiB, MiB } from '../../../../../util/units.ts';
import { partKey } from '../../../../../vault/names.ts';
import type { ObjectStore, PutOptions } from '../../../../../vault/objectStore.ts';
import { hashBytes, pieceBytes } from '../../../images/blocks.ts';
import { type Change, framesOf } from '../format/frames.ts';
import { printsOf } from '../format/prints.ts';
import type { Part } from '../format/seal.ts';
import { pack } from '../format/zstd.ts';
import type { VaultDraft } from './draft.ts';
import { NewPart, type PackedFrame, type PartOptions, smallPartBytes } from './newPart.ts';

/** Where the parts of a new point go. */
export interface Upload extends Pick<PutOptions, 'lockUntil' | 'pace'>, PartOptions {
  store: ObjectStore;
  draft: VaultDraft;
  /** Called once a part is stored, in their order. May end the copy by rejecting. */
  afterPart: (part: Part, isLastOfFile: boolean) => Promise<void>;
}

/** One connection fills no long, fast line. */
const uploadsAtOnce = 3;
const complete = Number.MAX_SAFE_INTEGER;

/** The bytes of a piece of the data, or of the list of hashes. */
export const unitOf = (areHashes: boolean): number => (areHashes ? hashBytes : pieceBytes);

/**
 * Each part costs requests to list and to lock, so a large disk gets large ones. But a dropped connection costs a part.
 * `dataBytes`: of the disk. `room`: what the parts that are under way may take on this host.
 */
export function partBytesFor(dataBytes: number, { largestObject = GiB }: ObjectStore, room: number): number {
  const wanted = Math.max(Math.min(dataBytes / 256, 64 * MiB), Math.min(dataBytes / 65_536, 256 * MiB));
  const most = Math.min(wanted, largestObject - MiB, room / (uploadsAtOnce + 1));
  return Math.max(smallPartBytes, Math.floor(most / MiB) * MiB);
}

export const packed = (changes: readonly Change[], areHashes: boolean): Promise<PackedFrame[]> =>
  pMap(
    framesOf(changes),
    async (frame) => ({
      ...frame,
      prints: printsOf(frame.bytes, unitOf(areHashes)),
      bytes: await pack(frame.bytes),
    }),
    { concurrency: 2 },
  );

/** Adds the packed changes from the block `from` on, in any order. `reached`: those of all blocks before it were added earlier. */
export type FileWork = (
  from: number,
  add: (frames: readonly PackedFrame[], reached: number) => Promise<void>,
) => Promise<void>;

export interface NewFile {
  name: string;
  areHashes: boolean;
  /** True if its parts get no receipt, so that a copy that goes on begins it anew. */
  isForgotten?: boolean;
}

/** Sends what the draft lacks of one file. Some parts are on their way while the next is filled. A change may be stored twice. */
export async function sendFile(upload: Upload, file: NewFile, work: FileWork): Promise<Part[]> {
  const before = upload.draft.steps.filter((step) => step.file === file.name);
  const from = before.at(-1)?.reached ?? 0;
  const writer = new PartWriter(upload, file);
  const inTurn = oneAtATime();
  try {
    if (from !== complete)
      await work(from, (frames, reached) => inTurn(() => writer.add(frames, Math.max(from, reached))));
    await writer.send(complete);
  } finally {
    await inTurn(() => writer.settle());
  }
  writer.mustBeFine();
  return [...before.map(({ part }) => part), ...writer.parts];
}

class PartWriter {
  readonly parts: Part[] = [];
  readonly #upload: Upload;
  readonly #file: NewFile;
  #part: NewPart;
  /** Each resolves once its part is stored and noted, after those before it. None rejects. */
  readonly #underWay: Promise<void>[] = [];
  #failure: { error: unknown } | undefined;
  /** After a part that is missing, no other may claim to have got further. */
  #hasGap = false;

  constructor(upload: Upload, file: NewFile) {
    this.#upload = upload;
    this.#file = file;
    this.#part = new NewPart(upload);
  }

  mustBeFine(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async add(frames: readonly PackedFrame[], reached: number): Promise<void> {
    this.mustBeFine();
    try {
      for (const frame of frames) {
        if (!this.#part.hasRoomFor(frame)) await this.send(reached);
        await this.#part.add(frame);
      }
    } catch (error) {
      this.#failure ??= { error };
      throw error;
    }
  }

  async send(reached: number): Promise<void> {
    this.mustBeFine();
    const made = this.#part;
    if (made.isEmpty) return;
    const { store, draft, lockUntil, pace } = this.#upload;
    const { areHashes } = this.#file;
    const { facts, content } = await made.finish(unitOf(areHashes), !areHashes);
    if (this.#underWay.length === uploadsAtOnce) await this.#underWay.shift();
    this.mustBeFine();
    this.#part = new NewPart(this.#upload);
    const name = draft.newName(this.#file.name);
    const put = async (): Promise<Part | undefined> => {
      try {
        const { version } = await store.put(partKey(draft.id, name), content, {
          lockUntil,
          pace,
          sha256: facts.sha256,
        });
        return { name, version, ...facts };
      } catch (error) {
        return this.#fail(error);
      } finally {
        await made.close().catch(() => undefined);
      }
    };
    const before = this.#underWay.at(-1);
    this.#underWay.push(Promise.all([put(), before]).then(([part]) => this.#note(part, reached)));
  }

  /** Waits for the parts that are under way, also after a failure: what is stored need not be sent again. */
  async settle(): Promise<void> {
    await this.#underWay.at(-1);
    await this.#part.close().catch(() => undefined);
  }

  async #note(part: Part | undefined, reached: number): Promise<void> {
    this.#hasGap ||= part === undefined;
    if (part === undefined || this.#hasGap) return;
    this.parts.push(part);
    if (this.#file.isForgotten !== true)
      this.#upload.draft.steps.push({ file: this.#file.name, part, reached });
    await this.#upload.afterPart(part, reached === complete).catch((error: unknown) => this.#fail(error));
  }

  #fail(error: unknown): undefined {
    this.#failure ??= { error };
    return undefined;
  }
}
