import { Button, ExpandableSection, Title } from '@patternfly/react-core';
import { type ReactNode, useId, useState } from 'react';
import { expectedFencingS } from '../../../contract/cluster/fencingTime.ts';
import type { ShownIncident } from '../../../health/problems/concerns.ts';
import type { Incident } from '../../../health/problems/incidents.ts';
import type { Problem } from '../../../health/problems/problems.ts';
import { platformAbilities } from '../../../health/site/abilities.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import type { UnfencedHost } from '../../../health/site/failovers.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { FindingLine } from '../../components/findings/FindingLine.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useNow } from '../../components/time/clock.ts';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { ConfirmOffDialog } from '../confirm-off/ConfirmOffDialog.tsx';
import { confirmOff } from '../confirm-off/texts.ts';
import { AcknowledgeButton } from '../problems/AcknowledgeButton.tsx';
import { ProblemActions } from '../problems/ProblemActions.tsx';
import { fencingProgress, incidentNow, needsConfirmation } from './fencing.ts';
import { HomeButtons } from './HomeButtons.tsx';
import { IncidentVms } from './IncidentVms.tsx';
import { incidentFacts, incidentTitle, nextWords, placesText, waitingWords } from './incidentWords.ts';
import { texts } from './texts.ts';

interface IncidentCardProps {
  cluster: Cluster;
  shown: ShownIncident;
  /** Hides the card, but not the dialogs that are open in it. */
  isHidden: boolean;
}

/**
 * Failed hosts: what happened, what runs again, what is down, and the button that helps. The first thing an
 * admin reads at night.
 */
export function IncidentCard({ cluster, shown, isHidden }: IncidentCardProps) {
  const { problem, consequences } = shown;
  const now = useNow();
  const incident = incidentNow(shown.incident, cluster, now);
  const movesHomeAutomatically = useConsole(
    (state) => state.sections.policy[cluster.viewFrom.id]?.policy?.failover.failback === 'automatic',
  );
  const { unfenced, failover, stage } = incident;
  if (unfenced !== null) {
    return <Waiting {...{ cluster, unfenced, consequences, isHidden }} vms={incident.vms.length} />;
  }
  const facts = incidentFacts(incident, now);
  const { fencesFirst, movesHome } = platformAbilities(failover);
  const places = placesText(incident);
  const next = nextWords(incident, { quorate: cluster.view.quorate, movesHomeAutomatically });
  return (
    <Card
      severity={problem.finding.severity}
      title={incidentTitle(incident, now)}
      isHidden={isHidden}
      actions={stage === 'restarting' ? null : <AcknowledgeButton cluster={cluster} problem={problem} />}
    >
      {failover === null ? null : (
        <div className="mm-incident-facts">
          {facts.map(({ tone, text }) => (
            <Status key={text} tone={tone}>
              {text}
            </Status>
          ))}
          <a href={routeHref({ screen: 'failover', key: cluster.key, id: failover.id })}>
            {stage === 'restarting' ? texts.facts.progress : texts.facts.record}
          </a>
        </div>
      )}
      {places === '' ? null : <p>{places}</p>}
      <IncidentVms cluster={cluster} incident={incident} />
      {next === '' ? null : <p>{next}</p>}
      {fencesFirst ? null : <ConfirmEsxiOff cluster={cluster} incident={incident} />}
      {movesHome ? <HomeButtons cluster={cluster} incident={incident} /> : null}
      <Consequences cluster={cluster} problems={consequences} isBeingHandled={stage !== 'over'} />
    </Card>
  );
}

/** Offered only while it could help: VMs are down, and the host is not known to be off. */
function ConfirmEsxiOff({ cluster: { id }, incident }: { cluster: Cluster; incident: Incident }) {
  const { absent, failover, vms } = incident;
  const [host] = absent;
  if (host === undefined || id === null) return null;
  const helps = failover?.details?.times.fenced === undefined && vms.some(({ state }) => state === 'down');
  return (
    <div hidden={!helps}>
      <DialogButton text={confirmOff.open(host)} variant="danger" size="sm" isOffered={helps}>
        {(close) => <ConfirmOffDialog clusterId={id} host={host} blocksAllVms={false} isEsxi close={close} />}
      </DialogButton>
    </div>
  );
}

