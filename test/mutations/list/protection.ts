import type { Mutation } from '../mutation.ts';

/** These changes call a VM protected or backed up although it is not. */
export const protection: Mutation[] = [
  {
    name: 'protected-despite-tie',
    promise: 'A VM that is tied to its host is not called protected.',
    file: 'src/host/protection/portability/findings.ts',
    from: "severity === 'error'",
    to: 'false',
    caughtBy: {
      file: 'src/host/protection/portability/findings.test.ts',
      name: 'a VM is unprotected if > a disk is local',
    },
  },
  {
    name: 'protected-despite-doubt',
    promise: 'A VM whose failover is in doubt is not called protected.',
    file: 'src/host/protection/portability/findings.ts',
    from: 'isDoubt({ id })',
    to: 'false',
    caughtBy: {
      file: 'src/host/protection/portability/replicated.test.ts',
      name: 'a VM with a local disk is protected only while its replica would be within its limit after a fencing',
    },
  },
  {
    name: 'protected-local-disk',
    promise: 'A VM with a local disk is not called protected.',
    file: 'src/host/protection/portability/findings.ts',
    from: "shared === 'yes'",
    to: 'true',
    caughtBy: {
      file: 'src/host/protection/portability/findings.test.ts',
      name: 'a VM is unprotected if > a disk is local',
    },
  },
  {
    name: 'protected-old-replica',
    promise: 'A VM whose replica is too old is not called protected.',
    file: 'src/host/replicas/status.ts',
    from: 'lossS + fencingS <= mostLossS',
    to: 'true',
    caughtBy: {
      file: 'src/host/protection/portability/replicated.test.ts',
      name: 'a VM with a local disk is protected only while its replica would be within its limit after a fencing',
    },
  },
  {
    name: 'protected-despite-obstacle',
    promise: 'A VM without a good saved definition or trial is not called protected.',
    file: 'src/health/site/vms.ts',
    from: 'protection.protected && obstacle === null',
    to: 'protection.protected && true',
    caughtBy: {
      file: 'test/health/site.test.ts',
      name: 'counts a VM as unprotected while the host of its replica is in maintenance',
    },
  },
  {
    name: 'protected-untried',
    promise: 'Monitoring does not call a VM protected before its first trial.',
    file: 'src/health/inventory/kvmVm.ts',
    from: '!isUntried(row)',
    to: 'true',
    caughtBy: {
      file: 'test/health/site.test.ts',
      name: 'counts no VM as protected that the other hosts never get to try, and warns of it',
    },
  },
  {
    name: 'protected-unproved-locks',
    promise: 'A VM on ESXi is protected only on datastores whose locks are proved.',
    file: 'src/planner/vmware/places.ts',
    from: '!provesLocks(host.probe, one)',
    to: 'false',
    caughtBy: {
      file: 'src/ui/features/vmware/failover.test.tsx',
      name: 'warns of a vCenter, and of a datastore whose locks are not proved, before it protects',
    },
  },
  {
    name: 'protected-on-page',
    promise: 'The page does not call an unprotected KVM VM protected.',
    file: 'src/health/restart/kvmRestart.ts',
    from: 'if (!row.protected) return isTried',
    to: 'if (false) return isTried',
    caughtBy: {
      file: 'src/ui/features/vms/rows/protection.test.ts',
      name: 'a VM that is tied to its host is shown as unprotected',
    },
  },
  {
    name: 'protected-during-stop',
    promise: 'The page does not call a VM protected while a stop of its ESXi host is planned.',
    file: 'src/health/restart/vmwareRestart.ts',
    from: 'if (host.known.stopped !== undefined)',
    to: 'if (false)',
    caughtBy: {
      file: 'src/ui/features/vms/assurances.test.tsx',
      name: 'the page of a VM says that it is not restarted during a planned stop of its ESXi host',
    },
  },
  {
    name: 'backed-up-late',
    promise: 'A VM whose backup is late does not count as backed up.',
    file: 'src/health/site/backups.ts',
    from: '&& !late &&',
    to: '&& true &&',
    caughtBy: {
      file: 'src/host/agent/allIsWell.test.ts',
      name: 'a VM counts as backed up only if its point is neither late nor damaged',
    },
  },
  {
    name: 'backed-up-damaged',
    promise: 'A VM whose backup is damaged does not count as backed up.',
    file: 'src/health/site/backups.ts',
    from: '&& damage === undefined;',
    to: '&& true;',
    caughtBy: {
      file: 'src/host/agent/allIsWell.test.ts',
      name: 'a VM counts as backed up only if its point is neither late nor damaged',
    },
  },
];
