import { lossInWords, type ReplicaWish } from '../../../contract/vm/replicas.ts';
import type { StartState } from '../../../contract/vm/startStates.ts';
import { count } from '../../../util/words.ts';

const these = (names: readonly string[]): string =>
  names.length === 1 ? names.join() : count(names.length, 'VM');

export const texts = {
  title: 'Replica',
  wouldLose: (seconds: number) => `would lose ${lossInWords(seconds)}`,
  behind: (seconds: number) => `its replica is up to ${lossInWords(seconds)} behind`,
  copying: (to: string, share: number) => `copying to ${to}: ${Math.floor(100 * share)} %`,
  progress: (to: string) => `Copy to ${to}`,
  on: (peer: string, seconds: number) => `On ${peer}, up to ${lossInWords(seconds)} behind`,
  wayOut: (peer: string, seconds: number) =>
    `You can start its replica on ${peer}, which would lose ${lossInWords(seconds)}`,
  notReady: 'No replica is ready yet',
  unknown: 'Its host does not report it',
  none: 'Its disks are only on its host. With a replica, it can fail over and move.',
  wish: ({ intervalS, mostLossS }: ReplicaWish) =>
    `The replica is updated every ${lossInWords(intervalS)}, except during a backup of the VM. A failover that would lose more than ${lossInWords(mostLossS)} waits for your decision.`,
  offer: (names: readonly string[]) => `${these(names)} cannot fail over: local disks need a replica.`,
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
    mostLossHelp:
      'A failover that would lose more waits for your decision. A replica also ages while its VM is backed up.',
    peer: 'Host for the replica',
    anyPeer: 'Minime chooses one with room',
    limit: 'Rate limit of each host, in MiB/s',
    limitHelp: 'For all its replicas together. 0 means no limit.',
  },
  end: {
    button: 'Delete replica…',
    title: (vm: string) => `Delete the replica of ${vm}?`,
    action: 'Delete replica',
  },
  start: {
    button: (vm: string) => `Start ${vm} from its replica…`,
    otherButton: (vm: string) => `Start ${vm} from an earlier state…`,
    title: (vm: string) => `Start ${vm} from another state?`,
    states: 'It can start from',
    state: ({ lossS, note }: StartState, time: string, older: number) =>
      [
        `As of ${time}. It would lose up to ${lossInWords(lossS)}.`,
        note,
        older > 0 && `That place also has ${count(older, 'older one')}.`,
      ]
        .filter(Boolean)
        .join(' '),
    listing: 'Looking in the repositories and vaults.',
    none: (vm: string) => `Minime finds no other state of ${vm}. Bring its host or its disks back.`,
    toRestore: 'Go on to the restore',
    asking: 'Finding out what that would lose.',
    loss: (seconds: number) => `It loses up to ${lossInWords(seconds)} of its last writes.`,
    otherwise:
      'To lose nothing, bring its host back instead. If the host returns later, it keeps the old disks for at least a week.',
    action: 'Accept the loss and start',
  },
  old: {
    kept: (host: string, until: string) => `${host} keeps the disks from before a failover until ${until}:`,
    keptLonger: (host: string, why: string) =>
      `${host} keeps the disks from before a failover, because ${why}:`,
    button: 'Give them up…',
    title: (host: string) => `Give up the old disks on ${host}?`,
    action: 'Give them up',
  },
};
