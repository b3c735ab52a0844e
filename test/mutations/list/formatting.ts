import type { Mutation } from '../mutation.ts';

export const formatting: Mutation[] = [
  {
    name: 'format-over-data',
    promise: 'A disk with data never becomes a quorum disk.',
    file: 'electron/console/deploy/plan/quorumDisks.ts',
    from: "content.kind !== 'other'",
    to: 'true',
    caughtBy: {
      file: 'electron/console/deploy/plan/quorumDisks.test.ts',
      name: 'an image that has got data since the checks is not formatted',
    },
  },
  {
    name: 'format-through-link',
    promise: 'No file is formatted through a link.',
    file: 'electron/console/deploy/plan/quorumDisks.ts',
    from: 'await refuseLink(plan.leader, unfinished, probe);',
    to: '',
    caughtBy: {
      file: 'electron/console/deploy/plan/quorumDisks.test.ts',
      name: 'an image is not formatted through a link',
    },
  },
  {
    name: 'wipe-foreign-disk',
    promise: 'Only a quorum disk of this cluster is erased.',
    file: 'electron/console/deploy/removal/wipe.ts',
    from: ".kind !== 'ours',\n      interruptible",
    to: ".kind === 'missing',\n      interruptible",
    caughtBy: {
      file: 'electron/console/deploy/plan/quorumDisks.test.ts',
      name: 'an image with other data is not erased with the cluster',
    },
  },
  {
    name: 'format-vm-disk',
    promise: 'The disk of a VM is never formatted for backups.',
    file: 'src/host/backup/targets/cluster-disk/sharedDisks.ts',
    from: 'vmDisks.includes(path)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/cluster-disk/sharedDisks.test.ts',
      name: 'disks for backups > are not offered if the disk of one host is the disk of a VM',
    },
  },
  {
    name: 'format-used-disk',
    promise: 'A disk in use is never formatted for backups.',
    file: 'src/host/backup/targets/cluster-disk/sharedDisks.ts',
    from: "usedBy === undefined ? { holds: 'nothing' } : undefined",
    to: "{ holds: 'nothing' }",
    caughtBy: {
      file: 'src/host/backup/targets/cluster-disk/sharedDisks.test.ts',
      name: 'disks for backups > are not offered if the disk of one host is in use',
    },
  },
  {
    name: 'format-disk-with-data',
    promise: 'A disk with data is never formatted for backups.',
    file: 'src/host/backup/targets/cluster-disk/sharedDisks.ts',
    from: 'if (signature === undefined) return',
    to: "if (signature?.type !== 'xfs') return",
    caughtBy: {
      file: 'src/host/backup/targets/cluster-disk/sharedDisks.test.ts',
      name: 'disks for backups > are not offered if the disk of one host holds something',
    },
  },
  {
    name: 'release-needed-disk',
    promise: 'A backup disk stays while a VM runs from it.',
    file: 'src/host/backup/schedule/clusterDisks.ts',
    from: 'reader !== undefined',
    to: 'false',
    caughtBy: {
      file: 'src/host/api/cli/backup/diskCommands.test.ts',
      name: 'a backup disk that no host has mounted is released only if no VM of any host needs it',
    },
  },
  {
    name: 'deployment-guard',
    promise: 'A deployment runs no command whose guard refuses.',
    file: 'electron/console/deploy/execute/applyStep.ts',
    from: 'await command.guard?.(probe);',
    to: '',
    caughtBy: {
      file: 'electron/console/deploy/execute/execute.test.ts',
      name: 'execution > does not run a command if its guard refuses',
    },
  },
  {
    name: 'wipe-foreign-poison-pill',
    promise: 'A removal erases no poison-pill disk of other hosts.',
    file: 'electron/console/deploy/removal/wipe.ts',
    from: 'foreignSlots(content.header, nodeNames).length > 0',
    to: 'false',
    caughtBy: {
      file: 'electron/console/deploy/facts/diskContent.system.test.ts',
      name: 'removal erases only its own poison-pill disk, and reports one that it cannot read',
    },
  },
  {
    name: 'wipe-disk-of-lost-host',
    promise: 'The quorum disk of a host that is gone is kept.',
    file: 'electron/console/deploy/membership/leave.ts',
    from: 'keepsDisk || isUnknown',
    to: 'isUnknown',
    caughtBy: {
      file: 'electron/console/deploy/membership/preview.test.ts',
      name: 'keeps the quorum disk of a host that is gone: VMs that were not restarted are defined only there',
    },
  },
];
