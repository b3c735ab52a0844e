import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';

/**
 * Returns, by uuid, the host on which a VM was running without having been handed over to it, according to
 * the newest record that has the VM. Such a host still has the VM, but its quorum disk could not be written,
 * so possibly no journal shows the VM. `records` must be sorted newest first.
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
