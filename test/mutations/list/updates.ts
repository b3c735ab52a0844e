import type { Mutation } from '../mutation.ts';

const folder = 'src/host/actions/update';
const scenario = (name: string): Mutation['caughtBy'] => ({
  file: `test/scenarios/${name.startsWith('faults') ? 'updateFaults' : 'update'}.test.ts`,
  name,
});

/** These changes each let an update of all hosts stop a VM, or trust a host that has not proved itself. */
export const updates: Mutation[] = [
  {
    name: 'update-unproved',
    promise: 'No second host is updated until the first one has proved itself.',
    file: `${folder}/updateWatch.ts`,
    from: 'proving: prove,',
    to: "proving: (turn) => turn.advance('filling'),",
    caughtBy: { sequence: 'plain; 70s update n1 broken-qemu n1', rule: 'bad-update' },
  },
  {
    name: 'update-closed-unproved',
    promise: 'A host that a closed update has left unproved is not skipped by the next one.',
    file: `${folder}/preview.ts`,
    from: 'entry.host === self && owesProof(entry)',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/updateAgain.test.ts',
      name: 'a run that was closed > leaves no host unproved for the next one',
    },
  },
  {
    name: 'update-trial',
    promise: 'No VM returns to an updated host on which its trial start fails.',
    file: `${folder}/proving.ts`,
    from: 'mustHaveStarted(self, name, tried.obstacles);',
    to: '',
    caughtBy: scenario('the proof > no VM returns if one of them fails its trial start'),
  },
  {
    name: 'update-self-test',
    promise: 'No VM returns to an updated host whose self-test fails.',
    file: `${folder}/proving.ts`,
    from: 'await turn.until(patienceMs, () => selfTest(turn, tests), retryMs);',
    to: '',
    caughtBy: scenario('the proof > only a self-test since the installation counts, and it must pass'),
  },
  {
    name: 'update-old-self-test',
    promise: 'A self-test from before the installation proves nothing.',
    file: `${folder}/proving.ts`,
    from: 'result.report.at >= (entry.since ?? 0)',
    to: 'true',
    caughtBy: scenario('the proof > only a self-test since the installation counts, and it must pass'),
  },
  {
    name: 'update-autostart',
    promise: 'A VM that an update has shut down does not start with its host before the proof.',
    file: 'src/host/failover/kvm/read/ownHome.ts',
    from: '!heldOff.includes(uuid)',
    to: 'true',
    caughtBy: scenario('the proof > the autostart of a VM that was shut down waits for it'),
  },
  {
    name: 'update-unnamed-stop',
    promise: 'An update shuts down no VM that the preview has not named.',
    file: `${folder}/emptying.ts`,
    from: 'if (refusal !== undefined) throw new MinimeError(refusal);',
    to: '',
    caughtBy: scenario(
      'an update of all hosts > gives a host up if a VM does not move as the preview has said',
    ),
  },
  {
    name: 'update-yes-alone',
    promise: 'The command shuts down only the VMs that it was given.',
    file: 'src/host/api/cli/update.ts',
    from: 'unnamed.length === 0',
    to: 'true',
    caughtBy: scenario('vmcl update stops no VM unasked, and changes nothing the second time'),
  },
  {
    name: 'update-not-empty',
    promise: 'A host neither installs nor reboots while a VM runs there.',
    file: `${folder}/installing.ts`,
    from: 'if (running.length === 0) return;',
    to: 'return;',
    caughtBy: scenario('faults > no host reboots while a VM runs there'),
  },
  {
    name: 'update-last-vote',
    promise: 'A host does not leave the cluster for an update while another one is away.',
    file: `${folder}/installing.ts`,
    from: 'state.isHeld === true) return clusterObstacle(state);',
    to: 'state.isHeld === true) return undefined;',
    caughtBy: scenario('faults > no host reboots while another one is away'),
  },
  {
    name: 'update-twice',
    promise: 'Of two updates that are ordered at once, only one begins.',
    file: `${folder}/calls.ts`,
    from: 'mustBeOver(before, members);',
    to: '',
    caughtBy: scenario('faults > of two admins who begin at once, one is refused'),
  },
  {
    name: 'update-cuts-backup',
    promise: 'No VM migrates back to an updated host while it is being backed up.',
    file: `${folder}/filling.ts`,
    from: 'if (task !== undefined) return task;',
    to: '',
    caughtBy: scenario('faults > a backup that is under way ends before they return'),
  },
  {
    name: 'update-late-shutdown',
    promise: 'A VM that shuts down only after its update was given up is started again.',
    file: `${folder}/filling.ts`,
    from: 'await untilShutDown(turn);',
    to: '',
    caughtBy: scenario(
      'an update of all hosts > a VM that is still shutting down when the update is given up runs again',
    ),
  },
];
