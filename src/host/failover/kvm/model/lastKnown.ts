import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';

/**
 * Finds the VMs that ran on a host after an earlier failover, but were never handed over to that host, e.g.
 * because its quorum disk could not be written. Possibly no journal shows such a VM, so a new round looks for
 * the VM on that host before it plans a start.
 *
 * Returns the host by the VM's uuid. The newest record that has a result for the VM decides, so `records`
 * must be sorted newest first.
 */
export function lastKnownHosts(records: readonly FailoverRecord[]): Map<string, string> {
  const decided = new Set<string>();
  const hosts = new Map<string, string>();
  for (const { vms } of records) {
    for (const { uuid, outcome, host, handedOver } of vms) {
      // A record in which the VM was not wanted, or is still pending, does not say where the VM is.
      if (decided.has(uuid) || outcome === 'not-wanted' || outcome === 'pending') continue;
      decided.add(uuid);
      const runs = outcome === 'running' || outcome === 'running-elsewhere';
      if (runs && host !== undefined && !handedOver) hosts.set(uuid, host);
    }
  }
  return hosts;
}
