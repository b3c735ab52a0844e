import { lstatSync } from 'node:fs';
import { forThisSystem } from '../../files/localFiles.ts';
import type { RoutedFiles } from '../../host/util/files.ts';
import { nofollowFiles } from '../../host/util/unfollowing.ts';

const stat = forThisSystem<RoutedFiles['stat']>(async (path) => lstatSync(path));

/**
 * These are the real files, but whether a path exists is answered at once. Hosts ask that every few seconds, and
 * virtual time would have to wait for Node's threads each time.
 */
export const polledFiles: RoutedFiles = {
  ...nofollowFiles,
  stat,
  readdir: async (path) => {
    // This rejects if the folder is missing.
    await stat(path);
    return await nofollowFiles.readdir(path);
  },
  watchFolder: (folder) => {
    throw new Error(`${folder} cannot be watched`);
  },
};
