import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { HOST_FAILED, selectConcerns } from '../../../health/problems/concerns.ts';
import { type Problem, problemsOf } from '../../../health/problems/problems.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { FindingLine } from '../../components/findings/FindingLine.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status } from '../../components/status/Status.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { AcknowledgeButton } from '../problems/AcknowledgeButton.tsx';
import { AcknowledgedProblems } from '../problems/AcknowledgedProblems.tsx';
import { ProblemActions } from '../problems/ProblemActions.tsx';
import { actionsOf } from '../problems/problemActions.ts';
import { foldNotes } from './foldNotes.ts';
import { texts } from './texts.ts';

const words = texts.problems;

/**
 * Further problems are folded away, so that the rest of the screen stays within reach. The worst come first.
 */
const SHOWN = 6;

/** What is wrong right now. The first thing to read at night. */
export function ProblemsPanel({ cluster }: { cluster: Cluster }) {
  const { open: all, acknowledged } = useConsole(selectConcerns);
  const mine = problemsOf(all, cluster.key);
  // The cards above already show what happened to failed hosts.
  const problems = foldNotes(mine.filter(({ finding }) => finding.id !== HOST_FAILED));
  const known = acknowledged.filter(({ problem }) => problem.clusterKey === cluster.key);
  const nothing =
    mine.length > 0
      ? words.noneBeside
      : known.some(({ word }) => word.accepted === undefined)
        ? words.noneNew
        : words.none;
  const [open, setOpen] = useState(false);
  // An admin may be typing in the dialog of a problem when worse ones push it out of sight.
  const [shownBefore, setShownBefore] = useState<ReadonlySet<string>>(new Set());
  const listed = problems.filter(({ key }, index) => open || index < SHOWN || shownBefore.has(key));
  if (listed.some(({ key }) => !shownBefore.has(key)))
    setShownBefore(new Set([...shownBefore, ...listed.map(({ key }) => key)]));
  return (
    <Panel title={words.title} tour="problems" summary={<Summary problems={problems} />}>
      {problems.length === 0 ? <NothingWrong cluster={cluster} text={nothing} /> : null}
      <ul className="mm-findings">
        {listed.map((problem, index) => (
          <li key={problem.key} hidden={!open && index >= SHOWN}>
            <FindingLine
              finding={problem.finding}
              aside={problem.staleSince === null ? null : <StaleBadge since={problem.staleSince} />}
              action={<Actions cluster={cluster} problem={problem} />}
            />
          </li>
        ))}
      </ul>
      {problems.length > SHOWN ? (
        <Button variant="link" isInline onClick={() => setOpen(!open)} aria-expanded={open}>
          {open ? words.fewer : words.more(problems.length - SHOWN)}
        </Button>
      ) : null}
      <AcknowledgedProblems cluster={cluster} known={known} />
    </Panel>
  );
}

function Summary({ problems }: { problems: Problem[] }) {
  const number = (severity: string) => problems.filter(({ finding }) => finding.severity === severity).length;
  const [errors, warnings] = [number('error'), number('warning')];
  return (
    <>
      {errors > 0 ? <Status tone="error">{words.errors(errors)}</Status> : null}
      {warnings > 0 ? <Status tone="warning">{words.warnings(warnings)}</Status> : null}
    </>
  );
}

function NothingWrong({ cluster, text }: { cluster: Cluster; text: string }) {
  if (cluster.viewFrom.freshness !== 'live') {
    return (
      <Status tone="unknown">
        {words.unknown} <StaleBadge since={cluster.viewFrom.staleSince} />
      </Status>
    );
  }
  return <Status tone={text === words.noneNew ? 'info' : 'ok'}>{text}</Status>;
}

function Actions({ cluster, problem }: { cluster: Cluster; problem: Problem }) {
  // A link to the host helps only if there is no better action.
  const hostId = actionsOf(problem, cluster).length === 0 ? problem.hostId : null;
  return (
    <>
      <ProblemActions cluster={cluster} problem={problem} />
      {hostId === null ? null : <a href={routeHref({ screen: 'host', hostId })}>{words.openHost}</a>}
      <AcknowledgeButton cluster={cluster} problem={problem} />
    </>
  );
}
