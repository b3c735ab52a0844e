import { join } from 'node:path';
import type { Finding } from '../../contract/finding.ts';
import { minuteMs } from '../../util/units.ts';
import { firstOf } from '../../util/words.ts';
import { readLeaving } from '../cluster/run-files/siteStop.ts';
import type { Host } from '../host.ts';
import { writeUntilReboot } from '../util/atomicFile.ts';
import { readIfExists } from '../util/filesIfThere.ts';
import { lastWantedVms } from './keeperState.ts';

/* Only agents report a missing keeper. So whoever reads the status must notice an agent that was killed, or did not start at boot. */

/** Many polls, even if each runs into its time limits. */
const downAfterMs = 5 * minuteMs;

/** In a folder that no console watches. */
const pathOf = (host: Host): string => join(host.paths.run, 'standby', 'polled');

export const notePoll = (host: Host): Promise<void> =>
  writeUntilReboot(pathOf(host), String(host.clock.now()));

export async function isAgentDown(host: Host, showsKeeper: boolean): Promise<boolean> {
  // The agent of a host that shuts down ends its polls on purpose.
  if ((await readLeaving(host)) !== undefined) return false;
  const noted = await readIfExists(pathOf(host));
  // The agent of 0.3.0 notes no polls.
  if (noted === undefined && showsKeeper) return false;
  const polledAt = Number(noted ?? (await host.machine.identity()).bootedAt);
  return host.clock.now() - polledAt > downAfterMs;
}

export async function agentDown(host: Host, self: string): Promise<Finding> {
  return {
    id: 'vmware-no-keeper',
    severity: 'warning',
    host: self,
    title: `The agent of ${self} does not run. Unless that of another host does, VMs on VMware are neither restarted nor backed up.`,
    remedy: `Finish any change of the cluster that was cut short, or start minime-agent. ${await whatToWatch(host)}`,
  };
}

export const unwatchedInPause = async (host: Host): Promise<Finding> => ({
  id: 'ha-pause-vmware-unwatched',
  severity: 'warning',
  title: 'During the pause, Minime does not notice if a VM on VMware goes down.',
  remedy: `Resume high availability when you are done. ${await whatToWatch(host)}`,
});

export async function whatToWatch(host: Host): Promise<string> {
  const vms = await lastWantedVms(host).catch(() => []);
  return `Until then, watch ${firstOf(vms, 100) || 'these VMs'} in VMware.`;
}
