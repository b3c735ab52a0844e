import type { Finding } from '../../contract/finding.ts';
import type { VmsSection } from '../../contract/host-api/hostState.ts';
import type { ClusterVmware } from '../site/vmware.ts';
import { namesOf } from './risk.ts';
import type { SiteVm } from './siteVms.ts';
/** VMs that may be down although no host reports a problem. A protected VMware host reports its lost storage itself. */
export function stateProblems(
  vms: readonly SiteVm[],
  sections: readonly VmsSection[],
  site: ClusterVmware | undefined,
): Finding[] {
  const unguarded = new Set(site?.vms.flatMap(({ uuid, host }) => (host.known.protected ? [] : uuid)));
  const halted = vms.filter(
    ({ uuid, isWanted, isRunning }) => isWanted && isRunning === false && unguarded.has(uuid),
  );
  const unknown = sections.flatMap((section) => section.vms.filter(({ state }) => state === 'unknown'));
  const found: Finding[] = [];
  if (halted.length > 0)
    found.push({
      id: 'vmware-vms-halted',
      severity: 'error',
      title: `${namesOf(halted)}: powered on, but halted`,
      cause: 'A datastore is lost, or VMware waits for an answer.',
      remedy: 'Look at these VMs in VMware.',
    });
  if (unknown.length > 0)
    found.push({
      id: 'vms-state-unknown',
      severity: 'warning',
      title: `${namesOf(unknown)}: libvirt reports no state`,
      remedy: 'See virsh list --all on the host.',
    });
  return found;
}
