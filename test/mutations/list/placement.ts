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
    caughtBy: { file: fitness, name: 'is not migrated between new and old microcode' },
  },
  {
    name: 'cpu-model-ignored',
    promise: "A VM with its host's CPU is not migrated to a model in which libvirt finds other features.",
    file: 'src/host/protection/portability/processors.ts',
    from: 'here.byLibvirt === there.byLibvirt',
    to: 'true',
    caughtBy: { file: fitness, name: 'is not migrated between models that differ in a flag' },
  },
];
