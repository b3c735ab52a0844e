import type { Mutation } from '../mutation.ts';

const commits = 'src/host/store/homeState.test.ts';
const votes = 'src/host/store/signedBody.test.ts';
const rules = 'src/host/wanted/wanted.test.ts';

/** These changes let a host report or forget what the others have not stored, or want the wrong VMs. */
export const homeState: Mutation[] = [
  {
    name: 'commit-stays-here',
    promise: 'A change of a quorum disk that is reported as done is found by the next holder.',
    file: 'src/host/store/homeState.ts',
    from: 'if (isMounted) await',
    to: 'if (false) await',
    caughtBy: {
      file: commits,
      name: 'a change that has resolved is found by the next holder > if it adds a VM',
    },
  },
  {
    name: 'commit-under-lock-stays-here',
    promise: 'A move is reported as noted only if a majority has it.',
    file: 'src/host/store/homeState.ts',
    from: 'disk.isLocal !== true',
    to: 'false',
    caughtBy: { file: commits, name: 'without a majority > noting a move is not reported as done' },
  },
  {
    name: 'commit-after-unmount',
    promise: 'A change does not count if its quorum disk has left before it was sent.',
    file: 'src/host/store/mirrors/copiedDisks.ts',
    from: 'throw gone(home)',
    to: 'return',
    caughtBy: { file: commits, name: 'a change does not count if the disk leaves before a majority has it' },
  },
  {
    name: 'uncounted-run-record',
    promise: 'A start is in the list of VMs while no majority has the run record.',
    file: 'src/host/protection/sync/sync.ts',
    from: 'this.#seen.recorded = undefined',
    to: 'undefined',
    caughtBy: {
      file: commits,
      name: 'without a majority > the list of VMs has the start that the run record has missed',
    },
  },
  {
    name: 'vote-for-a-part',
    promise: 'A host votes only for what it has stored whole.',
    file: 'src/host/store/signedBody.ts',
    from: 'opened.body as T',
    to: 'found.value',
    caughtBy: { file: votes, name: 'a host that votes for an entry has stored all of it' },
  },
  {
    name: 'start-before-run-record',
    promise: 'An old list of VMs does not bring back a VM that was shut down since.',
    file: 'src/host/wanted/rules.ts',
    from: 'since <= (record?.at ?? 0)',
    to: 'false',
    caughtBy: { file: rules, name: 'a start before the run record does not count > for a failover' },
  },
  {
    name: 'start-on-another-disk',
    promise: 'A failover leaves a VM to the host whose quorum disk has it.',
    file: 'src/host/wanted/rules.ts',
    from: 'last.isListedTwice && saved?.includes(uuid) === false',
    to: 'false',
    caughtBy: {
      file: rules,
      name: 'a start does not count while only the disk of another host has the VM > for a failover',
    },
  },
  {
    name: 'missed-start',
    promise: 'A failover starts a VM that was started while the run record could not be written.',
    file: 'src/host/wanted/wanted.ts',
    from: 'listed.every(({ unsaved }) => unsaved === undefined)',
    to: 'true',
    caughtBy: { file: rules, name: 'a start after the run record counts > for a failover' },
  },
];
