import { lossInWords, type ReplicaWish } from '../../../contract/vm/replicas.ts';
import { count } from '../../../util/words.ts';

const these = (names: readonly string[]): string =>
  names.length === 1 ? names.join() : count(names.length, 'VM');

export const texts = {
  title: 'Replica',
  wouldLose: (seconds: number) => `would lose ${lossInWords(seconds)}`,
  copying: (to: string, share: number) => `copying to ${to}: ${Math.floor(100 * share)} %`,
  progress: (to: string) => `Copy to ${to}`,
  on: (peer: string, seconds: number) => `On ${peer}: would lose ${lossInWords(seconds)}`,
  notReady: 'None could start yet',
  unknown: 'Its host does not report it',
  none: 'Its disks are only on its host. With a replica, it can fail over and move.',
  wish: ({ intervalS, mostLossS }: ReplicaWish) =>
    `Renewed every ${lossInWords(intervalS)}, except during a backup of the VM. A failover that would lose more than ${lossInWords(mostLossS)} waits for you.`,
  offer: (names: readonly string[]) => `Without a replica, ${these(names)} on local disks cannot fail over.`,
  replicate: 'Replicate…',
  change: 'Change…',
  set: {
    title: (names: readonly string[]) => `Replicate ${these(names)}`,
    meaning:
      'Another host keeps a copy of the disks, which takes as much room there. A failover loses the last writes, and leaves snapshots behind.',
    action: 'Replicate',
    save: 'Save',
    interval: 'Interval in seconds',
    mostLoss: 'Most that a failover may lose, in seconds',
    mostLossHelp: 'Beyond this, it waits for you. A replica also ages while its VM is backed up.',
    peer: 'Host for the replica',
    anyPeer: 'Minime chooses one with room',
    limit: 'Rate limit of each host, in MiB/s',
    limitHelp: 'For all its replicas together. 0 means none.',
    range: (least: number, most: number) => `Enter a whole number from ${least} to ${most}.`,
  },
  end: {
    button: 'Delete replica…',
    title: (vm: string) => `Delete the replica of ${vm}?`,
    meaning: 'The VM is not touched, but stays down if its host fails. Check that its own disks work.',
    action: 'Delete replica',
  },
  start: {
    button: (vm: string) => `Start ${vm} from its replica…`,
    title: (vm: string, host: string) => `Start ${vm} from its replica on ${host}?`,
    asking: 'Finding out what that would lose.',
    loss: (seconds: number) => `It loses up to ${lossInWords(seconds)} of its last writes.`,
    otherwise: (host: string, dropsThem: boolean) =>
      `To lose nothing, bring ${host} back instead. If it returns later, it keeps the old disks${dropsThem ? ' for a week' : ''}.`,
    action: 'Accept the loss and start',
  },
  old: {
    kept: (host: string, until: string) => `${host} keeps the disks from before a failover until ${until}:`,
    button: 'Give them up…',
    title: (host: string) => `Give up the old disks on ${host}?`,
    meaning: 'Only they have the writes that a failover has lost.',
    action: 'Give them up',
  },
};
