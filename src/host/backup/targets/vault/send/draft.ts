import pMap from 'p-map';
import { z } from 'zod';
import { draftsFolder, numberedName, numberIn, parseKey, partKey } from '../../../../../vault/names.ts';
import { type Listed } from '../../../../../vault/objectStore.ts';
import { sha256Schema } from '../../repository/points/manifest.ts';
import { isDamage } from '../../repository/trouble.ts';
import { compareOwn } from '../catalog/inventory.ts';
import { allListed } from '../catalog/upkeep.ts';
import { type Vault } from '../catalog/vault.ts';
import { listedParts, partSchema } from '../format/seal.ts';
import { decodeSigned, encodeSigned, periodOf, withSigned } from '../format/signed.ts';

/** Tells which parts of an unsealed point are stored. It counts only with all receipts before it. */
const receiptSchema = z.object({
  key: z.string(),
  previous: z.string().nullable(),
  /** See `contentOf`. */
  content: sha256Schema,
  /** The point that it is compared with. */
  base: sha256Schema.nullable(),
  /** `reached`: the changes of all earlier blocks are in the parts so far. */
  steps: z.array(z.object({ file: z.string(), part: partSchema, reached: z.number().nonnegative() })),
});
type Receipt = z.infer<typeof receiptSchema>;
type StoredReceipt = Receipt & { version: string };
type Step = Receipt['steps'][number];

/** A copy that has begun. Its receipts are in the vault, so any host can continue it. */
export class VaultDraft {
  readonly id: string;
  readonly of: Pick<Receipt, 'content' | 'base'>;
  readonly steps: Step[];
  readonly isContinued: boolean;
  readonly #vault: Vault;
  /** The receipts that count, each with the number of steps before it. */
  readonly #receipts: { key: string; from: number; version: string }[] = [];
  #saved = 0;
  #number: number;

  constructor(
    vault: Vault,
    id: string,
    { content, base }: VaultDraft['of'],
    receipts: readonly StoredReceipt[] = [],
  ) {
    this.id = id;
    this.of = { content, base };
    this.steps = receipts.flatMap(({ steps }) => steps);
    this.isContinued = receipts.length > 0;
    this.#vault = vault;
    for (const { key, version, steps } of receipts) {
      this.#receipts.push({ key, version, from: this.#saved });
      this.#saved += steps.length;
    }
    this.#number = this.steps.reduce((next, { part }) => Math.max(next, (numberIn(part.name) ?? 0) + 1), 0);
  }

  skipTo(number: number): void {
    this.#number = Math.max(this.#number, number);
  }

  /** Returns the name of the next object of this point. */
  newName(file: string): string {
    return `${file}.${numberedName(this.#number++)}`;
  }

  /**
   * Receipts are not locked: whoever deletes one costs only upload. A new one takes the place of those before it that are no
   * longer than it, so a copy of weeks has only dozens to read when it goes on.
   */
  async save(): Promise<void> {
    const { store, keys } = this.#vault;
    const end = this.steps.length;
    let [from, kept] = [this.#saved, this.#receipts.length];
    for (let last = this.#receipts[kept - 1]; last !== undefined; last = this.#receipts[kept - 1]) {
      if (from - last.from > end - from || end - last.from > listedParts) break;
      [from, kept] = [last.from, kept - 1];
    }
    const key = `${draftsFolder}${this.id}/${numberedName(end)}`;
    const previous = this.#receipts[kept - 1]?.key ?? null;
    const receipt: Receipt = { key, previous, ...this.of, steps: this.steps.slice(from, end) };
    const { version } = await store.put(key, [await encodeSigned(key, receipt, keys)]);
    this.#saved = end;
    for (const replaced of this.#receipts.splice(kept, Number.POSITIVE_INFINITY, { key, from, version }))
      await store.remove(replaced);
  }

  async discardWithParts(): Promise<void> {
    await this.discard();
    for (const { part } of this.steps)
      await this.#vault.store.remove({ key: partKey(this.id, part.name), version: part.version });
  }

  async discard(): Promise<void> {
    const { store } = this.#vault;
    if (this.#receipts.length > 0)
      await pMap(await allListed(store, `${draftsFolder}${this.id}/`), (object) => store.remove(object), {
        concurrency: 8,
      });
  }
}

/** The drafts of a VM that have all their receipts and parts, and the present keys. */
export async function findDrafts(vault: Vault, uuid: string): Promise<VaultDraft[]> {
  const { store, keys } = vault;
  const receipts = new Map<string | null, StoredReceipt>();
  const read = async (object: Listed): Promise<void> => {
    if (object.isMarker || periodOf(object.key) !== keys.period) return;
    try {
      const receipt = await withSigned(store, object, (stored) =>
        decodeSigned(object.key, stored, keys, receiptSchema),
      );
      if (receipt.key === object.key) receipts.set(receipt.key, { ...receipt, version: object.version });
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
  };
  await pMap(store.list(`${draftsFolder}${uuid}/`), read, { concurrency: 8 });
  const sorted = [...receipts.values()].sort((one, other) => (one.key < other.key ? -1 : 1));
  const drafts: VaultDraft[] = [];
  for (const [id, last] of new Map(sorted.map((receipt) => [parseKey(receipt.key)?.id ?? '', receipt]))) {
    const chain = new Set([last]);
    for (const { previous } of chain) chain.add(receipts.get(previous) ?? last);
    if ([...chain].at(-1)?.previous !== null) continue;
    const draft = new VaultDraft(vault, id, last, [...chain].reverse());
    const parts = draft.steps.map(({ part }) => ({ ...part, key: partKey(id, part.name) }));
    const { missing, next } = await compareOwn(store, id, parts);
    // A part without a receipt keeps its number, so that a watcher does not take it for one that is needed.
    draft.skipTo(next);
    if (missing.length === 0) drafts.push(draft);
  }
  return drafts;
}
