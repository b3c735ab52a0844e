import type { Mutation } from '../mutation.ts';

/** The guards of a pause, of a stop of the site, and of hosts that go on alone. */
export const routine: Mutation[] = [
  {
    name: 'pause-stops-engine',
    promise: 'No host is reset in a pause, whatever the network does.',
    file: 'src/host/actions/pause/steps.ts',
    from: "await host.engine.hold(step === 'stop' ? 'all' : 'pacemaker', { isLasting: isLasting(pause) });",
    to: '',
    caughtBy: {
      rule: 'needless-fencing',
      sequence: 'replica local shares-nothing; 1s kill-agent n1; 3s pause n1; done split-all',
    },
  },
  {
    name: 'pause-awaits-fencing',
    promise: 'A pause waits for the failover of a host that has just died.',
    file: 'src/host/actions/pause/pause.ts',
    from: 'calmLooks > (found.silent.size > 0 ? 2 : 0)',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/pause.test.ts',
      name: 'a pause waits for the failover of a host that has just died: three with shared storage',
    },
  },
  {
    name: 'pause-outlasts-boot',
    promise: 'Hosts that boot in a pause fence nobody.',
    file: 'src/host/actions/pause/steps.ts',
    from: '{ isLasting: isLasting(pause) }',
    to: '{ isLasting: false }',
    caughtBy: {
      rule: 'needless-fencing',
      sequence: 'plain; 1s pause n1; done reset n2; 0s reset n3',
    },
  },
  {
    name: 'pause-names-vms',
    promise: 'A VM that is down in a pause is named to the admin.',
    file: 'src/host/actions/pause/problems.ts',
    from: 'if (names.length === 0) return [];',
    to: 'return [];',
    caughtBy: {
      rule: 'down-in-silence',
      sequence: 'plain; 1s pause n1; done vm-crashes web n3',
    },
  },
  {
    name: 'late-host-has-not-failed',
    promise: 'No failover is recorded for a host that is only late after a poweroff of all hosts.',
    file: 'src/host/failover/kvm/read/homes.ts',
    from: 'record?.shutdown?.withSite === true',
    to: 'false',
    caughtBy: {
      rule: 'false-alarm',
      sequence: 'plain; 1s shut-down-all 2s; 45s boot n1; 3s boot n3; 120s boot n2',
    },
  },
  {
    name: 'resume-needs-all-hosts',
    promise: 'A pause does not end while a host is cut off.',
    file: 'src/host/actions/pause/resume.ts',
    from: '!without.includes(name) && !pauses.every((pause) => pause.without.includes(name))',
    to: 'false',
    caughtBy: {
      rule: 'needless-fencing',
      sequence: 'replica local shares-nothing; 1s pause n1; done split n3; 3s resume n1 all',
    },
  },
  {
    name: 'resume-needs-witness',
    promise: 'A pause does not end without the witness, unless the admin says so.',
    file: 'src/host/actions/pause/obstacle.ts',
    from: 'unheard.length === 0 ||',
    to: 'true ||',
    caughtBy: {
      file: 'test/scenarios/pause.test.ts',
      name: 'a pause does not end without the witness, unless the admin says so',
    },
  },
  {
    name: 'resume-starts-pacemaker',
    promise: 'A resume on a healthy site succeeds.',
    file: 'src/host/actions/pause/resume.ts',
    from: "await onAll(host, paused, 'arm');",
    to: '',
    caughtBy: {
      rule: 'safe-order-refused',
      sequence: 'plain; 1s pause n1; done resume n2 all',
    },
  },
  {
    name: 'stop-by-tiers',
    promise: 'A tier stops only when the later ones have stopped on all hosts.',
    file: 'src/host/actions/shutdown/shutdown.ts',
    from: 'tiersElsewhere: () => site.tiersElsewhere',
    to: 'tiersElsewhere: () => []',
    caughtBy: {
      rule: 'bad-stop',
      sequence: 'db tiers; 1s site-stop n3 300s 40s',
    },
  },
  {
    name: 'stop-waits-for-guests',
    promise: 'No guest is forced off while there is time.',
    file: 'src/host/actions/shutdown/stopSite.ts',
    from: 'Math.min(reserve.mostS, reserve.share * withinS)',
    to: 'withinS',
    caughtBy: {
      rule: 'bad-stop',
      sequence: 'plain; 1s site-stop n1 300s 100s',
    },
  },
  {
    name: 'stop-in-time',
    promise: 'The hosts are off when the time of a stop is up, although a clock was set back.',
    file: 'src/host/actions/shutdown/stopInTiers.ts',
    from: '|| leftMs <= 0',
    to: '',
    caughtBy: {
      rule: 'bad-stop',
      sequence: 'plain; 1s site-stop n1 60s 100s; 7s clock-back n3 1200s',
    },
  },
  {
    name: 'stop-disarms',
    promise: 'No host is reset while the site stops.',
    file: 'src/host/actions/shutdown/withSite.ts',
    from: "await takeStep(host, 'disarm');",
    to: 'return;',
    caughtBy: {
      rule: 'needless-fencing',
      sequence: 'replica local shares-nothing; 1s site-stop n1 300s 40s; 7s split-all',
    },
  },
  {
    name: 'late-host-is-awaited',
    promise: 'After a stop of the site, VMs start at home if their host comes in time.',
    file: 'src/host/failover/kvm/read/homes.ts',
    from: 'waitedMs < bootingMs',
    to: 'false',
    caughtBy: {
      rule: 'forbidden-start',
      sequence: 'plain; 1s site-stop n1 300s 2s; 45s boot n1; 3s boot n2; 120s boot n3',
    },
  },
  {
    name: 'late-host-is-given-up',
    promise: 'The VMs of a host that stays off after a stop of the site start elsewhere.',
    file: 'src/host/failover/kvm/read/homes.ts',
    from: 'waitedMs < bootingMs',
    to: 'true',
    caughtBy: {
      rule: 'down-although-it-could-run',
      sequence: 'plain; 1s site-stop n1 300s 2s; 45s boot n1; 3s boot n2',
    },
  },
  {
    name: 'last-vote-of-three',
    promise: 'A host that shuts down with the last vote resets no other.',
    file: 'src/host/actions/shutdown/lastVote.ts',
    from: 'staying.length === 0 ||',
    to: 'true ||',
    caughtBy: {
      rule: 'needless-fencing',
      sequence: 'replica local shares-nothing; 1s shut-down-host n2; 70s shut-down-host n1',
    },
  },
  {
    name: 'last-vote-of-two',
    promise: 'One of two hosts that shuts down while the witness is lost does not reset the other.',
    file: 'src/host/actions/shutdown/lastVote.ts',
    from: 'witness?.votes === true ? 1 : 0',
    to: 'witness === undefined ? 0 : 1',
    caughtBy: {
      rule: 'needless-fencing',
      sequence: 'replica local shares-nothing witness; 1s lose-witness w; 12s shut-down-host n1',
    },
  },
  {
    name: 'waiting-host-stands-back',
    promise: 'A host that waits for its partner does not take the vote of the witness from it.',
    file: 'src/host/store/witnessVote.ts',
    from: "witness.client === 'stopped' ? undefined : 'stand-back'",
    to: 'undefined',
    caughtBy: {
      file: 'test/scenarios/survivor.test.ts',
      name: 'n1, which is back but cut off, does not take the vote when the witness restarts',
    },
  },
  {
    name: 'witness-knows-better',
    promise: 'A host does not go on without a witness that gives its vote to the other.',
    file: 'src/host/store/witnessVote.ts',
    from: "witness?.votes === false && witness.client === 'answered'",
    to: "witness?.votes === false && witness.address === ''",
    caughtBy: {
      file: 'test/scenarios/survivor.test.ts',
      name: 'n1, which is back but cut off, does not take the vote when the witness restarts',
    },
  },
  {
    name: 'survivor-outlasts-boot',
    promise: 'The survivor of two starts its VMs after a boot.',
    file: 'src/host/store/survivor.ts',
    from: 'await host.engine.stopWaiting();',
    to: 'return;',
    caughtBy: {
      rule: 'down-although-it-could-run',
      sequence: 'replica local shares-nothing witness; 1s kill n3; 45s reset n1',
    },
  },
  {
    name: 'only-the-survivor',
    promise: 'The host that was fenced does not go on alone.',
    file: 'src/host/store/survivor.ts',
    from: 'await hasSurvived(host, state, partner)',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/survivor.test.ts',
      name: 'the host that was fenced does not go on alone',
    },
  },
  {
    name: 'survival-ends',
    promise: 'A host is no survivor once its partner has returned.',
    file: 'src/host/store/survivor.ts',
    from: 'await rm(pathOf(host), { force: true });',
    to: 'return;',
    caughtBy: {
      file: 'test/scenarios/survivor.test.ts',
      name: 'a host is no survivor any more once its partner has returned, if it has no agent',
    },
  },
  {
    name: 'minority-needs-all-confirmed',
    promise: 'A minority goes on only when all other hosts are confirmed off.',
    file: 'src/host/actions/drill/confirmOff.ts',
    from: 'unconfirmed.length > 0',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/survivor.test.ts',
      name: 'the last host of three goes on, and n2 and n3 start nothing old',
    },
  },
  {
    name: 'minority-goes-on',
    promise: 'The last host of three gets quorum on the word of an admin.',
    file: 'src/host/actions/drill/confirmOff.ts',
    from: 'await host.engine.expectVotes(members.length - absent.length);',
    to: '',
    caughtBy: {
      rule: 'done-without-effect',
      sequence: 'db; 1s kill n2; 0s kill n3; 45s confirm-off n2; done confirm-off n3',
    },
  },
];
