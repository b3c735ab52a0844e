import { witnessTimes } from '../../../../../contract/cluster/fencingTime.ts';
import type { WitnessState } from '../../../../ports/clusterEngine.ts';
import type { Runner } from '../../../../ports/runner.ts';

/** What is known of `corosync-qdevice`, which asks the witness for its vote. */
export interface WitnessClient {
  /** A client that is `unanswered` may still cast the vote. */
  state: WitnessState['client'];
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
  const connection = /^State:\s+(.*)$/m.exec(status)?.[1];
  const isAnswered = connection === 'Connected' && receivedMs < silentMs;
  return {
    state: connection === undefined ? 'stopped' : isAnswered ? 'answered' : 'unanswered',
    dropsVote: /^Algorithm:\s+Fifty/m.test(status),
  };
}

export async function askWitness(runner: Pick<Runner, 'must'>, isAsked: boolean): Promise<void> {
  const unit = 'corosync-qdevice.service';
  // systemd refuses to start a unit that has been started several times in quick succession.
  if (isAsked) await runner.must(['systemctl', 'reset-failed', unit]);
  await runner.must(['systemctl', isAsked ? 'start' : 'stop', unit]);
}

/**
 * Corosync expects the vote of a configured witness, whatever `corosync-quorumtool -e` says. So its configuration is
 * changed in memory. It disables a witness that leaves the hosts fewer than two expected votes, which sets the order.
 */
export async function countWitness(runner: Pick<Runner, 'must'>, isCounted: boolean): Promise<void> {
  const set = (key: string, votes: number): Promise<unknown> =>
    runner.must(['corosync-cmapctl', '-s', key, 'u32', String(votes)]);
  if (!isCounted) await set('quorum.device.votes', 0);
  await set('quorum.expected_votes', isCounted ? 3 : 1);
  if (isCounted) await set('quorum.device.votes', 1);
}
