import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { touchedForMs } from '../../../../../vault/watch.ts';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { mkdir, readFile } from '../../../../util/files.ts';
import { namesIn } from '../../../../util/filesIfThere.ts';
import { parseJson } from '../../../../util/json.ts';
import { type Catalog, readCatalog } from './catalog.ts';
import { type Sealed } from './chains.ts';
import { type Vault } from './vault.ts';

// The seals that this host has seen. Each costs a request, and a site has thousands. Only root can write these files.

/** `goneAt`: when it was first missed. */
type KnownSeal = Sealed & { goneAt?: number | undefined };

const ending = '.seals-1.json';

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
  const before = await readFile(path, 'utf8').catch(() => '[]');
  const parsed = parseJson(before);
  const known = Array.isArray(parsed) ? (parsed as KnownSeal[]) : [];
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
  const text = JSON.stringify([...catalog.seals.values(), ...gone]);
  if (text !== before)
    await mkdir(vault.notes, { recursive: true, mode: 0o700 })
      .then(() => writeAtomically(path, text))
      .catch(() => undefined);
  return { ...catalog, gone: gone.length, withheld };
}
