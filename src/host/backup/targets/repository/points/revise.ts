import type { SigningKeys } from '../key.ts';
import type { Merging, ReadableRepository } from '../repository.ts';
import { encodeManifest, type Manifest, type PointPlace, readManifest, sign } from './manifest.ts';

/**
 * Changes the manifest of a point, and signs it anew. Rejects unless it can be trusted, so that nothing foreign gets our
 * signature. `change` edits what the file holds, with any fields that only a later release knows.
 */
export async function revise(
  { repository, merging, keys }: { repository: ReadableRepository; merging: Merging; keys: SigningKeys },
  at: PointPlace,
  change: (manifest: Manifest) => void,
): Promise<void> {
  const [before, signatures] = await Promise.all([
    repository.read(at, 'manifest.json'),
    repository.read(at, 'manifest.hmac'),
  ]);
  readManifest(before, signatures.toString(), keys, at);
  const manifest = JSON.parse(before.toString()) as Manifest;
  const unchanged = encodeManifest(manifest);
  change(manifest);
  const after = encodeManifest(manifest);
  // Earlier releases read only one signature, and a revision that was cut off leaves two.
  if (after.equals(unchanged) && !signatures.toString().trim().includes('\n')) return;
  await merging.revise(at, after, { before: sign(before, keys[0]), after: sign(after, keys[0]) });
}
