import type { Mutation } from '../mutation.ts';

/** These changes remove the guards before a restore point is deleted. */
export const pointDeletions: Mutation[] = [
  {
    name: 'prune-latest',
    promise: 'Retention keeps the latest point.',
    file: 'src/host/backup/targets/repository/retention.ts',
    from: 'names.slice(0, 1)',
    to: '[]',
    caughtBy: {
      file: 'src/host/backup/targets/repository/retention.test.ts',
      name: 'retention > keeps the latest point, those an admin keeps, and all that these build on; deletes the latest first',
    },
  },
  {
    name: 'prune-kept',
    promise: 'Retention keeps the points that an admin keeps.',
    file: 'src/host/backup/targets/repository/retention.ts',
    from: 'latestFirst.filter(({ kept }) => kept)',
    to: '[]',
    caughtBy: {
      file: 'src/host/backup/targets/repository/retention.test.ts',
      name: 'retention > keeps the latest point, those an admin keeps, and all that these build on; deletes the latest first',
    },
  },
  {
    name: 'prune-for-damaged',
    promise: 'Damaged points do not displace good ones.',
    file: 'src/host/backup/targets/repository/retention.ts',
    from: 'damaged !== true',
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/targets/repository/retention.test.ts',
      name: 'retention > deletes no good point in favour of damaged ones',
    },
  },
  {
    name: 'prune-parent',
    promise: 'Retention keeps the points that others build on.',
    file: 'src/host/backup/targets/repository/retention.ts',
    from: 'image.parent !== null',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/repository/retention.test.ts',
      name: 'retention > keeps the latest point, those an admin keeps, and all that these build on; deletes the latest first',
    },
  },
  {
    name: 'prune-used',
    promise: 'Retention keeps a point from which a VM runs.',
    file: 'src/host/backup/targets/repository/prune.ts',
    from: 'used.has(folder)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/restore/restore.system.test.ts',
      name: 'a restore > starts a VM directly from its restore point, which stays until the disks are copied',
    },
  },
  {
    name: 'prune-below-damaged',
    promise: 'Retention keeps what an unreadable point may build on.',
    file: 'src/host/backup/targets/repository/prune.ts',
    from: 'below.has(manifest.name)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/repository/prune.system.test.ts',
      name: 'restore points that build on each other > stay below one that cannot be read, although a later full point could be restored',
    },
  },
  {
    name: 'prune-foreign',
    promise: 'A job deletes no point that it has not made.',
    file: 'src/host/backup/targets/repository/prune.ts',
    from: 'isSpared(point)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/run/backUp.system.test.ts',
      name: 'a job deletes points that it did not make only on the word of an admin, and records its retention',
    },
  },
  {
    name: 'prune-during-restore',
    promise: 'Retention stops at a point that a restore has begun to read.',
    file: 'src/host/backup/targets/repository/prune.ts',
    from: '!kept && now >= neededUntil',
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/targets/repository/prune.system.test.ts',
      name: 'a restore point stays if a restore begins while others are deleted',
    },
  },
  {
    name: 'delete-parent',
    promise: 'A point that another builds on is deleted only by a merge.',
    file: 'src/host/backup/targets/repository/prune.ts',
    from: 'heirs.length === 0',
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/targets/repository/prune.system.test.ts',
      name: 'restore points that build on each other > stay while one between them cannot be read',
    },
  },
  {
    name: 'delete-used',
    promise: 'An admin cannot delete a point from which a VM runs.',
    file: 'src/host/backup/targets/repository/prune.ts',
    from: 'use !== undefined',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/restore/restore.system.test.ts',
      name: 'a restore > starts a VM directly from its restore point, which stays until the disks are copied',
    },
  },
  {
    name: 'end-use-unsearched',
    promise: 'A point stays in use while a removed host may run a VM from it.',
    file: 'src/host/backup/targets/repository/prune.ts',
    from: '&& wasSearched &&',
    to: '&& true &&',
    caughtBy: {
      file: 'src/host/backup/targets/repository/folder/uses.test.ts',
      name: 'only restore points of a deleted VM that no other host can have are free again',
    },
  },
  {
    name: 'prune-by-old-settings',
    promise: 'A long backup deletes nothing if the settings have changed meanwhile.',
    file: 'src/host/backup/worker/thenPrune.ts',
    from: 'await mayHaveChanged(host, since)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/run/copyPoint.system.test.ts',
      name: 'a copy of a restore point > deletes no earlier one if the retention was changed while it was made',
    },
  },
  {
    name: 'vault-unreadable-seal',
    promise: 'A vault deletes nothing while a seal cannot be read.',
    file: 'src/host/backup/targets/vault/catalog/upkeep.ts',
    from: 'if (isUnsure) throw unsure(vault);\n  const now',
    to: 'const now',
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'nothing good is lost > to one failed read of a seal',
    },
  },
  {
    name: 'vault-needed-parts',
    promise: 'A vault keeps the parts of every seal that stays.',
    file: 'src/host/backup/targets/vault/catalog/inventory.ts',
    from: 'if (stock.tick(object)) continue;',
    to: 'stock.tick(object);',
    caughtBy: {
      file: 'src/host/backup/targets/vault/assurances.test.ts',
      name: 'the newest point can still be restored long after its date',
    },
  },
  {
    name: 'vault-newest',
    promise: 'A vault keeps the newest point beyond its date.',
    file: 'src/host/backup/targets/vault/catalog/chains.ts',
    from: 'newest.flatMap((seal) => chainOf(seals, seal))',
    to: '[]',
    caughtBy: {
      file: 'src/host/backup/targets/vault/assurances.test.ts',
      name: 'the newest point can still be restored long after its date',
    },
  },
  {
    name: 'vault-after-recovery',
    promise: 'A vault keeps old points after a recovery.',
    file: 'src/host/backup/targets/vault/catalog/chains.ts',
    from: 'now < recoveredAt + recoveryMs',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'nothing good is lost > to the upkeep just after a recovery',
    },
  },
  {
    name: 'vault-clock-jump',
    promise: 'A clock that jumps does not empty a vault without locks.',
    file: 'src/host/backup/targets/vault/catalog/chains.ts',
    from: "mode === 'locked' || isFull",
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'nothing good is lost > to a clock that jumps, in a store without locks',
    },
  },
  {
    name: 'prune-old-chain',
    promise: 'Retention deletes a chain that no kept point needs.',
    file: 'src/host/backup/targets/repository/retention.ts',
    from: '!wanted.has(manifest.name)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/repository/oldChain.test.ts',
      name: 'a chain expires whole once a new one has begun',
    },
  },
  {
    name: 'delete-unconfirmed',
    promise: 'A restore point is deleted only after a confirmation.',
    file: 'src/host/api/cli/backup/repositoryCommands.ts',
    from: 'if (flags.yes === true) {',
    to: 'if (true) {',
    caughtBy: {
      file: 'src/host/api/cli/backup/repositoryCommands.system.test.ts',
      name: 'on a host without a console > an admin sees how full a repository is, and deletes a restore point',
    },
  },
  {
    name: 'point-kept-until-saved',
    promise: 'A restore point stays while the definition that a failover would use still names it.',
    file: 'src/host/backup/restore/kvm/finishRestore.ts',
    from: 'cause !== undefined',
    to: 'false',
    caughtBy: {
      sequence:
        'plain; 20s shut-down web n3; 12s kill n3; 70s restore web n2 shared at-once newest; done split n2; 1s restore web n1 shared when-complete newest; done restore web n1 local when-complete newest; 4e boot n3; 2e delete-point web newest',
      rule: 'down-although-it-could-run',
    },
  },
];
