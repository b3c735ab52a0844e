import { createHash } from 'node:crypto';
import { oneAtATime } from '../../../../../util/queue.ts';
import { MiB } from '../../../../../util/units.ts';
import { numberedName, partKey } from '../../../../../vault/names.ts';
import { bytesOf, type ObjectStore, type PutOptions } from '../../../../../vault/objectStore.ts';
import { free } from '../../../images/deadBuffers.ts';
import { sha256 } from '../../repository/points/manifest.ts';
import { encrypt, encryptedBytes } from '../format/age.ts';
import { encodeIndex, type Frame, type IndexEntry, indexBytes, mostFrames } from '../format/frames.ts';
import { type Part } from '../format/seal.ts';
import { VaultDraft } from './draft.ts';

/** Where the parts of a new point go. */
export interface Upload extends PutOptions {
  store: ObjectStore;
  draft: VaultDraft;
  buffers: PartBuffers;
  recipients: readonly string[];
  /** Called once a part is stored. May end the copy by rejecting. */
  afterPart: (part: Part, isLastOfFile: boolean) => Promise<void>;
}

/** Adds the packed changes from the block `from` on, in any order. `reached`: those of all blocks before it were added earlier. */
export type FileWork = (
  from: number,
  add: (frames: readonly Frame[], reached: number) => Promise<void>,
) => Promise<void>;

/** A dropped connection costs no more than this. */
const partBytes = 16 * MiB;
/** Half of it needs less memory. But each part costs requests, and room in the seal. */
const smallParts = 4096;
/** The index is put before the frames once they are known. */
const framesAt = indexBytes(mostFrames);

export type PartBuffers = Record<'plain' | 'encrypted' | 'onItsWay', Buffer>;
/** One file after the other uses them. */
export const newPartBuffers = (): PartBuffers => ({
  plain: Buffer.allocUnsafeSlow(partBytes),
  encrypted: Buffer.allocUnsafeSlow(encryptedBytes(partBytes)),
  onItsWay: Buffer.allocUnsafeSlow(encryptedBytes(partBytes)),
});

const complete = Number.MAX_SAFE_INTEGER;

/** Sends what the draft lacks of one file. One part is on its way while the next is filled and encrypted. A change may be stored twice. */
export async function sendFile(upload: Upload, file: string, work: FileWork): Promise<Part[]> {
  const steps = (): VaultDraft['steps'] => upload.draft.steps.filter((step) => step.file === file);
  const from = steps().at(-1)?.reached ?? 0;
  const writer = new PartWriter(upload, file);
  const inTurn = oneAtATime();
  try {
    if (from !== complete)
      await work(from, (frames, reached) => inTurn(() => writer.add(frames, Math.max(from, reached))));
    await writer.send(complete);
  } catch (error) {
    await writer.sending.catch(() => undefined);
    throw error;
  }
  await writer.sending;

  return steps().map(({ part }) => part);
}

class PartWriter {
  sending: Promise<void> = Promise.resolve();
  readonly #upload: Upload;
  readonly #file: string;

  #frames: IndexEntry[] = [];
  #end = framesAt;
  /** After a change that is missing, no part may claim to have got further. */
  #failure: { error: unknown } | undefined;

  constructor(upload: Upload, file: string) {
    this.#upload = upload;
    this.#file = file;
  }

  async add(frames: readonly Frame[], reached: number): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.error;
    try {
      for (const { start, end, bytes: packed } of frames) {
        const most = this.#upload.draft.steps.length < smallParts ? partBytes / 2 : partBytes;
        if (this.#end + packed.length > most || this.#frames.length === mostFrames) await this.send(reached);
        this.#end += packed.copy(this.#upload.buffers.plain, this.#end);
        this.#frames.push({ start, end, length: packed.length });
        free(packed);
      }
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
  }

  async send(reached: number): Promise<void> {
    if (this.#frames.length === 0) return;
    const { store, draft, recipients, buffers, afterPart, ...options } = this.#upload;
    const index = encodeIndex(this.#frames);
    index.copy(buffers.plain, framesAt - index.length);
    const content = await encrypt(
      buffers.plain.subarray(framesAt - index.length, this.#end),
      recipients,
      buffers.encrypted,
    );
    const sum = content.reduce((hash, chunk) => hash.update(chunk), createHash('sha256')).digest('hex');
    await this.sending;
    [buffers.encrypted, buffers.onItsWay] = [buffers.onItsWay, buffers.encrypted];
    const facts = {
      name: `${this.#file}.${numberedName(draft.steps.length)}`,
      bytes: bytesOf(content),
      sha256: sum,
      head: sha256(content[0]),
      start: Math.min(...this.#frames.map(({ start }) => start)),
      end: Math.max(...this.#frames.map(({ end }) => end)),
    };
    this.#frames = [];
    this.#end = framesAt;
    this.sending = store
      .put(partKey(draft.id, facts.name), content, { ...options, sha256: facts.sha256 })
      .then(({ version }) => {
        const part = { ...facts, version };
        draft.steps.push({ file: this.#file, part, reached });

        return afterPart(part, reached === complete);
      });
    // The next part, or the end, reports it.
    this.sending.catch(() => undefined);
  }
}
