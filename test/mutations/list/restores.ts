import type { Mutation } from '../mutation.ts';

const folder = 'src/host/backup';
const fromVault = (name: string) => ({ file: 'test/restores/fromVault.system.test.ts', name });
const planted = fromVault(
  'a restore from a vault > does not build on an image that names another file, or that others could open',
);

/** These changes let a restore pass off something else as the disk that was backed up. */
export const restores: Mutation[] = [
  {
    name: 'continued-stale-blocks',
    promise: 'A restore that continues clears what its image has in place of zeros.',
    file: `${folder}/restore/continueImage.ts`,
    from: 'if (isBegun) await clearStale(image, job);',
    to: '',
    caughtBy: fromVault('a restore from a vault > continues in its unfinished raw image, and mends it'),
  },
  {
    name: 'continued-open-file',
    promise: 'A restore does not continue in a file that others could open.',
    file: `${folder}/restore/unfinishedImages.ts`,
    from: '(about.mode & 0o077) === 0',
    to: 'true',
    caughtBy: planted,
  },
  {
    name: 'continued-backing-file',
    promise: 'A restore does not continue in an image that names another file.',
    file: `${folder}/images/soundImage.ts`,
    from: 'head.readBigUInt64BE(8) === 0n',
    to: 'true',
    caughtBy: planted,
  },
  {
    name: 'past-damage-replaces',
    promise: 'A restore past damage replaces no disks of a VM.',
    file: `${folder}/restore/kvm/replace.ts`,
    from: 'source.pastDamage !== undefined &&',
    to: 'false &&',
    caughtBy: fromVault('a restore past damage > replaces no disks of a VM'),
  },
];
