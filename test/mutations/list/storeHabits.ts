import type { Mutation } from '../mutation.ts';

const onMocks = 'src/host/backup/targets/vault/providers.test.ts';
const faults = 'src/vault/s3/s3Faults.test.ts';

/** These changes take the habit of a store for a loss or an intruder, or trust a store that was not tried. */
export const storeHabits: Mutation[] = [
  {
    name: 'store-made-up-id',
    promise: 'A version ID that no listing has is not stored.',
    file: 'src/vault/s3/s3Store.ts',
    from: "this.#hasNoIds ? 'null' : version",
    to: 'version',
    caughtBy: { file: onMocks, name: 'a mock of Garage is set up, takes a copy, and gives it back' },
  },
  {
    name: 'store-lost-answer',
    promise: 'A lost answer does not look like an intruder.',
    file: 'src/vault/s3/s3Client.ts',
    from: 'if (found !== undefined) return found;',
    to: '',
    caughtBy: {
      file: onMocks,
      name: 'on a mock of SSE-KMS, lost answers leave no second versions that would look like an intruder',
    },
  },
  {
    name: 'store-denied-extension',
    promise: 'A key that may not extend locks does not make a vault unlocked.',
    file: 'src/host/backup/targets/vault/stores/probeLock.ts',
    from: 'throw mayNotExtend(cause);',
    to: '',
    caughtBy: { file: onMocks, name: 'on a mock of OVHcloud, a refused extension is a fault of the key' },
  },
  {
    name: 'store-trial-unread',
    promise: 'The set-up restores its small copy.',
    file: 'src/host/backup/targets/vault/trialCopy.ts',
    from: '!(await restore(vault, point.manifest.vm.uuid, signal)).equals(disk)',
    to: 'false',
    caughtBy: {
      file: onMocks,
      name: 'a store that passes the probe of the lock, but loses what is larger, is refused',
    },
  },
  {
    name: 'store-trial-locked-long',
    promise: 'The small copy of the set-up is locked for only a day.',
    file: 'src/host/backup/targets/vault/stores/trialStore.ts',
    from: 'Math.min(wanted, latestLock)',
    to: 'wanted',
    caughtBy: {
      file: onMocks,
      name: 'the trial copy stays among the probes, for a day, and a later probe deletes it',
    },
  },
  {
    name: 'store-half-a-lock',
    promise: 'Half an answer is no lifted lock.',
    file: 'src/vault/s3/s3Store.ts',
    from: "isCut(answer, '(ObjectLock)?Retention')",
    to: 'false',
    caughtBy: { file: faults, name: 'half an answer about a lock is repeated, and is no lifted lock' },
  },
  {
    name: 'store-endless-listing',
    promise: 'A listing without progress ends.',
    file: 'src/vault/s3/listingProgress.ts',
    from: 'this.#empty >= limits.vaultEmptyPages.value',
    to: 'false',
    caughtBy: { file: faults, name: 'empty pages without end are given up' },
  },
];
