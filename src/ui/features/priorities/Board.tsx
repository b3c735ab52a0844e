import { Tab, Tabs, TabTitleText } from '@patternfly/react-core';
import { memo, useMemo, useState } from 'react';
import { obstacleIfFailed } from '../../../health/restart/site.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { type Cluster, isPaused } from '../../../health/site/clusters.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { boundForKvm } from '../../../planner/vmware/planInput.ts';
import { focusWrongNumber } from '../../components/fields/wrongNumber.ts';
import { Panel } from '../../components/layout/Panel.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { texts as pauseTexts } from '../pause/texts.ts';
import { PriorityList } from './list/PriorityList.tsx';
import { placeText } from './list/placeText.ts';
import type { Carry } from './list/useOrderList.ts';
import { type PolicyVms, usePolicyHosts } from './members.ts';
import { applyChange } from './model/applyChange.ts';
import { RulesTab } from './rules/RulesTab.tsx';
import { FailoverTab } from './settings/FailoverTab.tsx';
import { ThresholdsTab } from './settings/ThresholdsTab.tsx';
import { texts as common } from './texts/common.ts';
import { texts } from './texts/screen.ts';
import type { Priorities } from './usePriorities.ts';
import { failedHosts, runningByHost } from './whatif/failedHosts.ts';
import { useForecast } from './whatif/useForecast.ts';
import { WhatIfPanel } from './whatif/WhatIfPanel.tsx';

interface BoardProps {
  cluster: Cluster;
  priorities: Priorities;
  vms: PolicyVms;
  readOnly: boolean;
}

const PANEL = 'mm-prio-tabpanel';

type TabName = keyof typeof common.parts;

/**
 * The policy editor beside the forecast. Separate from the rest of the screen, which does not need to redraw
 * during a drag.
 */
export function Board({ cluster, priorities, vms, readOnly }: BoardProps) {
  const { policy, inForce, edited, state, actions } = priorities;
  const [tab, setTab] = useState<TabName>('order');
  const [carry, setCarry] = useState<Carry | null>(null);
  const all = usePolicyHosts(cluster);
  const hosts = useMemo(() => all.map(({ name }) => name), [all]);
  const { failsOver } = siteAbilities(cluster);
  const mayFail = useMemo(() => all.filter(({ isEsxi }) => isEsxi || failsOver), [all, failsOver]);
  const hasFailover = mayFail.length > 0;
  const hasRules = tab === 'rules' || policy.rules.groups.length + Object.keys(policy.rules.vms).length > 0;
  const running = useMemo(() => runningByHost(vms.rows), [vms.rows]);
  // As text, so that new load figures do not ask for a new forecast.
  const failing = isPaused(cluster) ? '' : failedHosts(state.failed, mayFail, running).join('\n');
  const failed = useMemo(() => (failing === '' ? [] : failing.split('\n')), [failing]);
  const vmware = useConsole((now) => selectVmware(now)[cluster.key]);
  const toKvm = boundForKvm(vmware?.hosts ?? [], Object.keys(vmware?.settings.toKvm ?? {}));
  const carriedTo = carry?.change ?? null;
  const preview = useMemo(() => {
    if (carriedTo === null) return policy;
    const applied = applyChange(policy, carriedTo);
    return 'policy' in applied ? applied.policy : policy;
  }, [policy, carriedTo]);
  const whatIf = useForecast(
    hasFailover && !isPaused(cluster) ? cluster.id : null,
    preview,
    inForce.policy,
    failed,
  );
  const aboutCarried = () => {
    if (carry === null || carriedTo === null) return null;
    const moved = common.vms(carry.vms, vms.nameOf);
    return carriedTo.kind === 'unlist'
      ? texts.about.carriedOut(moved)
      : texts.about.carried(moved, placeText(carriedTo, vms.nameOf));
  };
  const about = aboutCarried() ?? (edited ? texts.about.draft : texts.about.current);
  return (
    <div className={hasFailover ? 'mm-prio-screen' : 'mm-prio-screen mm-prio-alone'}>
      <div className="mm-panel mm-prio-main">
        <TabStrip tab={tab} setTab={setTab} hasFailover={hasFailover} hasRules={hasRules} />
        <section id={PANEL} role="tabpanel" aria-label={common.parts[tab]} className="mm-prio-tabpanel">
          {tab === 'order' ? (
            <PriorityList
              policy={policy}
              vms={vms}
              hosts={hosts}
              outcomes={whatIf.outcomes}
              failed={failed}
              readOnly={readOnly}
              carry={carry}
              setCarry={setCarry}
              change={actions.change}
            />
          ) : tab === 'rules' ? (
            <RulesTab policy={policy} vms={vms} hosts={hosts} readOnly={readOnly} change={actions.change} />
          ) : tab === 'thresholds' ? (
            <ThresholdsTab policy={policy} hosts={all} readOnly={readOnly} change={actions.change} />
          ) : (
            <FailoverTab settings={policy.failover} readOnly={readOnly} change={actions.change} />
          )}
        </section>
      </div>
      {isPaused(cluster) && (
        <Panel title={pauseTexts.noForecast}>
          <Status tone="warning">{pauseTexts.nothingFailsOver}</Status>
        </Panel>
      )}
      {hasFailover && !isPaused(cluster) && (
        <WhatIfPanel
          whatIf={whatIf}
          policy={policy}
          hosts={mayFail}
          toKvm={toKvm}
          obstacle={obstacleIfFailed(cluster, failed)}
          running={running}
          failed={failed}
          setFailed={actions.setFailed}
          maintenance={inForce.section.maintenance}
          about={about}
        />
      )}
    </div>
  );
}

interface TabStripProps {
  tab: TabName;
  setTab: (tab: TabName) => void;
  hasFailover: boolean;
  hasRules: boolean;
}

const TabStrip = memo(function TabStrip({ tab, setTab, hasFailover, hasRules }: TabStripProps) {
  // Another tab would drop a wrong number, and the draft would keep the earlier one without a word.
  const open = (next: TabName) => {
    if (!focusWrongNumber(document.body)) setTab(next);
  };
  return (
    <Tabs aria-label={texts.tabs} activeKey={tab} onSelect={(_event, key) => open(key as TabName)}>
      {Object.entries(common.parts)
        .filter(([key]) => hasFailover || (key === 'rules' ? hasRules : key !== 'failover'))
        .map(([key, name]) => (
          <Tab key={key} eventKey={key} tabContentId={PANEL} title={<TabTitleText>{name}</TabTitleText>} />
        ))}
    </Tabs>
  );
});
