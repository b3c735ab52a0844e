import type { Mutation } from '../mutation.ts';

/** These changes call a vault or a point locked although it is not. */
export const locks: Mutation[] = [
  {
    name: 'locked-until-date',
    promise: 'The check of a vault reports locks that end too early.',
    file: 'src/host/backup/targets/vault/checkVault.ts',
    from: 'until < (dates.get(seal) ?? 0)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/vault/assurances.test.ts',
      name: 'the check of a vault goes by the locks of the store, not by what the seals claim',
    },
  },
  {
    name: 'locked-by-store',
    promise: 'The check of a vault calls a point locked only if the store does.',
    file: 'src/host/backup/targets/vault/checkVault.ts',
    from: '(locks.get(last) ?? 0) > 0',
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/targets/vault/assurances.test.ts',
      name: 'the check of a vault goes by the locks of the store, not by what the seals claim',
    },
  },
  {
    name: 'locked-despite-flaw',
    promise: 'A vault is called locked only if its probe has passed.',
    file: 'src/host/backup/targets/vault/planVault.ts',
    from: "flaw === undefined ? 'locked'",
    to: "true ? 'locked'",
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'nothing good is lost > to a clock that jumps, in a store without locks',
    },
  },
  {
    name: 'locked-but-deleted',
    promise: 'The probe notices a store that deletes locked objects.',
    file: 'src/host/backup/targets/vault/stores/probeLock.ts',
    from: "if (!(await isIntact())) return 'it has deleted",
    to: "if (false) return 'it has deleted",
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'the probe finds a store that only pretends: deleted',
    },
  },
  {
    name: 'locked-but-shortened',
    promise: 'The probe notices a store that shortens locks.',
    file: 'src/host/backup/targets/vault/stores/probeLock.ts',
    from: '(await store.lockedUntil(object)) < lockUntil',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'the probe finds a store that only pretends: date of a lock',
    },
  },
  {
    name: 'locked-but-overwritten',
    promise: 'The probe notices a store that overwrites locked objects.',
    file: 'src/host/backup/targets/vault/stores/probeLock.ts',
    from: "if (!(await isIntact())) return 'it has let",
    to: "if (false) return 'it has let",
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'the probe finds a store that only pretends: overwritten',
    },
  },
  {
    name: 'locked-seal',
    promise: 'The seal of a point is locked.',
    file: 'src/host/backup/targets/vault/send/sealing.ts',
    from: 'lockFor(vault, until)',
    to: 'undefined',
    caughtBy: {
      file: 'src/host/backup/targets/vault/assurances.test.ts',
      name: 'the check of a vault goes by the locks of the store, not by what the seals claim',
    },
  },
  {
    name: 'locked-chain',
    promise: 'All that a point builds on is locked as long as the point.',
    file: 'src/host/backup/targets/vault/send/sealing.ts',
    from: 'await this.#extend(layers, until)',
    to: 'undefined',
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'an intruder > with old keys cannot make new parts seem locked',
    },
  },
  {
    name: 'locked-survives-site',
    promise: 'Only a locked copy counts as safe from an intruder.',
    file: 'src/health/coverage/backupsOf.ts',
    from: 'last?.seal?.isLocked',
    to: 'last?.seal',
    caughtBy: { file: 'src/ui/features/vms/losses/losses.test.tsx', name: 'backups that are not locked' },
  },
  {
    name: 'locked-watcher',
    promise: 'The watcher reports a lock that is about to end.',
    file: 'src/vault/watch.ts',
    from: 'ending.length > 0',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'a watcher without keys sees copies stop, locks end, and objects being touched',
    },
  },
];
