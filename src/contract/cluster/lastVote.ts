import { MinimeError } from '../errors.ts';
import { type ClusterSection } from './clusterState.ts';

type Votes = Pick<ClusterSection, 'quorate' | 'votes' | 'witness'> & {
  members: readonly { online: boolean }[];
};

/** True if the other members lose quorum when any one leaves. Of two hosts without a witness, one keeps it. */
export function needsEveryVote({ quorate, votes, witness, members }: Votes): boolean {
  const others = members.filter(({ online }) => online).length - 1;
  if (!quorate || others < 1) return false;
  return witness === undefined ? members.length > 2 && others < (votes?.needed ?? 0) : !witness.votes;
}

export const bringBackVotes = ({ witness }: Pick<Votes, 'witness'>): string =>
  `Bring back ${witness === undefined ? 'the hosts that are down' : `the witness ${witness.address}`} first.`;

/** Before a host is taken down on purpose. Without a disk, SBD resets a host that loses quorum. */
export function mustSpareTheOthers(
  target: string,
  cluster: Votes & { fencing: Pick<ClusterSection['fencing'], 'method'> },
): void {
  if (cluster.fencing.method === 'sbd-watchdog' && needsEveryVote(cluster))
    throw new MinimeError({
      kind: 'conflict',
      message: `${target} stays up: without it, the other hosts would reset themselves, with their VMs.`,
      cause: 'They have quorum only with its vote.',
      remedy: `${bringBackVotes(cluster)} To switch the whole site off, choose “Shut the site down”.`,
    });
}

export const returnOneByOne =
  'Switch the missing hosts on one at a time, each with its heartbeat links connected. Together and cut off from this host, they would be a majority that starts old copies of its VMs.';

/** True if this side has no quorum, but would get it once all missing hosts are confirmed to be off. */
export const mayGoOnAlone = ({ engine, quorate, pause, members }: ClusterSection): boolean =>
  engine === 'running' && !quorate && pause === undefined && members.length > 2;

/** What an admin must know before a minority of three or more hosts goes on alone. */
export const goingOnAlone = `Once all missing hosts are confirmed to be off, the rest goes on without their votes. It lacks whatever they did after it last saw them. ${returnOneByOne}`;

/** The same for one of two hosts. The other may have noted that it is the survivor, and goes on at its next boot. */
export const goingOnWithoutPartner =
  'Later, switch the missing host on only while this one runs, with its heartbeat links connected. Alone, it may start old copies of the VMs.';
