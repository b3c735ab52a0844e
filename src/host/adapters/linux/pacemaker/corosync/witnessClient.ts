import { witnessTimes } from '../../../../../contract/cluster/fencingTime.ts';

/** What is known of `corosync-qdevice`, which asks the witness for its vote. */
export interface WitnessClient {
  /** False if the witness has stopped answering. The client may still cast its vote then. */
  isAnswered: boolean;
  /** True if it has the algorithm `ffsplit`, with which it drops the vote as soon as the witness is silent. */
  dropsVote: boolean;
}

/** The client calls the witness at intervals of 0.8 timeouts, and misses an answer when the next call is due. */
const silentMs = 2 * 0.8 * witnessTimes.timeoutMs;

/**
 * Parses `corosync-qdevice-tool -s`, and `ss --info` for the connection to the witness. With `lms`, the client
 * stays "Connected" until TCP gives up, which takes a quarter of an hour. So the time since it last received
 * anything counts too. `ss` leaves that out if it is zero.
 */
export function parseWitnessClient(status: string, socket: string): WitnessClient {
  const receivedMs = Number(/\blastrcv:(\d+)/.exec(socket)?.[1] ?? 0);
  return {
    isAnswered: /^State:\s+Connected/m.test(status) && receivedMs < silentMs,
    dropsVote: /^Algorithm:\s+Fifty/m.test(status),
  };
}
