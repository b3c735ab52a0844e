import type { Mutation } from '../mutation.ts';

/** These changes remove the guards of pledges, copied quorum disks and replicas. */
export const replicas: Mutation[] = [
  {
    name: 'pledge-heard',
    promise: 'Without a pledge, a failover waits for an admin.',
    file: 'src/host/cluster/survey/pledges.ts',
    from: 'if (!needsPledges(await host.config())) return [];',
    to: 'if (true) return [];',
    caughtBy: {
      file: 'src/host/cluster/survey/pledges.test.ts',
      name: 'the VMs of a host that has never pledged wait for an admin',
    },
  },
  {
    name: 'pledge-missing',
    promise: 'A host that has never pledged counts as one that nothing resets.',
    file: 'src/host/cluster/survey/pledges.ts',
    from: '{ at: 0, vms: 1, canBeFenced: false }',
    to: '{ at: 0, vms: 1, canBeFenced: true }',
    caughtBy: {
      file: 'src/host/cluster/survey/pledges.test.ts',
      name: 'the VMs of a host that has never pledged wait for an admin',
    },
  },
  {
    name: 'pledge-late',
    promise: 'A pledge that arrives late does not replace a newer one.',
    file: 'src/host/cluster/survey/pledges.ts',
    from: 'pledge.at <= at',
    to: 'false',
    caughtBy: {
      file: 'src/host/cluster/survey/pledges.test.ts',
      name: 'a pledge that arrives after it was taken back does not count',
    },
  },
  {
    name: 'pledge-kept',
    promise: 'A host that could not keep its pledge starts no replicated VM.',
    file: 'src/host/copies/gate.ts',
    from: 'await mustKeepPledge(host, vm.name)',
    to: 'undefined',
    caughtBy: {
      file: 'src/host/cluster/survey/pledges.test.ts',
      name: 'a host starts a VM that may have a replica only while SBD would reset it',
    },
  },
  {
    name: 'pledge-withdrawn',
    promise: 'Pacemaker stops only after a majority knows that the pledge has ended.',
    file: 'src/host/store/pledging.ts',
    from: '2 * told.length > hosts.length',
    to: 'true',
    caughtBy: {
      file: 'src/host/cluster/survey/pledges.test.ts',
      name: 'a host keeps taking its pledge back until a majority has heard that',
    },
  },
  {
    name: 'pledge-without-quorum',
    promise: 'A host pledges only after it has had quorum under SBD.',
    file: 'src/host/store/pledging.ts',
    from: 'return { canBeFenced: false, vms: await runningVms(host) };',
    to: 'return { canBeFenced: true, vms: 1 };',
    caughtBy: {
      file: 'src/host/cluster/survey/pledges.test.ts',
      name: 'a host does not pledge before it has had quorum, because SBD would spare it',
    },
  },
  {
    name: 'earlier-holder',
    promise: 'An earlier holder of a copied quorum disk is refused.',
    file: 'src/host/store/mirrors/mirrorFiles.ts',
    from: 'isHigher(own?.promised ?? noBallot, sent.promised)',
    to: 'false',
    caughtBy: {
      file: 'src/host/store/mirrors/holders.test.ts',
      name: 'an earlier holder can no longer change a quorum disk',
    },
  },
  {
    name: 'latest-quorum-disk',
    promise: 'A mount takes the latest copy of a quorum disk.',
    file: 'src/host/store/mirrors/copiedDisks.ts',
    from: 'isLaterContent(each, latest)',
    to: 'latest === undefined',
    caughtBy: {
      file: 'src/host/store/mirrors/holders.test.ts',
      name: 'a new holder gets the last change, whichever host has missed it',
    },
  },
  {
    name: 'quorum-disk-minority',
    promise: 'A change of a quorum disk counts only on a majority.',
    file: 'src/host/store/mirrors/copiedDisks.ts',
    from: 'if (isMajority(asked)) return',
    to: 'if (true) return',
    caughtBy: {
      file: 'src/host/store/mirrors/holders.test.ts',
      name: 'an earlier holder can no longer change a quorum disk',
    },
  },
  {
    name: 'quorum-disk-missed-partner',
    promise: 'One of two hosts mounts no quorum disk that may be old.',
    file: 'src/host/store/mirrors/copiedDisks.ts',
    from: 'isMajority(asked) && (await hasMissedPartner(host, asked))',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/copiedDisks.test.ts',
      name: 'a host that cannot fetch what it has missed does not fail over by an old record',
    },
  },
  {
    name: 'loss-limit',
    promise: 'No replica starts by itself beyond its limit of loss.',
    file: 'src/host/replicas/loss.ts',
    from: 'lossS > mostLossS',
    to: 'false',
    caughtBy: {
      file: 'src/host/replicas/loss.test.ts',
      name: 'a replica may start up to its limit of loss, and not beyond it',
    },
  },
  {
    name: 'incomplete-replica',
    promise: 'An incomplete replica does not start.',
    file: 'src/host/replicas/loss.ts',
    from: '!held.isReady',
    to: 'false',
    caughtBy: {
      file: 'src/host/replicas/loss.test.ts',
      name: 'a replica that is not complete has no loss that an admin could accept',
    },
  },
  {
    name: 'replica-generation',
    promise: 'A replica of an earlier generation does not start.',
    file: 'src/host/replicas/loss.ts',
    from: 'generationIn(copies.get(uuid)) !== held.generation',
    to: 'false',
    caughtBy: {
      file: 'src/host/replicas/loss.test.ts',
      name: 'a replica that is from before a restore has no loss that an admin could accept',
    },
  },
  {
    name: 'loss-after-shutdown',
    promise: 'A clean shutdown of a host loses no writes.',
    file: 'src/host/replicas/loss.ts',
    from: 'if (stoppedAt !== undefined) {',
    to: 'if (false) {',
    caughtBy: {
      file: 'src/host/replicas/loss.test.ts',
      name: 'after a clean shutdown, a replica that lacks its snapshots waits',
    },
  },
  {
    name: 'loss-after-unproved-fencing',
    promise: 'The loss counts until now if the host may have outlived its fencing.',
    file: 'src/host/replicas/loss.ts',
    from: '&& isProved &&',
    to: '&& true &&',
    caughtBy: {
      file: 'src/host/replicas/loss.test.ts',
      name: 'the loss counts until now if SBD did not run',
    },
  },
  {
    name: 'accepted-loss',
    promise: 'A replica loses no more than the admin has accepted.',
    file: 'src/host/failover/start/takeReplica.ts',
    from: 'obstacle !== undefined && lossS > (acceptedS ?? -1)',
    to: 'false',
    caughtBy: {
      file: 'src/host/replicas/replicaGuards.test.ts',
      name: 'a replica is not taken if it would lose more than the admin has accepted',
    },
  },
  {
    name: 'replica-source-lives',
    promise: 'A replica starts only if its source is confirmed to be off.',
    file: 'src/host/failover/start/handOver.ts',
    from: 'runsNothing(fate)',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/replicas.test.ts',
      name: 'a replica that is too old is named beforehand, and starts only on the word of an admin',
    },
  },
  {
    name: 'replica-of-rivals',
    promise: 'No replica starts while two copies claim to be the VM.',
    file: 'src/host/failover/start/takeReplica.ts',
    from: 'entry.rivals.length > 0',
    to: 'false',
    caughtBy: {
      file: 'src/host/replicas/replicaGuards.test.ts',
      name: 'a replica is not offered while two copies claim to be the VM',
    },
  },
  {
    name: 'replica-beside-esxi-vm',
    promise: 'A replica does not start while an ESXi host has the VM.',
    file: 'src/host/replicas/mustBeNowhere.ts',
    from: 'holder !== undefined',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/esxiReplicas.test.ts',
      name: 'a replica on n2 outlives the removal of its dead host',
    },
  },
  {
    name: 'replica-beside-clone',
    promise: 'A replica does not start beside a running clone.',
    file: 'src/host/replicas/mustBeNowhere.ts',
    from: 'running !== undefined',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/replicaRivals.test.ts',
      name: 'on ESXi > a VM that was moved from a retired host is reported, and its replica does not displace it',
    },
  },
  {
    name: 'replica-sender',
    promise: 'Only the host that has the VM writes to its replica.',
    file: 'src/host/backup/targets/replica/receiver.ts',
    from: 'await this.#mustBeSource(uuid, generation)',
    to: 'undefined',
    caughtBy: {
      file: 'src/host/replicas/replicaGuards.test.ts',
      name: 'a receiver takes a pass only from the host and the generation that the record names',
    },
  },
  {
    name: 'replica-after-revert',
    promise: 'A return to a snapshot outdates the replica.',
    file: 'src/host/actions/vms/changeSnapshot.ts',
    from: "await renewGeneration(host, vm, 'return to a snapshot')",
    to: 'undefined',
    caughtBy: {
      file: 'src/host/replicas/replicaGuards.test.ts',
      name: 'a replica from before a return to a snapshot does not start',
    },
  },
  {
    name: 'move-settled-undecided',
    promise: 'The old host keeps what it needs to finish a move until the order has decided where the VM is.',
    file: 'src/host/backup/replication/departure.ts',
    from: 'entry?.order?.next !== undefined',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/replication/departure.test.ts',
      name: 'the overlays stay while the order has not decided whether the VM has left',
    },
  },
  {
    name: 'disk-cut-while-running',
    promise: 'A disk that is cut short while its VM runs does not overwrite the replica.',
    file: 'src/host/backup/replication/shrinkingDisks.ts',
    from: 'file.size < (sizes.get(path) ?? 0)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/replication/shrinkingDisks.test.ts',
      name: 'disk 0 stays faulty after a cut, although its file grows again',
    },
  },
  {
    name: 'cut-disk-after-shutdown',
    promise: 'A disk that was cut short does not overwrite the replica once its VM is off.',
    file: 'src/host/backup/replication/ownDisks.ts',
    from: 'source.cutShort !== undefined',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/replication/shrinkingDisks.test.ts',
      name: 'disk 1 stays faulty after a cut, although its file grows again',
    },
  },
  {
    name: 'loss-by-a-lagging-keeper',
    promise: "A replica on KVM tells its whole loss although the keeper's clock lags.",
    file: 'src/host/vmware/failover/fromReplica.ts',
    from: 'replica?.onKvm && replica.lossS',
    to: 'undefined',
    caughtBy: {
      sequence:
        'esxi local autostart protected boards replica replica-on-kvm; 0s clock-back n1 90s; 45s kill e1',
      rule: 'writes-lost',
    },
  },
  {
    name: 'loss-by-the-next-keeper',
    promise:
      "The next keeper tells the whole loss of a replica although its clock lags behind the last one's.",
    file: 'src/host/replicas/otherClocks.ts',
    from: 'noted?.bootId !== moment.bootId',
    to: 'noted !== null',
    caughtBy: {
      sequence:
        'esxi local autostart protected boards replica; 0s clock-back n2 90s; 45s kill n1; 0s kill e1; 70s nothing',
      rule: 'writes-lost',
    },
  },
];
