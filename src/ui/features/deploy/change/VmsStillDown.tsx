import { selectIncidents, vmsWaitingFor } from '../../../../health/problems/incidents.ts';
import { selectVmRows, vmRowsOf } from '../../../../health/site/vms.ts';
import { FindingList } from '../../../components/findings/FindingLine.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';

/** The failover of a host ends with its removal, so the admin must know which VMs it has not started. */
export function VmsStillDown({ clusterId, leaving }: { clusterId: string; leaving: readonly string[] }) {
  const rows = vmRowsOf(useConsole(selectVmRows), clusterId);
  const incidents = useConsole(selectIncidents)[clusterId] ?? [];
  const findings = leaving.flatMap((host) => {
    const failed = incidents
      .filter(({ absent }) => absent.includes(host))
      .flatMap(({ vms }) => vms.filter(({ state }) => state === 'down' || state === 'waiting'));
    // A pause has no incidents.
    const names = [...new Set([...failed, ...vmsWaitingFor(host, rows)].map(({ name }) => name))];
    if (names.length === 0) return [];
    return [
      { id: 'host-leaves-vms-down', severity: 'warning', ...texts.change.stillDown(host, names) } as const,
    ];
  });
  return findings.length === 0 ? null : <FindingList findings={findings} />;
}
