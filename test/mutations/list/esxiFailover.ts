import type { Mutation } from '../mutation.ts';

/** These changes remove the guards against a second or an old copy in failovers and moves of ESXi VMs. */
export const esxiFailover: Mutation[] = [
  {
    name: 'esxi-twin',
    promise: 'A failover does not start a VM beside one with its UUID.',
    file: 'src/host/vmware/failover/decide.ts',
    from: 'twin !== undefined',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/vmwareGuards.test.ts',
      name: 'against a second copy, a keeper > does not start a VM of which a copy runs on another ESXi host',
    },
  },
  {
    name: 'esxi-silent-target-forgotten',
    promise: 'A silent host that was asked to register a VM counts as one that may run it.',
    file: 'src/host/vmware/failover/starter.ts',
    from: '!mayBeThere && isUnlisted',
    to: 'isUnlisted',
    caughtBy: {
      file: 'test/scenarios/vmwareSilentTarget.test.ts',
      name: 'the host on which a failover starts a VM falls silent > once it has registered the VM: no other host gets the VM until it is off',
    },
  },
  {
    name: 'esxi-fencing',
    promise: 'A start that no lock guards waits until the old host is off.',
    file: 'src/host/vmware/failover/decide.ts',
    from: 'hosts.length === 0',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/vmwareGuards.test.ts',
      name: 'against a second copy, a keeper > that has lost its journal starts no VM without locks while any host that may run it is silent',
    },
  },
  {
    name: 'esxi-old-autostart',
    promise: 'A start that no lock guards waits if the old host would start the VM too.',
    file: 'src/host/vmware/failover/decide.ts',
    from: 'autostartHost !== undefined',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/rareGuards.test.ts',
      name: 'a VM without locks does not fail over while its dead host would start it at its boot',
    },
  },
  {
    name: 'esxi-lock-shows-life',
    promise: 'A host whose locks hold is not fenced.',
    file: 'src/host/vmware/failover/decide.ts',
    from: "own.some(([vm, { kind }]) => kind === 'start' || vm.obstacle === 'lock')",
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/rareGuards.test.ts',
      name: 'an isolated host is not fenced for a VM without locks while the lock of another VM holds',
    },
  },
  {
    name: 'esxi-runs-on-kvm',
    promise: 'A failover does not start a VM on ESXi that runs on KVM.',
    file: 'src/host/vmware/failover/attempt.ts',
    from: 'onKvm !== undefined',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/vmwareGuards.test.ts',
      name: 'against a second copy, a keeper > does not start a VM of which a copy runs on KVM',
    },
  },
  {
    name: 'esxi-locks-off',
    promise: 'A failover notices that the locks of a VM were switched off.',
    file: 'src/host/vmware/failover/attempt.ts',
    from: 'hasNoLocks(bytes)',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/vmwareGuards.test.ts',
      name: 'against a second copy, a keeper > that has lost its journal starts no VM without locks while any host that may run it is silent',
    },
  },
  {
    name: 'esxi-signs-of-life',
    promise: 'A host that answers SSH or ping is not taken for dead.',
    file: 'src/host/vmware/failover/failureDetector.ts',
    from: 'signs.some((sign) => sign?.ssh === true || sign?.ping === true)',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/rareGuards.test.ts',
      name: 'a host whose API hangs keeps its power and its VM while it answers pings',
    },
  },
  {
    name: 'esxi-blind-keeper',
    promise: 'A keeper that reaches nothing suspects no host.',
    file: 'src/host/vmware/failover/failureDetector.ts',
    from: 'await host.vmware.reachesGateway()',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/rareGuards.test.ts',
      name: 'a keeper that has lost its own network takes no ESXi host for dead',
    },
  },
  {
    name: 'esxi-board-says-on',
    promise: 'A host whose board reports power is not taken for off.',
    file: 'src/host/vmware/failover/fencer.ts',
    from: "(await host.vmware.powerStatus(board)) === 'on'",
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/rareGuards.test.ts',
      name: 'an isolated host is not fenced for a VM without locks while the lock of another VM holds',
    },
  },
  {
    name: 'esxi-autostart-held',
    promise: 'ESXi does not start a VM by itself that no lock guards.',
    file: 'src/host/vmware/failover/mustBeHeld.ts',
    from: 'settings.toKvm?.[vm.uuid] !== undefined || observation.replicas.has(vm.vmx) || isUnlocked === true',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/vmwareKeeper.test.ts',
      name: "autostart > follows a VM with { 'disk.locking': 'FALSE' } whole",
    },
  },
  {
    name: 'esxi-loss-limit',
    promise: 'No replica of an ESXi VM is planned beyond its limit of loss.',
    file: 'src/planner/vmware/places.ts',
    from: '!isWithinLimit(replica)',
    to: 'false',
    caughtBy: {
      file: 'src/planner/vmware/replicaLimit.test.ts',
      name: 'the replica of a VM on a local datastore is offered only within its limit of loss',
    },
  },
  {
    name: 'esxi-start-during-move',
    promise: 'An admin cannot start a VM on ESXi that is being moved to KVM.',
    file: 'src/host/vmware/actions.ts',
    from: "move !== undefined && (isOnKvm(move) || isInTransit(move) || move.phase === 'switching')",
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/rareGuards.test.ts',
      name: 'an admin cannot start a VM on ESXi during its switch to KVM',
    },
  },
  {
    name: 'move-started-again',
    promise: 'A move fails if the VM was started again after its last pass.',
    file: 'src/host/vmware/moves/switching.ts',
    from: "last.point.consistency !== 'clean' || vm.power !== 'off' || vm.id !== before.id",
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/rareGuards.test.ts',
      name: 'a VM that is started in VMware during its switch stays there',
    },
  },
  {
    name: 'move-unregisters',
    promise: 'A VM is unregistered on ESXi before KVM starts it.',
    file: 'src/host/vmware/moves/switching.ts',
    from: 'await vmware.unregister(vm.id)',
    to: 'undefined',
    caughtBy: {
      file: 'test/scenarios/vmwareMoves.test.ts',
      name: 'a second copy of a VMware VM > is neither started nor backed up after its move has left the list',
    },
  },
  {
    name: 'esxi-power-not-cut',
    promise: 'An ESXi host counts as fenced only after its power was cut.',
    file: 'src/host/vmware/failover/fencer.ts',
    from: 'await host.vmware.fence(board, this.#steps.signal);',
    to: '',
    caughtBy: {
      sequence: 'esxi local protected boards to-kvm watched; 1s unplug e1',
      rule: 'runs-twice',
    },
  },
  {
    name: 'esxi-replica-unfenced',
    promise: 'An admin can accept the loss of a replica only once its ESXi host is confirmed to be off.',
    file: 'src/host/vmware/acceptLoss.ts',
    from: 'isFenced !== true',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/esxiReplicas.test.ts',
      name: 'a VM waits for the word that its host is off, and for that on a loss beyond the limit',
    },
  },
  {
    name: 'to-kvm-holder',
    promise: 'A failover to KVM replaces no copy that a Linux host has.',
    file: 'src/host/vmware/failover/toKvm.ts',
    from: 'holder !== undefined',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/vmwareRecovery.test.ts',
      name: 'a failover to KVM > does not replace a copy that is defined there, although no record names it',
    },
  },
  {
    name: 'to-kvm-old-point',
    promise: 'A failover to KVM starts no restore point of an outdated copy.',
    file: 'src/host/vmware/failover/toKvm.ts',
    from: '(isPointOf(current, { at }) || name === current?.point)',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/copiesInTrouble.test.ts',
      name: 'a failover to KVM does not start the data that Go back has discarded',
    },
  },
  {
    name: 'to-kvm-partial-point',
    promise: 'A failover to KVM starts no restore point that lacks a disk.',
    file: 'src/host/vmware/failover/toKvm.ts',
    from: 'point.leftOut?.some(isGap) !== true',
    to: 'true',
    caughtBy: {
      file: 'src/host/failover/start/stateGuards.test.ts',
      name: 'a failover to KVM takes no restore point that lacks a disk, unless an admin has excluded it',
    },
  },
  {
    name: 'esxi-restart-runs-elsewhere',
    promise: 'The keeper does not restart a VM that runs on another ESXi host.',
    file: 'src/host/vmware/restarter.ts',
    from: '|| runsElsewhere ||',
    to: '||',
    caughtBy: {
      file: 'test/scenarios/rareGuards.test.ts',
      name: 'the keeper does not restart a VM without locks that an admin has started on another ESXi host',
    },
  },
  {
    name: 'esxi-replica-taken-generation',
    promise: 'A replica of an earlier copy of a VM on ESXi does not start.',
    file: 'src/host/backup/replication/takeFromEsxi.ts',
    from: 'found.generation !== generationIn(entry)',
    to: 'false',
    caughtBy: {
      file: 'src/host/failover/start/stateGuards.test.ts',
      name: 'the replica of a VM on ESXi is taken only if it is of the one present copy, and its loss is accepted',
    },
  },
  {
    name: 'esxi-replica-taken-rivals',
    promise: 'No replica of a VM on ESXi starts while two copies claim to be the VM.',
    file: 'src/host/backup/replication/takeFromEsxi.ts',
    from: '(entry?.rivals.length ?? 0) > 0',
    to: 'false',
    caughtBy: {
      file: 'src/host/failover/start/stateGuards.test.ts',
      name: 'the replica of a VM on ESXi is taken only if it is of the one present copy, and its loss is accepted',
    },
  },
  {
    name: 'esxi-replica-taken-loss',
    promise: 'No replica of a VM on ESXi starts with more loss than is allowed.',
    file: 'src/host/backup/replication/takeFromEsxi.ts',
    from: 'lostS > allowedS',
    to: 'false',
    caughtBy: {
      file: 'src/host/failover/start/stateGuards.test.ts',
      name: 'the replica of a VM on ESXi is taken only if it is of the one present copy, and its loss is accepted',
    },
  },
];
