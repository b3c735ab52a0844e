import type { ClusterHost } from '../../../../health/site/clusters.ts';
import type { HostSections } from '../../../../health/site/state.ts';
import { runningCount } from '../../../../health/site/vmCounts.ts';
import { hostStatus } from '../../host-connection/hostStatus.ts';
import { texts } from '../texts/index.ts';

/** The hosts as rows of a table, headings first. */
export const hostLines = (rows: readonly ClusterHost[], { load, vms, system }: HostSections): string[][] => [
  texts.list.exported,
  ...rows.map(({ name, host, member }) => {
    const id = host?.id ?? '';
    const listed = vms[id]?.vms;
    const running = listed && runningCount(listed);
    return [
      ...[name, host?.address ?? '', hostStatus(host, member).word, String(load[id]?.cpuPercent ?? '')],
      ...[String(load[id]?.memoryFree ?? ''), String(load[id]?.memoryTotal ?? ''), String(running ?? '')],
      system[id]?.distribution.prettyName ?? '',
    ];
  }),
];
