import type { Mutation } from '../mutation.ts';

const fitness = 'src/host/actions/migration/fitness.test.ts';

/** These changes each put a VM on a host where it, or another VM, crashes later. */
export const placement: Mutation[] = [
  {
    name: 'cpu-flags-ignored',
    promise: "A VM with its host's CPU is not migrated to a processor that lacks one of its flags.",
    file: 'src/host/protection/portability/processors.ts',
    from: 'lacking.length > 0',
    to: 'false',
    caughtBy: {
      file: fitness,
      name: 'a VM with the CPU of its host > is not migrated between new and old microcode',
    },
  },
  {
    name: 'cpu-model-ignored',
    promise: "A VM with its host's CPU is not migrated to a model in which libvirt finds other features.",
    file: 'src/host/protection/portability/processors.ts',
    from: 'here.byLibvirt === there.byLibvirt',
    to: 'true',
    caughtBy: {
      file: fitness,
      name: 'a VM with the CPU of its host > is not migrated between models that differ in an unlisted flag',
    },
  },
  {
    name: 'untouched-memory-free',
    promise: 'Memory that running guests have not touched yet is not given to other VMs.',
    file: 'src/planner/problem.ts',
    from: '+ reservedMemory(cluster.policy, host)',
    to: '',
    caughtBy: {
      file: 'src/planner/untouchedMemory.test.ts',
      name: 'reserves the memory that running guests have not touched yet',
    },
  },
  {
    name: 'untouched-memory-unreported',
    promise: 'A host reports the memory that its guests have not touched yet.',
    file: 'src/host/cluster/survey/ownSurvey.ts',
    from: 'untouchedMemory(running, (uuid) => measured?.vms[uuid]?.memoryUsed)',
    to: '0',
    caughtBy: {
      file: 'src/embedded/overcommitted.test.ts',
      name: 'migrates no VM into memory that a guest has not touched yet, until the policy allows that',
    },
  },
  {
    name: 'overcommitted-home-refuses',
    promise: 'A host gets its own VMs back, even if it was overcommitted with them.',
    file: 'src/host/actions/migration/decide.ts',
    from: "urgency === 'can-wait' && { overcommitPercent",
    to: 'false && { overcommitPercent',
    caughtBy: {
      file: 'src/embedded/overcommitted.test.ts',
      name: 'brings a VM back to a home that is overcommitted with it',
    },
  },
];
