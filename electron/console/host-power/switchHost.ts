import type { HostPowerAction } from '../../../src/contract/console-api/calls/clusterCalls.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { EmbeddedCluster } from '../embedded/embeddedCluster.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import { until } from './until.ts';

/** Reboots a machine or shuts it down cleanly. Resolves once the machine has accepted the command. */
export type SwitchHost = (
  session: HostSession,
  action: HostPowerAction,
  options: { node: string; signal: AbortSignal },
) => Promise<void>;

const commands: Record<HostPowerAction, string> = { reboot: 'reboot', 'shut-down': 'poweroff' };
const downMs = 30 * 60_000;

export const switchHost: SwitchHost = async (session, action) => {
  const remote = session.remote();
  try {
    await remote.run(['systemctl', commands[action]], { asRoot: true });
  } catch (error) {
    // The machine may be down before it answers.
    if (!(error instanceof MinimeError && error.kind === 'unreachable')) throw error;
  }
};

/** Embedded hosts have a power button instead of systemd. */
export const switchEmbedded =
  (embedded: Pick<EmbeddedCluster, 'act' | 'view'>): SwitchHost =>
  async (_session, action, { node, signal }) => {
    await embedded.act({ kind: 'shut-down-host', host: node });
    if (action === 'shut-down') return;
    const isOff = () => embedded.view()?.hosts.find(({ name }) => name === node)?.power === 'off';
    await until(isOff, { withinMs: downMs, signal }, `${node} has not shut down.`);
    await embedded.act({ kind: 'boot-host', host: node });
  };
