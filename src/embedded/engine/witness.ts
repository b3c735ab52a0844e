import type { WitnessState } from '../../host/ports/clusterEngine.ts';
import type { Boot } from '../world/boot.ts';

/** What `corosync-qdevice` and votequorum keep about the witness on one host. */
export interface WitnessClient {
  isRunning: boolean;
  /** False while Corosync's configuration gives the witness no vote. */
  isCounted: boolean;
  /** True while one vote is expected. Corosync raises that by itself when the partner joins. */
  votesAlone: boolean;
  /** The witness does not reconsider a refusal until the client connects anew, or the members change. */
  isRefused: boolean;
  /** The side in which this host has quorum with the witness's vote. Empty if it has not. */
  votedIn: readonly Boot[];
}

/** Does the work of `corosync-qnetd` and its clients for two hosts, with the algorithm `lms`. */
export class Witness {
  readonly #reaches: (host: string) => boolean;
  readonly #clients = new WeakMap<Boot, WitnessClient>();
  /** The one of two halves that has the vote. */
  #votedFor: Boot | undefined;

  constructor(reaches: (host: string) => boolean) {
    this.#reaches = reaches;
  }

  /** The client starts together with Corosync. */
  join(boot: Boot): void {
    this.#clients.delete(boot);
  }

  clientOf(boot: Boot): WitnessClient {
    const client = this.#clients.get(boot) ?? {
      ...{ isRunning: true, isCounted: true },
      ...{ votesAlone: false, isRefused: false, votedIn: [] },
    };
    this.#clients.set(boot, client);
    return client;
  }

  /**
   * Of two halves, the one that has the vote keeps it, and after a split the first gets it. Of two that connect at the
   * same time, either may be quicker, so the one without quorum is.
   */
  elect(sides: readonly (readonly Boot[])[], hasQuorum: (boot: Boot) => boolean): void {
    const asking = sides
      .flatMap((side) => (side.length === 1 ? side : []))
      .filter((boot) => this.#isAnswered(boot));
    const open = asking.filter((boot) => !this.clientOf(boot).isRefused);
    this.#votedFor =
      open.find((boot) => boot === this.#votedFor) ?? open.find((boot) => !hasQuorum(boot)) ?? open[0];
    for (const side of sides)
      for (const boot of side) {
        const client = this.clientOf(boot);
        client.isRefused = asking.includes(boot) && boot !== this.#votedFor;
        client.votesAlone &&= side.length === 1;
      }
  }

  voteFor(side: readonly Boot[]): 0 | 1 {
    const hasVote = (boot: Boot): boolean =>
      this.#isAnswered(boot) ? side.length > 1 || boot === this.#votedFor : this.#keepsVote(boot, side);
    return side.some(hasVote) ? 1 : 0;
  }

  /** When the partner joins, a kept vote may be gone before the partner's is counted. */
  dropsVoteAtJoin(boot: Boot, side: readonly Boot[]): boolean {
    return this.clientOf(boot).votedIn.length === 1 && side.length > 1 && !this.#isAnswered(boot);
  }

  stateOf(boot: Boot, side: readonly Boot[]): Omit<WitnessState, 'address'> {
    const { isRunning, isCounted } = this.clientOf(boot);
    const isAnswered = this.#isAnswered(boot);
    return {
      votes: isAnswered && (!isCounted || this.voteFor(side) === 1),
      client: isAnswered ? 'answered' : isRunning ? 'unanswered' : 'stopped',
      ...(!isCounted && { isUncounted: true }),
    };
  }

  #isAnswered(boot: Boot): boolean {
    return this.clientOf(boot).isRunning && this.#reaches(boot.host);
  }

  /** A host with quorum keeps the vote of a silent witness until the members change. */
  #keepsVote(boot: Boot, side: readonly Boot[]): boolean {
    const { isRunning, votedIn } = this.clientOf(boot);
    return isRunning && votedIn.length === side.length && votedIn.every((member) => side.includes(member));
  }
}
