import { type EngineState } from '../../../ports/clusterEngine.ts';
import type { Runner } from '../../../ports/runner.ts';

const units = ['corosync.service', 'sbd.service', 'pacemaker.service'];

/**
 * systemd gives up for good once a service has failed to start, as SBD does without its disk and Corosync without its
 * address. See `ClusterEngine`.
 */
export async function retryStartup(runner: Pick<Runner, 'run' | 'must'>): Promise<string[]> {
  const states = (await runner.run(['systemctl', 'is-active', ...units])).stdout.split('\n');
  const failed = units.filter((_, index) => states[index] === 'failed');
  if (failed.length === 0 || states.includes('deactivating')) return failed;
  // Otherwise systemd refuses after some failures in quick succession.
  await runner.must(['systemctl', 'reset-failed', ...failed]);
  // Pacemaker requires the others. SBD refuses to be started by name.
  await runner.must(['systemctl', 'start', '--no-block', 'pacemaker.service']);
  return failed;
}

/** After a boot, Corosync waits for all votes. Two hosts that see each other need not wait for their witness. */
export async function doWithoutWitness(
  runner: Pick<Runner, 'must'>,
  { quorate, witness, members }: EngineState,
): Promise<void> {
  if (!quorate && witness !== undefined && members.every(({ online }) => online)) await stopWaiting(runner);
}

export async function stopWaiting(runner: Pick<Runner, 'must'>): Promise<void> {
  await runner.must(['corosync-cmapctl', '-s', 'quorum.cancel_wait_for_all', 'u8', '1']);
}
