import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { formatBytes } from '../../../../util/words.ts';
import { formatPercent } from '../../../components/format.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { LoadCharts } from '../../load/LoadCharts.tsx';
import { useMarks } from '../../load/marks.ts';
import { texts } from '../texts/index.ts';
import { useGlance } from '../useGlance.ts';

const words = texts.load;

export function HostCharts({ host, clusterKey }: { host: HostIdentity; clusterKey: string | null }) {
  const memory = useConsole((state) => state.sections.load[host.id]?.memoryTotal);
  const marks = useMarks(clusterKey, host.name);
  const { glance } = useGlance(host);
  const now = glance
    ? words.now(formatPercent(glance.cpuPercent), formatBytes(glance.memoryFree))
    : words.unknown;
  if (host.freshness !== 'live' || memory === undefined) {
    return (
      <Panel title={words.title}>
        <p className="mm-dim">{host.freshness === 'none' ? now : words.notConnected(host.name)}</p>
      </Panel>
    );
  }
  return <LoadCharts subject={{ hostIds: [host.id] }} memoryMax={memory} marks={marks} />;
}
