import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { MiB } from '../../../../../util/units.ts';
import { touchedForMs } from '../../../../../vault/touched.ts';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { mkdir, readFile, stat } from '../../../../util/files.ts';
import { namesIn } from '../../../../util/filesIfThere.ts';
import { parseJson } from '../../../../util/json.ts';
import type { Seal } from '../format/seal.ts';
import { type Catalog, readCatalog } from './catalog.ts';
import { type Sealed, sealedOf } from './chains.ts';
import { type Vault } from './vault.ts';

// The seals that this host has seen. Each costs a request, and a site has thousands. Only root can write these files.

/** `goneAt`: when it was first missed. */
type KnownSeal = Sealed & { goneAt?: number | undefined };

const ending = '.seals-1.json';
/** A file of format 1 lists every part of every seal, and can exceed this. Its seals are fetched again. */
const mostBytes = 64 * MiB;

/** Format 1 is an array. Its releases take format 2 for an empty file. */
function knownIn(json: unknown): KnownSeal[] {
  if (Array.isArray(json))
    return (json as (Seal & KnownSeal)[]).map((seal) => {
      const { fingerprint, period, object } = seal;
      return sealedOf(seal, { fingerprint, period, object });
    });
  const { format, seals } = (json ?? {}) as { format?: unknown; seals?: KnownSeal[] };
  return format === 2 ? (seals ?? []) : [];
}

export const knownVms = async ({ notes }: Pick<Vault, 'notes'>): Promise<string[]> =>
  (await namesIn(notes)).flatMap((name) => (name.endsWith(ending) ? name.slice(0, -ending.length) : []));

export interface KnownCatalog extends Catalog {
  /** How many points have lately vanished before their date. */
  gone: number;
  /** Set if the store withholds seals that are no junk. */
  withheld: MinimeError | undefined;
}

/** `isFresh`: fetches the known seals too. */
export async function cachedCatalog(
  vault: Pick<Vault, 'store' | 'keys' | 'notes'>,
  uuid: string,
  isFresh = false,
): Promise<KnownCatalog> {
  const path = join(vault.notes, uuid + ending);
  const isFit = await stat(path).then(
    ({ size }) => size <= mostBytes,
    () => false,
  );
  const before = isFit ? await readFile(path, 'utf8').catch(() => '') : '';
  const known = knownIn(parseJson(before));
  const catalog = await readCatalog(
    vault,
    uuid,
    isFresh ? [] : known.filter(({ goneAt }) => goneAt === undefined),
  );
  const [withheld] = [...catalog.refused].flatMap(([key, error]) =>
    catalog.seals.size === 0 || known.some(({ object }) => object.key === key) ? error : [],
  );
  if (withheld !== undefined) return { ...catalog, gone: 0, withheld };
  const missed = known.filter(
    ({ fingerprint, manifest }) => manifest !== undefined && !catalog.seals.has(fingerprint),
  );
  const now = missed.length === 0 ? 0 : await vault.store.now();
  const gone = missed
    .map((seal) => ({ goneAt: now, ...seal }))
    .filter(({ goneAt = now, until }) => goneAt < until && now < goneAt + touchedForMs);
  const text = JSON.stringify({ format: 2, seals: [...catalog.seals.values(), ...gone] });
  if (text !== before)
    await mkdir(vault.notes, { recursive: true, mode: 0o700 })
      .then(() => writeAtomically(path, text))
      .catch(() => undefined);
  return { ...catalog, gone: gone.length, withheld };
}
