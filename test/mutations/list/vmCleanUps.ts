import type { Mutation } from '../mutation.ts';

/** These changes let the clean-up after a start or a move remove a copy that must stay. */
export const vmCleanUps: Mutation[] = [
  {
    name: 'forget-other-copy',
    promise: 'A host does not forget its copy of a VM because another host runs a different one.',
    file: 'src/host/failover/stale-definitions/forgetVm.ts',
    from: '!(await isRedundantHere(host, there, holder))',
    to: 'false',
    caughtBy: {
      file: 'src/host/failover/stale-definitions/undefineGuards.test.ts',
      name: 'a host forgets a VM only if its holder runs the same copy',
    },
  },
  {
    name: 'migration-other-copy',
    promise: 'The handover after a migration keeps a copy that the new host does not have.',
    file: 'src/host/actions/migration/handover.ts',
    from: 'await isRedundantHere(host, vm, vm.to)',
    to: 'true',
    caughtBy: {
      file: 'src/host/failover/stale-definitions/undefineGuards.test.ts',
      name: 'the handover after a migration removes a definition only if the new host has the same copy',
    },
  },
  {
    name: 'undo-running-replica',
    promise: 'A replica that an admin has started by hand is not forced off and undefined.',
    file: 'src/host/backup/replication/placing.ts',
    from: "vm.state === 'running'",
    to: 'false',
    caughtBy: {
      file: 'src/host/failover/stale-definitions/undefineGuards.test.ts',
      name: 'a replica that has not become the VM is not undefined while an admin lets it run',
    },
  },
  {
    name: 'departure-while-running',
    promise: 'The disks of a copy that runs do not become a replica.',
    file: 'src/host/backup/replication/departure.ts',
    from: '!hasLeft || areInUse',
    to: '!hasLeft',
    caughtBy: {
      file: 'src/host/failover/stale-definitions/undefineGuards.test.ts',
      name: 'the disks that a VM has moved away from become its replica only if it is off there',
    },
  },
];
