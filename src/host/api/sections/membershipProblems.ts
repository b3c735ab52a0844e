import type { Finding } from '../../../contract/finding.ts';
import type { HostConfig } from '../../../contract/host-api/manifest.ts';

/** What a change of the hosts, the witness or the fencing has left for the admin to do. Pure. */
export function membershipProblems(config: HostConfig | undefined): Finding[] {
  if (config?.unfinishedChange !== undefined)
    return [
      {
        id: 'change-unfinished',
        severity: 'warning',
        title: 'A change of the cluster has not ended.',
        cause: `“${config.unfinishedChange}” is in progress, or was interrupted. VMs may be unprotected until it ends.`,
        remedy: 'If no console is working on it, choose “Finish the change”. Any console can do that.',
      },
    ];
  if (config?.awaitsThirdVote !== true) return [];
  return [
    {
      id: 'watchdog-awaits-third',
      severity: 'warning',
      title: 'No failover begins until an admin confirms that the host is off.',
      cause: 'Two hosts without a witness cannot be fenced by their watchdogs.',
      remedy: 'Choose “Add a witness” or “Add a host”. Either makes failovers automatic again.',
    },
  ];
}
