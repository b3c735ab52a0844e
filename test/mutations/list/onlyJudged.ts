import type { Mutation } from '../mutation.ts';

export const onlyJudged: Mutation[] = [
  {
    name: 'start-without-quorum',
    promise: 'A host without quorum starts no VM that may have failed over.',
    file: 'src/host/actions/vms/start.ts',
    from: 'await mustNotHaveFailedOver(host, vm)',
    to: 'undefined',
    caughtBy: {
      rule: 'runs-twice',
      sequence:
        'no-locks careless; 1s fencing-fails n3; 0s split n3; 30s confirm-off n3; done shut-down web n3; 30s start web n3',
    },
  },
  {
    name: 'all-clear-after-quorum',
    promise: 'A host that has quorum again gives no all-clear while a VM that it has reported is down.',
    file: 'src/host/agent/unattended.ts',
    from: 'for (const vm of named) this.#toldAlone.set(vm.uuid, vm);',
    to: '',
    caughtBy: {
      rule: 'false-all-clear',
      sequence: 'local; 1s kill n3; 0s kill n2; 200s boot n2; 100s sync n1',
    },
  },
  {
    name: 'start-after-roll-back',
    promise: 'A VM that was running goes on after a roll-back.',
    file: 'src/host/backup/restore/kvm/whileOff.ts',
    from: 'await order.wishStart();',
    to: 'await turnOff(host, vm.uuid); await work(); return false;',
    caughtBy: { rule: 'down-although-it-could-run', sequence: 'plain; 1s roll-back web n3 no newest' },
  },
  {
    name: 'esxi-never-fenced',
    promise: 'An unplugged ESXi host is fenced if a VM waits for that.',
    file: 'src/host/vmware/failover/fencer.ts',
    from: 'const cut = isDueAt(observation.now);',
    to: 'const cut = false;',
    caughtBy: {
      rule: 'down-although-it-could-run',
      sequence: 'esxi local protected boards to-kvm watched; 1s unplug e1; 1s vm-crashes web e1',
    },
  },
  {
    name: 'esxi-fenced-for-nothing',
    promise: 'An unplugged ESXi host whose guests hold their locks keeps its power.',
    file: 'src/host/vmware/failover/fencer.ts',
    from: 'const cut = isDueAt(observation.now);',
    to: 'const cut = observation.now - lostAt > 130_000;',
    caughtBy: { rule: 'needless-fencing', sequence: 'esxi protected boards watched; 1s unplug e1' },
  },
  {
    name: 'esxi-stop-not-planned',
    promise: 'An ESXi host is not fenced during a planned stop.',
    file: 'src/host/api/consoles/consoleServer.ts',
    from: 'done(planStop(host, params))',
    to: 'Promise.resolve({})',
    caughtBy: {
      rule: 'needless-fencing',
      sequence: 'esxi local protected boards to-kvm watched; 1s plan-stop e1; 10s unplug e1',
    },
  },
  {
    name: 'job-never-due',
    promise: 'A job makes backups.',
    file: 'src/host/backup/schedule/due.ts',
    from: 'export function dueNow(situation: Situation): Due[] {',
    to: 'export function dueNow(situation: Situation): Due[] { return [];',
    caughtBy: { rule: 'done-without-effect', sequence: 'job; done sync n1' },
  },
  {
    name: 'leave-off-ignored',
    promise: 'A VM that an admin has left off stays off.',
    file: 'src/host/api/consoles/consoleServer.ts',
    from: 'for (const uuid of uuids) await decideVmAnywhere(host, uuid, what, by);',
    to: '',
    caughtBy: { rule: 'forbidden-start', sequence: 'local; 1s kill n3; 70s leave-off web; 30s boot n3' },
  },
  {
    name: 'stop-copy-ignored',
    promise: 'A second copy stops when an admin orders that.',
    file: 'src/host/api/consoles/consoleServer.ts',
    from: 'done(stopCopy(host, request))',
    to: 'Promise.resolve({})',
    caughtBy: {
      rule: 'done-without-effect',
      sequence:
        'esxi careless; 1s unplug e1; 70s restore web n1 shared at-once newest; done mend unplug e1; 90s stop-copy web e1',
    },
  },
  {
    name: 'failover-starts-what-was-off',
    promise: 'A failover does not start a VM that an admin has shut down.',
    file: 'src/host/failover/kvm/read/wanted.ts',
    from: "record.state !== 'good' && view.withoutRecord === 'all'",
    to: 'true',
    caughtBy: { rule: 'forbidden-start', sequence: 'plain; 1s shut-down web n3; 70s kill n3' },
  },
  {
    name: 'start-on-ignored',
    promise: 'A VM starts on the host that an admin has chosen.',
    file: 'src/host/api/consoles/consoleServer.ts',
    from: 'done(startVmOn(host, request, context))',
    to: 'Promise.resolve({})',
    caughtBy: {
      rule: 'done-without-effect',
      sequence:
        'plain; 1s vm-crashes web n3; 70s vm-crashes web n3; 70s vm-crashes web n3; 100s vm-crashes web n3; 70s start-on web n1',
    },
  },
  {
    name: 'switch-during-power-on',
    promise: 'A VM is not switched to KVM while a failover powers it on.',
    file: 'src/host/vmware/moves/switching.ts',
    from: 'await isStartedByThisKeeper(host, move.uuid)',
    to: 'false',
    caughtBy: {
      rule: 'runs-twice',
      sequence:
        'esxi autostart db careless protected boards to-kvm app ready nfs flip-lockedVmxIsInvalid flip-onWhileAsking flip-marksPowerOff flip-freeLicenceReads; 0s split n1; 20s reset e1; 20s switch web force; 45s switch web gently; 30s fence-test n2; done nothing',
    },
  },
  {
    name: 'backup-below-snapshot',
    promise: 'No backup reads the disks that an old registration on ESXi shows.',
    file: 'src/host/backup/sources/vmware/snapshot.ts',
    from: 'mustShowNamedDisks(reached, found, named);',
    to: '',
    caughtBy: {
      rule: 'outdated-backup',
      sequence:
        'esxi autostart db no-locks protected boards ready nfs untracked flip-lockedVmxIsInvalid flip-onWhileAsking flip-hardStopResetsTracking flip-losesUnsavedSettings flip-slowNfsLocks; 45s kill n2; 70s reset e1; 70s boot n2; 70s back-up web e2; done kill e1; 70s roll-back db n1 no newest; done switch web gently; done back-up web e2',
    },
  },
  {
    name: 'start-alone-unclaimed',
    promise: 'What a VM writes on a host that went on alone is not set aside unasked.',
    file: 'src/host/copies/gate.ts',
    from: 'await claimIfDoubted(host, entry)',
    to: 'undefined',
    caughtBy: {
      rule: 'outdated-start',
      sequence:
        'local autostart job careless small-n2 replica shares-nothing witness; 1s shut-down web n3; 30s kill n3; 70s start-replica web n1; 3s kill n1; 12s boot n3; 100s confirm-off n1; 45s start web n3; 30s shut-down web n3; 30s boot n1',
    },
  },
];
