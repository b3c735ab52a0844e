import { Spinner } from '@patternfly/react-core';
import { useMemo } from 'react';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import type { obstacleIfFailed } from '../../../../health/restart/site.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { formatForecast } from '../../../components/format.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { texts as states } from '../../vms/texts/states.ts';
import type { PolicyHost } from '../members.ts';
import { texts } from '../texts/whatif.ts';
import { HostBars } from './HostBars.tsx';
import { summaryOf } from './outcomes.ts';
import { PlanList } from './PlanList.tsx';
import type { WhatIf } from './useForecast.ts';

interface WhatIfPanelProps {
  whatIf: WhatIf;
  policy: Policy;
  hosts: PolicyHost[];
  /** UUIDs of the VMs of ESXi hosts that may fail over to KVM. */
  toKvm: readonly string[];
  obstacle: ReturnType<typeof obstacleIfFailed>;
  running: ReadonlyMap<string, number>;
  failed: string[];
  setFailed: (hosts: string[]) => void;
  maintenance: Record<string, unknown>;
  /**
   * Which policy the forecast is about: the one in force, the draft, the draft with a VM that is being
   * dragged.
   */
  about: string;
}

/** What would happen if the selected hosts failed now. */
export function WhatIfPanel(props: WhatIfPanelProps) {
  const { whatIf, policy, hosts, toKvm, obstacle, running, failed, setFailed, maintenance, about } = props;
  const { forecast, outcomes, pending, error } = whatIf;
  const all = useMemo(() => [...outcomes.values()], [outcomes]);
  const isEsxi = (name = '') => hosts.some((host) => host.name === name && host.isEsxi);
  // ESXi hosts and Linux hosts fail over apart from each other.
  const toggle = (name: string) => {
    const others = failed.filter((other) => other !== name && isEsxi(other) === isEsxi(name));
    setFailed(failed.includes(name) ? others : [...others, name]);
  };
  const onKvm = all.flatMap(({ planned }) =>
    planned.outcome === 'stays-down' && planned.cause !== 'rule' && toKvm.includes(planned.uuid)
      ? planned.name
      : [],
  );
  return (
    <Panel
      title={texts.title}
      className="mm-prio-whatif"
      summary={pending ? <Spinner size="md" aria-label={texts.calculating} /> : null}
    >
      <div className="mm-prio-chips" role="group" aria-label={texts.hostsThatFail}>
        {hosts.map(({ name }) => (
          <button
            key={name}
            type="button"
            className="mm-prio-chip"
            aria-pressed={failed.includes(name)}
            onClick={() => toggle(name)}
          >
            {name} <span className="mm-prio-chip-count">{texts.running(running.get(name) ?? 0)}</span>
          </button>
        ))}
      </div>
      {failed.length === 0 ? (
        <p className="mm-dim">{texts.chooseHost}</p>
      ) : error === null ? null : (
        <ErrorNotice error={error} />
      )}
      {failed.length === 0 || forecast === null ? null : (
        <div className="mm-prio-answer">
          <SummaryLine whatIf={whatIf} about={about} obstacle={obstacle} isEsxi={isEsxi(failed[0])} />
          {onKvm.length > 0 && isEsxi(failed[0]) ? (
            <Status tone="info">{texts.summary.onKvm(onKvm)}</Status>
          ) : null}
          <HostBars plan={forecast.plan} policy={policy} hosts={hosts} maintenance={maintenance} />
          <PlanList outcomes={all} />
          {forecast.plan.search.exact ? null : <p className="mm-prio-note">{texts.searchLimit}</p>}
        </div>
      )}
    </Panel>
  );
}

function SummaryLine({
  whatIf: { outcomes, forecast },
  about,
  obstacle,
  isEsxi,
}: {
  whatIf: WhatIf;
  about: string;
  obstacle: WhatIfPanelProps['obstacle'];
  isEsxi: boolean;
}) {
  const { starts, staysDown, overCpu, brokenRules: againstRule, lastAtS, differs } = summaryOf(outcomes);
  const words = texts.summary;
  if (outcomes.size === 0) return <Status tone="ok">{texts.noVms}</Status>;
  const parts = [
    lastAtS === null ? words.starts(starts) : words.startsBy(starts, formatForecast(lastAtS)),
    ...(overCpu > 0 ? [words.overCpu(overCpu)] : []),
    ...(againstRule > 0 ? [words.againstRule(againstRule)] : []),
    ...(staysDown > 0 ? [words.staysDown(staysDown)] : []),
  ];
  return (
    <div className="mm-prio-summary">
      <span className="mm-prio-about">{about}</span>
      {obstacle === undefined ? (
        <Status tone={staysDown + overCpu > 0 ? 'warning' : 'ok'}>{parts.join('; ')}</Status>
      ) : (
        <Status tone="error">{words.blocked(states.causes[obstacle])}</Status>
      )}
      <span className="mm-dim">
        {differs === 0 ? '' : words.differs(differs)}{' '}
        {forecast === null
          ? ''
          : forecast.leaseS === undefined
            ? (isEsxi ? words.beforeEsxi : words.before)(formatForecast(forecast.startsAfterS))
            : words.lease(formatForecast(forecast.leaseS))}
      </span>
    </div>
  );
}
