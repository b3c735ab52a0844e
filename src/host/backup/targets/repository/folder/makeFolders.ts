import { join, relative, sep } from 'node:path';
import { mkdir } from '../../../../util/files.ts';

/**
 * Creates `folder` and its missing parents below `parent`. Rejects with ENOENT if `parent` does not exist.
 * (Node's recursive mkdir would create `parent` too, and reports ENOENT on a read-only file system.)
 */
export async function makeFolders(parent: string, folder: string): Promise<void> {
  let path = parent;
  for (const name of relative(parent, folder).split(sep)) {
    if (name === '') continue;
    path = join(path, name);
    await mkdir(path, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
    });
  }
}
