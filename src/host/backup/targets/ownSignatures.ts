import { join } from 'node:path';
import { toErrorInfo } from '../../../contract/errors.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, readFile } from '../../util/files.ts';
import { namesIn } from '../../util/filesIfThere.ts';
import type { PointPlace } from './repository/points/manifest.ts';
import type { Repository } from './repository/repository.ts';
import { isUnwritable } from './repository/trouble.ts';

const signature = 'manifest.hmac';

/**
 * Lets an admin trust the points of a repository that is full or read-only: their new signatures stay on this host, below
 * `state`.
 */
export async function withOwnSignatures(repository: Repository, state: string): Promise<Repository> {
  const folder = join(state, 'signatures', encodeURIComponent(repository.id));
  const kept = new Set(await namesIn(folder));
  const nameOf = ({ uuid, name }: PointPlace): string => encodeURIComponent(`${uuid}_${name}`);
  return {
    ...repository,
    read: async (at, file) => {
      if (file !== signature || !kept.has(nameOf(at))) return await repository.read(at, file);
      // A merge may have signed the point anew since.
      const there = await repository.read(at, file).catch(() => Buffer.alloc(0));
      return Buffer.concat([await readFile(join(folder, nameOf(at))), Buffer.from('\n'), there]);
    },
    note: async (at, file, bytes) => {
      if (file !== signature || bytes === null) return await repository.note(at, file, bytes);
      try {
        if (!kept.has(nameOf(at))) return await repository.note(at, file, bytes);
      } catch (error) {
        if (!isUnwritable(error) && toErrorInfo(error).kind !== 'storage') throw error;
      }
      await mkdir(folder, { recursive: true, mode: 0o700 });
      await writeAtomically(join(folder, nameOf(at)), bytes);
      kept.add(nameOf(at));
    },
  };
}