interface WaitingProps {
  cluster: Cluster;
  unfenced: UnfencedHost;
  /** Number of VMs that ran on the host. */
  vms: number;
  consequences: Problem[];
  isHidden: boolean;
}

/** A countdown while the cluster fences the host. Asks the admin only if fencing fails or takes too long. */
function Waiting({ cluster, unfenced, vms, consequences, isHidden }: WaitingProps) {
  const now = useNow();
  const [seenAt] = useState(() => Date.now());
  const [confirming, setConfirming] = useState(false);
  const { name, fencing } = unfenced;
  const expectedS = Math.round(expectedFencingS(cluster.view));
  const { elapsedS, isOverdue } = fencingProgress(unfenced, { expectedS, seenAt, now });
  const { title, body } = waitingWords(unfenced, isOverdue);
  return (
    <Card severity="error" title={title} isHidden={isHidden}>
      {fencing === 'under-way' ? (
        <Status tone="working">
          {[
            texts.facts.fencing(name, elapsedS, expectedS),
            ...(vms === 0 ? [] : [texts.facts.vmsWaiting(vms)]),
          ].join(', ')}
        </Status>
      ) : null}
      {unfenced.cause === undefined ? null : <p>{unfenced.cause}</p>}
      <p>{body}</p>
      {cluster.id !== null && needsConfirmation(unfenced, isOverdue) ? (
        <div>
          <Button variant="danger" size="sm" onClick={() => setConfirming(true)}>
            {confirmOff.open(name)}
          </Button>
        </div>
      ) : null}
      {/* A host that is found to run must not be confirmed as off: its VMs would run twice. */}
      {confirming && cluster.id !== null && fencing !== 'runs-on' && fencing !== 'alive' ? (
        <ConfirmOffDialog
          clusterId={cluster.id}
          host={name}
          blocksAllVms={fencing === 'awaited'}
          close={() => setConfirming(false)}
        />
      ) : null}
      <Consequences cluster={cluster} problems={consequences} isBeingHandled={fencing === 'under-way'} />
    </Card>
  );
}

interface CardProps {
  severity: Problem['finding']['severity'];
  title: string;
  isHidden: boolean;
  actions?: ReactNode;
  children: ReactNode;
}

function Card({ severity, title, isHidden, actions, children }: CardProps) {
  const id = useId();
  return (
    <section
      className={`mm-panel mm-incident mm-incident-${severity}`}
      aria-labelledby={id}
      hidden={isHidden}
    >
      <div className="mm-panel-head">
        <Title headingLevel="h2" size="md" id={id}>
          {title}
        </Title>
        {actions === null || actions === undefined ? null : <div className="mm-panel-actions">{actions}</div>}
      </div>
      {children}
    </section>
  );
}

interface ConsequencesProps {
  cluster: Cluster;
  problems: Problem[];
  /** True while the cluster handles the failure: advice would contradict what the cluster does. */
  isBeingHandled: boolean;
}

function Consequences({ cluster, problems, isBeingHandled: isDealtWith }: ConsequencesProps) {
  if (problems.length === 0) return null;
  return (
    <ExpandableSection toggleText={texts.facts.consequences(problems.length)} className="mm-consequences">
      <ul className="mm-findings">
        {problems.map((problem) => {
          const { remedy, ...finding } = problem.finding;
          return (
            <li key={problem.key}>
              <FindingLine
                finding={isDealtWith || remedy === undefined ? finding : { ...finding, remedy }}
                action={isDealtWith ? null : <ProblemActions cluster={cluster} problem={problem} />}
              />
            </li>
          );
        })}
      </ul>
    </ExpandableSection>
  );
}
