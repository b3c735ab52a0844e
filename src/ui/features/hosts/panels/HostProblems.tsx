import { type NamedHost, problemsOfHost, selectProblems } from '../../../../health/problems/problems.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { FindingLine } from '../../../components/findings/FindingLine.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { StaleBadge } from '../../../components/status/StaleBadge.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { ProblemActions } from '../../problems/ProblemActions.tsx';
import { texts } from '../texts/index.ts';

export function HostProblems({ host, cluster }: { host: NamedHost; cluster: Cluster | null }) {
  const problems = problemsOfHost(useConsole(selectProblems), host, cluster?.key ?? null);
  if (problems.length === 0) return null;
  return (
    <Panel title={texts.problems.title}>
      <ul className="mm-findings">
        {problems.map((problem) => (
          <li key={problem.key}>
            <FindingLine
              finding={problem.finding}
              hideHost={problem.finding.host === host.name}
              aside={problem.staleSince === null ? null : <StaleBadge since={problem.staleSince} />}
              action={cluster === null ? null : <ProblemActions cluster={cluster} problem={problem} />}
            />
          </li>
        ))}
      </ul>
    </Panel>
  );
}
