import type { Mutation } from '../mutation.ts';

export const replicaStates: Mutation[] = [
  {
    name: 'replica-proof-at-start',
    promise: 'A replica starts only if its images are those of its record.',
    file: 'src/host/backup/targets/replica/proof.ts',
    from: 'if (held.doubt === undefined) return held;',
    to: 'return held;',
    caughtBy: {
      file: 'test/scenarios/replicaProof.test.ts',
      name: 'a start checks the images itself, and they count again once the right ones are back',
    },
  },
  {
    name: 'replica-stamp',
    promise: 'Only the image that a pass has written gets its stamp.',
    file: 'src/host/backup/targets/replica/proof.ts',
    from: 'opened.get(file)?.inode === found?.inode',
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/targets/replica/proof.test.ts',
      name: 'an image that has taken the place of a written one gets no stamp',
    },
  },
  {
    name: 'below-mount-point',
    promise: 'Nothing is written below a mount point whose disk is missing.',
    file: 'src/host/replicas/mountPoints.ts',
    from: 'own?.folder !== above?.folder',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/replicaProof.test.ts',
      name: 'nothing is written below a mount point whose disk comes late, if its replica lay there',
    },
  },
  {
    name: 'hand-over-stops-vm',
    promise: 'A host hands a VM over only after it has stopped it.',
    file: 'src/host/vm-start/handOver.ts',
    from: 'if (runs && mark !== undefined)',
    to: 'if (false)',
    caughtBy: {
      file: 'test/scenarios/startStates.test.ts',
      name: 'a VM that its host cannot stop does not start a second time',
    },
  },
  {
    name: 'last-pass-at-shutdown',
    promise: 'A host that shuts down waits for its last passes.',
    file: 'src/host/migration/lastPasses.ts',
    from: 'awaited.length === 0',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/startStates.test.ts',
      name: 'a clean shutdown leaves no VM down, and loses no write, although its last pass takes minutes',
    },
  },
  {
    name: 'replica-kept-at-shutdown',
    promise: 'A state that has never started does not replace the replica when its host shuts down.',
    file: 'src/host/backup/replication/unstartedStates.ts',
    from: 'this.#waiting.has(copyId)',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/startStates.test.ts',
      name: 'a reboot after a roll-back that fails to start keeps the replica too',
    },
  },
  {
    name: 'doubt-reaches-sender',
    promise: 'A replica that was found changed no longer counts as protection.',
    file: 'src/host/backup/replication/sender.ts',
    from: '?.doubtedBy(name)',
    to: '',
    caughtBy: {
      file: 'test/scenarios/startStates.test.ts',
      name: 'a replica that is lost while no pass can begin no longer counts',
    },
  },
  {
    name: 'last-old-disks-named',
    promise: 'Before old disks are given up, Minime says if they are all that is left.',
    file: 'src/contract/vm/replicas.ts',
    from: 'isReplicated && !hasReplica',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/startStates.test.ts',
      name: 'after a second failure, the old disks of the returned host are listed, and start',
    },
  },
  {
    name: 'old-disks-accepted-loss',
    promise: 'Old disks start only within the loss that the admin has accepted.',
    file: 'src/host/vm-start/takeOldDisks.ts',
    from: 'lossS > acceptedS',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/startStates.test.ts',
      name: 'old disks do not start if they would lose more than the admin has accepted',
    },
  },
  {
    name: 'old-disks-released',
    promise: 'Old disks become the VM only after its host has stopped it.',
    file: 'src/host/vm-start/takeOldDisks.ts',
    from: 'release: (mark) => mustBeReleased(host, entry, mark)',
    to: 'release: async () => undefined',
    caughtBy: {
      file: 'test/scenarios/startStates.test.ts',
      name: 'a living host whose disk is dead stops its VM before the old disks start',
    },
  },
  {
    name: 'old-disks-last-state',
    promise: 'Old disks stay while no host has the VM.',
    file: 'src/host/backup/replication/oldDisks.ts',
    from: 'await hasNewerState(host, uuid)',
    to: 'true',
    caughtBy: {
      file: 'src/host/replicas/replicaGuards.test.ts',
      name: 'the disks from before a failover stay until their date, and while a VM has them attached',
    },
  },
  {
    name: 'old-disks-without-replica',
    promise: 'Old disks of a replicated VM stay until it has a replica again.',
    file: 'src/host/backup/replication/oldDisks.ts',
    from: 'if (await isReplicated(host, uuid)) return [',
    to: 'if (false) return [',
    caughtBy: {
      file: 'src/host/replicas/replicaGuards.test.ts',
      name: 'old disks stay beyond their date if the VM has no replica yet',
    },
  },
  {
    name: 'old-disks-snapshots',
    promise: 'Old disks stay if only they have the snapshots of the VM.',
    file: 'src/host/backup/replication/oldDisks.ts',
    from: 'set.state?.hasSnapshots === true',
    to: 'false',
    caughtBy: {
      file: 'src/host/replicas/replicaGuards.test.ts',
      name: 'old disks stay beyond their date if only they have its snapshots',
    },
  },
  {
    name: 'hand-over-healthy',
    promise: 'A host does not give up a VM that runs from sound disks.',
    file: 'src/host/vm-start/handOver.ts',
    from: 'runs && diskFault === undefined',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/startStates.test.ts',
      name: 'a living host whose disk is dead says so within a minute, and hands its VM over',
    },
  },
  {
    name: 'hand-over-elsewhere',
    promise: 'No replica starts while another host has the copy that is the VM.',
    file: 'src/host/vm-start/handOver.ts',
    from: 'elsewhere !== undefined',
    to: 'false',
    caughtBy: {
      file: 'test/scenarios/replicaRivals.test.ts',
      name: 'on KVM > an export does not replace the replica of a dead host',
    },
  },
  {
    name: 'replica-start-in-maintenance',
    promise: 'An admin starts no replica on a host in maintenance.',
    file: 'src/host/vm-actions/replicaActions.ts',
    from: 'await mustAcceptVms(host, vm.name)',
    to: 'undefined',
    caughtBy: {
      file: 'test/scenarios/startStates.test.ts',
      name: 'the replica of a VM that a living host no longer has is called all that is left, and starts',
    },
  },
  {
    name: 'hand-over-without-successor',
    promise: 'A host gives its VM up only for the successor that the record of copies names.',
    file: 'src/host/vm-start/handOver.ts',
    from: 'mark !== undefined && entry?.order?.next?.id !== mark',
    to: 'false',
    caughtBy: {
      file: 'src/host/vm-start/stateGuards.test.ts',
      name: 'a host forces its VM off only for the successor that the record names',
    },
  },
  {
    name: 'old-disks-of-rivals',
    promise: 'Old disks do not start while two copies claim to be the VM.',
    file: 'src/host/vm-start/takeOldDisks.ts',
    from: 'entry.rivals.length > 0',
    to: 'false',
    caughtBy: {
      file: 'src/host/vm-start/stateGuards.test.ts',
      name: 'old disks are not offered while two copies claim to be the VM',
    },
  },
  {
    name: 'orphan-generation',
    promise: 'A VM that no ESXi host has is offered no replica of an earlier generation.',
    file: 'src/host/vmware/acceptLoss.ts',
    from: '&& each.held?.generation === generationIn(copies.get(uuid))',
    to: '',
    caughtBy: {
      file: 'src/host/vm-start/stateGuards.test.ts',
      name: 'the replica of a VM that no ESXi host has is offered only if it is of the present generation',
    },
  },
  {
    name: 'replica-start-without-quorum',
    promise: 'An admin cannot start a replica on a host without quorum.',
    file: 'src/host/vm-actions/replicaActions.ts',
    from: "await mustHaveQuorum(host, 'start replicas')",
    to: 'undefined',
    caughtBy: {
      file: 'src/host/vm-start/stateGuards.test.ts',
      name: 'an admin starts a replica only on a host with quorum',
    },
  },
];
