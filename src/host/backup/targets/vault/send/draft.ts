import pMap from 'p-map';
import { z } from 'zod';
import { draftsFolder, numberedName, parseKey, partKey } from '../../../../../vault/names.ts';
import { type Listed } from '../../../../../vault/objectStore.ts';
import { sha256Schema } from '../../repository/points/manifest.ts';
import { isDamage } from '../../repository/trouble.ts';
import { compareParts } from '../catalog/catalog.ts';
import { allListed } from '../catalog/upkeep.ts';
import { type Vault } from '../catalog/vault.ts';
import { partSchema } from '../format/seal.ts';
import { decodeSigned, encodeSigned, fetchSigned, periodOf } from '../format/signed.ts';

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
type Step = Receipt['steps'][number];

/** A copy that has begun. Its receipts are in the vault, so any host can continue it. */
export class VaultDraft {
  readonly id: string;
  readonly of: Pick<Receipt, 'content' | 'base'>;
  readonly steps: Step[];
  readonly isContinued: boolean;
  readonly #vault: Vault;
  #previous: string | null;
  #saved: number;

  constructor(
    vault: Vault,
    id: string,
    { content, base }: VaultDraft['of'],
    receipts: readonly Receipt[] = [],
  ) {
    this.id = id;
    this.of = { content, base };
    this.steps = receipts.flatMap(({ steps }) => steps);
    this.isContinued = receipts.length > 0;
    this.#vault = vault;
    this.#previous = receipts.at(-1)?.key ?? null;
    this.#saved = this.steps.length;
  }

  /** Receipts are not locked: whoever deletes one costs only upload. */
  async save(): Promise<void> {
    const key = `${draftsFolder}${this.id}/${numberedName(this.steps.length)}`;
    const receipt: Receipt = {
      key,
      previous: this.#previous,
      ...this.of,
      steps: this.steps.slice(this.#saved),
    };
    await this.#vault.store.put(key, [await encodeSigned(key, receipt, this.#vault.keys)]);
    this.#previous = key;
    this.#saved += receipt.steps.length;
  }

  async discardWithParts(): Promise<void> {
    await this.discard();
    for (const { part } of this.steps)
      await this.#vault.store.remove({ key: partKey(this.id, part.name), version: part.version });
  }

  async discard(): Promise<void> {
    const { store } = this.#vault;
    if (this.#previous !== null)
      await pMap(await allListed(store, `${draftsFolder}${this.id}/`), (object) => store.remove(object), {
        concurrency: 8,
      });
  }
}

/** The drafts of a VM that have all their receipts and parts, and the present keys. */
export async function findDrafts(vault: Vault, uuid: string): Promise<VaultDraft[]> {
  const { store, keys } = vault;
  const receipts = new Map<string | null, Receipt>();
  const read = async (object: Listed): Promise<void> => {
    if (object.isMarker || periodOf(object.key) !== keys.period) return;
    try {
      const receipt = await decodeSigned(object.key, await fetchSigned(store, object), keys, receiptSchema);
      if (receipt.key === object.key) receipts.set(receipt.key, receipt);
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
    if ((await compareParts(store, uuid, parts)).missing.size === 0) drafts.push(draft);
  }
  return drafts;
}
