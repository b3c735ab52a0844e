import { memo } from 'react';
import type { HostForecast, Plan } from '../../../../contract/cluster/plan.ts';
import { aboutPercent } from '../../../../contract/cluster/planText.ts';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import { thresholdsOf } from '../../../../planner/figures.ts';
import { formatBytes } from '../../../../util/words.ts';
import { formatPercent } from '../../../components/format.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { loadOf, type PolicyHost } from '../members.ts';
import { exceeds, ThresholdBar } from '../ThresholdBar.tsx';
import { texts } from '../texts/whatif.ts';

const words = texts.hosts;

interface HostBarsProps {
  plan: Plan;
  policy: Policy;
  hosts: PolicyHost[];
  maintenance: Record<string, unknown>;
}

/** Memory and CPU of the remaining hosts before and after the failover, against their thresholds. */
export const HostBars = memo(function HostBars({ plan, policy, hosts, maintenance }: HostBarsProps) {
  return (
    <div className="mm-prio-bars" tabIndex={0} role="region" aria-label={words.label}>
      <span className="mm-prio-bars-head">{words.host}</span>
      <span className="mm-prio-bars-head">{words.memory}</span>
      <span className="mm-prio-bars-head">{words.cpu}</span>
      {plan.hosts.map((forecast) => (
        <Bars
          key={forecast.host}
          forecast={forecast}
          policy={policy}
          host={hosts.find(({ name }) => name === forecast.host)}
          inMaintenance={forecast.host in maintenance}
        />
      ))}
    </div>
  );
});

interface BarsProps {
  forecast: HostForecast;
  policy: Policy;
  host: PolicyHost | undefined;
  inMaintenance: boolean;
}

function Bars({ forecast, policy, host, inMaintenance }: BarsProps) {
  const total = useConsole((state) => loadOf(state, host)?.memoryTotal) ?? 0;
  const { minFreeMemory, maxCpuPercent } = thresholdsOf(policy, forecast.host);
  const share = (left: number) => (total === 0 ? 0 : ((total - left) / total) * 100);
  const free = (bytes: number) => formatBytes(Math.max(0, bytes));
  return (
    <>
      <span className="mm-prio-cut" title={forecast.host}>
        {forecast.host}
        {inMaintenance ? <span className="mm-dim"> {words.maintenance}</span> : null}
      </span>
      <BeforeAfter
        label={words.memoryOf(forecast.host)}
        before={share(forecast.memoryFree)}
        after={share(forecast.memoryFreeAfter)}
        limit={share(minFreeMemory)}
        text={words.free(free(forecast.memoryFreeAfter))}
        spoken={words.memorySpoken(
          free(forecast.memoryFree),
          free(forecast.memoryFreeAfter),
          formatBytes(minFreeMemory),
        )}
      />
      <BeforeAfter
        label={words.cpuOf(forecast.host)}
        before={forecast.cpuPercent}
        after={forecast.cpuPercentAfter}
        limit={maxCpuPercent}
        text={aboutPercent(forecast.cpuPercentAfter)}
        spoken={words.cpuSpoken(
          formatPercent(Math.min(100, forecast.cpuPercent)),
          aboutPercent(forecast.cpuPercentAfter),
          formatPercent(maxCpuPercent),
        )}
      />
    </>
  );
}

interface BeforeAfterProps {
  label: string;
  /** 0 to 100, like `after` and `limit`. */
  before: number;
  after: number;
  limit: number;
  text: string;
  spoken: string;
}

function BeforeAfter({ label, before, after, limit, text, spoken }: BeforeAfterProps) {
  return (
    <span className="mm-prio-bar-cell" title={spoken}>
      <ThresholdBar label={label} used={before} after={after} limit={limit} spoken={spoken} />
      <span className={exceeds(after, limit) ? 'mm-prio-over' : ''}>{text}</span>
    </span>
  );
}
