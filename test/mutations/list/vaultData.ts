import type { Mutation } from '../mutation.ts';

/** These changes say of a copy in a vault what nobody has looked at, or lose its data. */
export const vaultData: Mutation[] = [
  {
    name: 'vault-watch-data',
    promise: 'The watcher reports a latest copy that lacks an object.',
    file: 'src/vault/watch.ts',
    from: 'broken.length > 0',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/vault/watch.test.ts',
      name: 'the watcher of a vault > misses each single object that the latest point needs, and one that is cut',
    },
  },
  {
    name: 'vault-watch-data-locks',
    promise: 'The watcher reads the locks of data, not only that of the seal.',
    file: 'src/vault/watch.ts',
    from: '[[seal], ...samples]',
    to: '[[seal]]',
    caughtBy: {
      file: 'src/host/backup/targets/vault/watch.test.ts',
      name: 'the watcher of a vault > goes by the locks of the data too',
    },
  },
  {
    name: 'vault-check-data-locks',
    promise: 'The check reads the locks of data, not only that of the seal.',
    file: 'src/host/backup/targets/vault/checkVault.ts',
    from: 'inventory.samples.get(seal) ?? []',
    to: '[]',
    caughtBy: {
      file: 'src/host/backup/targets/vault/realSize.test.ts',
      name: 'a day of a job > finds parts whose lock is shorter than that of their seal',
    },
  },
  {
    name: 'vault-check-marks',
    promise: 'The check tells the next copy what is lost.',
    file: 'src/host/backup/targets/vault/checkVault.ts',
    from: 'inventory.unmarked',
    to: '[]',
    caughtBy: {
      file: 'src/host/backup/targets/vault/realSize.test.ts',
      name: 'a day of a job > mends the loss of a part like /whole\\.\\d/, without a full copy',
    },
  },
  {
    name: 'vault-unreadable-list',
    promise: 'A vault keeps the parts of a list that it cannot read today.',
    file: 'src/host/backup/targets/vault/catalog/inventory.ts',
    from: 'stock.isPartlyUnknown ? [...stock.broken] : []',
    to: '[]',
    caughtBy: {
      file: 'src/host/backup/targets/vault/realSize.test.ts',
      name: 'a day of a job > deletes no part of a list that cannot be read today',
    },
  },
  {
    name: 'vault-again-zeros',
    promise: 'Zeros that hide older data are sent again before their part is dropped.',
    file: 'src/host/backup/targets/vault/send/sendAgain.ts',
    from: 'await send(union(zeros));',
    to: '',
    caughtBy: {
      file: 'src/host/backup/targets/vault/send/sendAgain.test.ts',
      name: 'zeros that hide older data are sent again with the part that had them',
    },
  },
  {
    name: 'vault-again-border',
    promise: 'What an old part holds at the end of a GiB is sent again before the part is dropped.',
    file: 'src/host/backup/targets/vault/send/sendAgain.ts',
    from: 'const selected = new Set<number>();',
    to: 'const selected = new Set<number>(); this.#byBlock.clear();',
    caughtBy: {
      file: 'src/host/backup/targets/vault/send/sendAgain.test.ts',
      name: 'what an old part still holds at the end of a GiB is sent again before the next GiB is looked at',
    },
  },
  {
    name: 'vault-again-budget',
    promise: 'A part is dropped only once all that it holds was sent again.',
    file: 'src/host/backup/targets/vault/send/sendAgain.ts',
    from: 'this.#reached = offset;',
    to: '',
    caughtBy: {
      file: 'src/host/backup/targets/vault/send/sendAgain.test.ts',
      name: 'with changes of pieces all over the disk, no night sends much more, and a point needs little more than its disk',
    },
  },
  {
    name: 'vault-inherited-locks',
    promise: 'A new point extends the locks of the older parts that it needs.',
    file: 'src/host/backup/targets/vault/send/sealing.ts',
    from: 'await this.#extend(inherited, until)',
    to: 'undefined',
    caughtBy: {
      file: 'src/host/backup/targets/vault/realSize.test.ts',
      name: 'a day of a job > extends the locks of all that a new point needs, and of nothing else',
    },
  },
  {
    name: 'vault-lifecycle-rule',
    promise: 'Objects that a lifecycle rule has hidden are not reported as the work of an intruder.',
    file: 'src/vault/touched.ts',
    from: '!change.isMarker',
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/targets/vault/watch.test.ts',
      name: 'the watcher of a vault > speaks of an intruder only once an object is overwritten, since a lifecycle rule hides them too',
    },
  },
];
