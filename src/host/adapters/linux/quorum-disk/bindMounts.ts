import { mkdir } from 'node:fs/promises';
import { type FolderMounts, type QuorumDisks } from '../../../ports/quorumDisks.ts';
import { type Runner } from '../../../ports/runner.ts';

/** `disks`: tells what is mounted. */
export const bindMounts = (runner: Runner, disks: QuorumDisks): FolderMounts => ({
  folderOf: (home) => disks.folderOf(home),
  mounted: () => disks.mounted(),
  usage: (home) => disks.usage(home),
  attach: async (home, folder) => {
    await mkdir(disks.folderOf(home), { recursive: true, mode: 0o700 });
    await runner.must([
      'mount',
      '--bind',
      '-o',
      'nosymfollow,nodev,nosuid,noexec',
      folder,
      disks.folderOf(home),
    ]);
  },
  // What a process still writes there reaches no other host.
  detach: async (home) => {
    if ((await runner.run(['mountpoint', '--quiet', disks.folderOf(home)])).code === 0)
      await runner.must(['umount', '--lazy', disks.folderOf(home)]);
  },
});
