import { Button } from '@patternfly/react-core';
import { useId, useState } from 'react';
import type { Plan } from '../../../contract/cluster/plan.ts';
import { refusalText, staysDownText } from '../../../contract/cluster/planText.ts';
import { isOfFamily } from '../../../contract/findingIds.ts';
import type { PlannedVm } from '../../../health/restart/restart.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { type Cluster, isPaused } from '../../../health/site/clusters.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { FindingList } from '../../components/findings/FindingLine.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Bounded } from '../../components/lists/Bounded.tsx';
import { Status } from '../../components/status/Status.tsx';
import { Age } from '../../components/time/Age.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { texts as pauseTexts } from '../pause/texts.ts';
import { useInventory } from '../vms/rows/inventory.ts';
import { hasRestartAtStake } from '../vms/rows/shownVm.ts';
import { failureOutcome, type Verdicts } from './failureOutcome.ts';
import { texts } from './texts.ts';

const words = texts.readiness;

/** What would happen if a host failed now, for each host: the question that the cluster exists for. */
export function ReadinessPanel({ cluster }: { cluster: Cluster }) {
  const readiness = useConsole((state) => state.readiness[cluster.id ?? '']);
  const live = cluster.viewFrom.freshness === 'live';
  const esxi = useConsole((state) => selectVmware(state)[cluster.key]?.hosts) ?? [];
  const rows = useInventory(cluster.key).filter(hasRestartAtStake);
  const guarded = esxi.filter(({ known }) => known.protected);
  const { failsOver } = siteAbilities(cluster);
  if (cluster.id === null || (!failsOver && guarded.length === 0)) return null;
  if (live && isPaused(cluster))
    return (
      <Panel title={words.title} tour="readiness">
        <Status tone="warning">{pauseTexts.nothingFailsOver}</Status>
      </Panel>
    );
  if (readiness === undefined || !live) {
    return (
      <Panel title={words.title} tour="readiness">
        <Status tone={live ? 'working' : 'unknown'}>{live ? words.calculating : words.notConnected}</Status>
      </Panel>
    );
  }
  // Hosts report contradictions in the policy themselves, and this screen shows them at the top.
  const problems = readiness.problems.filter(({ id }) => !isOfFamily(id, 'policy'));
  const byHost = Map.groupBy(rows, ({ runningOn }) => runningOn[0]?.name);
  const verdictsOn = (host: string): Verdicts => new Map(byHost.get(host)?.map((row) => [row.uuid, row]));
  const reportedHosts = new Set(readiness.hosts.map(({ host }) => host));
  const unreportedHosts = [
    ...cluster.hosts
      .filter(({ member }) => failsOver && member?.online === true)
      .map(({ name }) => ({ name, why: words.vmsUnknown })),
    ...guarded.map(({ name, known, silent }) => ({
      name,
      why: known.stopped ? words.stopPlanned : silent ? words.silent : words.vmsUnknown,
    })),
  ].filter(({ name }) => !reportedHosts.has(name));
  return (
    <Panel
      tour="readiness"
      title={words.title}
      summary={
        <span className="mm-dim">
          <Age at={readiness.at} prefix={words.updated} />
        </span>
      }
    >
      {problems.length === 0 ? null : (
        <div className="mm-readiness-problems">
          <FindingList findings={problems} />
        </div>
      )}
      <Bounded rows={readiness.hosts.length} label={words.title}>
        <ul className="mm-readiness">
          {readiness.hosts.map(({ host, plan }) => (
            <ReadinessRow key={host} host={host} plan={plan} verdicts={verdictsOn(host)} />
          ))}
          {unreportedHosts.map(({ name, why }) => (
            <li key={name}>
              <Status tone="unknown">
                <strong>{name}</strong>: {why}
              </Status>
            </li>
          ))}
        </ul>
      </Bounded>
    </Panel>
  );
}

/** One host: a single line if all is well, else the VMs that would stay down, with the reasons to unfold. */
function ReadinessRow({ host, plan, verdicts }: { host: string; plan: Plan; verdicts: Verdicts }) {
  const id = useId();
  const [open, setOpen] = useState(false);
  const { tone, text, down } = failureOutcome(plan, verdicts);
  return (
    <li>
      <div className="mm-readiness-line">
        <Status tone={tone}>
          <strong>{host}</strong>: {text}
        </Status>
        {down.length === 0 ? null : (
          <Button
            variant="link"
            isInline
            aria-expanded={open}
            aria-controls={id}
            aria-label={open ? words.hideWhyOf(host) : words.whyOf(host)}
            onClick={() => setOpen(!open)}
          >
            {open ? words.hideWhy : words.why}
          </Button>
        )}
      </div>
      {open ? (
        <ul id={id} className="mm-readiness-why">
          {down.map((vm) => (
            <Why key={vm.uuid} vm={vm} because={verdicts.get(vm.uuid)?.protection.because} />
          ))}
        </ul>
      ) : null}
    </li>
  );
}

/** `because`: the reason of its verdict, for a VM that the planner alone would start. */
function Why({ vm, because }: { vm: PlannedVm; because: string | undefined }) {
  return (
    <li>
      <strong>{vm.name}</strong>: {vm.outcome === 'stays-down' ? staysDownText(vm) : because}
      {vm.outcome === 'start' || vm.refused.length === 0 ? null : (
        <ul className="mm-dim">
          {vm.refused.map((refusal) => (
            <li key={refusal.host}>{refusalText(refusal)}</li>
          ))}
        </ul>
      )}
    </li>
  );
}
