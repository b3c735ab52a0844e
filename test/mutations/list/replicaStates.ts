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
];
