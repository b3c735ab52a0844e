import { selectConcerns } from '../../../health/problems/concerns.ts';
import type { Problem } from '../../../health/problems/problems.ts';
import { type Cluster, selectClusters, selectIsCurrent } from '../../../health/site/clusters.ts';
import { FindingLine } from '../../components/findings/FindingLine.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { StaleBadge } from '../../components/status/StaleBadge.tsx';
import { Status } from '../../components/status/Status.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { AcknowledgeButton } from './AcknowledgeButton.tsx';
import { ProblemActions } from './ProblemActions.tsx';
import { texts } from './texts.ts';

const words = texts.screen;

/** Everything that is wrong in any cluster, worst first, with what helps. */
export function ProblemsScreen() {
  const { open: problems, acknowledged } = useConsole(selectConcerns);
  const clusters = useConsole(selectClusters);
  const isCurrent = useConsole(selectIsCurrent);
  const byKey = new Map(clusters.map((cluster) => [cluster.key, cluster]));
  return (
    <Screen title={words.title} context={words.context}>
      <Panel title={words.order}>
        {problems.length > 0 ? null : isCurrent ? (
          <Status tone={acknowledged.length === 0 ? 'ok' : 'info'}>
            {acknowledged.length === 0 ? words.none : words.noneNew}
          </Status>
        ) : (
          <Status tone="unknown">{words.unknown}</Status>
        )}
        <ul className="mm-findings">
          {problems.map((problem) => (
            <li key={problem.key}>
              <FindingLine
                finding={problem.finding}
                aside={<Place problem={problem} cluster={byKey.get(problem.clusterKey ?? '')?.name} />}
                action={<Actions problem={problem} cluster={byKey.get(problem.clusterKey ?? '')} />}
              />
            </li>
          ))}
        </ul>
      </Panel>
    </Screen>
  );
}

const Actions = ({ problem, cluster }: { problem: Problem; cluster: Cluster | undefined }) =>
  cluster === undefined ? null : (
    <>
      <ProblemActions cluster={cluster} problem={problem} />
      {problem.acceptable === undefined ? null : <AcknowledgeButton cluster={cluster} problem={problem} />}
    </>
  );

function Place({ problem, cluster }: { problem: Problem; cluster: string | undefined }) {
  const { clusterKey: key, hostId, staleSince } = problem;
  return (
    <>
      {staleSince === null ? null : <StaleBadge since={staleSince} />}
      {key !== null && cluster !== undefined ? (
        <a href={routeHref({ screen: 'cluster', key, tab: 'overview' })}>{cluster}</a>
      ) : hostId === null ? null : (
        <a href={routeHref({ screen: 'host', hostId })}>{words.openHost}</a>
      )}
    </>
  );
}
