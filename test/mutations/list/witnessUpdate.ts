import type { Mutation } from '../mutation.ts';

const file = 'electron/console/updates/witnessUpdate.test.ts';

/** The guards with which the console keeps an update from costing the cluster its quorum. */
export const witnessUpdate: Mutation[] = [
  {
    name: 'witness-vote-needed',
    promise: 'The witness is not updated while a host of any of its clusters is without its partner.',
    file: 'electron/console/updates/witnessGuard.ts',
    from: 'clients.find(({ seesAll }) => !seesAll)',
    to: 'clients.find(() => false)',
    caughtBy: {
      file,
      name: 'what the witness knows > refuses while a host of any cluster is without its partner',
    },
  },
  {
    name: 'witness-asked-before-reboot',
    promise: 'The witness does not reboot if a host has failed during its installation.',
    file: 'electron/console/updates/witnessUpdate.ts',
    from: 'const before = await witness.bootId();\n    await mustBeSafe();',
    to: 'const before = await witness.bootId();',
    caughtBy: {
      file,
      name: 'the update of a witness > does not reboot if a host has failed during the installation',
    },
  },
  {
    name: 'witness-other-work',
    promise: 'No update of a witness interrupts VMs or storage that it also serves.',
    file: 'electron/console/updates/witnessGuard.ts',
    from: 'if (work === undefined) return undefined;',
    to: 'return undefined;',
    caughtBy: {
      file,
      name: 'what the witness knows > refuses a machine that also runs VMs or serves storage',
    },
  },
  {
    name: 'no-reboot-during-update',
    promise: 'The console takes no further host away while an update runs.',
    file: 'electron/console/updates/notDuringUpdates.ts',
    from: 'run === undefined || !conflicting.has(request.kind)',
    to: 'true',
    caughtBy: {
      file: 'electron/console/updates/notDuringUpdates.test.ts',
      name: 'refuses to take a further host away while an update runs',
    },
  },
];
