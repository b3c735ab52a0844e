import { isOfFamily } from '../../../contract/findingIds.ts';
import { problemsOf, selectProblems } from '../../../health/problems/problems.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { FindingLine } from '../../components/findings/FindingLine.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Bounded } from '../../components/lists/Bounded.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { EsxiRemedy } from './hosts/EsxiRemedy.tsx';
import { screen as words } from './texts/hosts.ts';

/** The problems of the ESXi hosts. Those of VMs and moves stand in their rows. */
export function VmwareProblems({ cluster }: { cluster: Cluster }) {
  const problems = problemsOf(useConsole(selectProblems), cluster.key).filter(
    ({ finding: { id } }) =>
      isOfFamily(id, 'vmware', 'section-vmware') &&
      !isOfFamily(id, 'vmware-vm', 'vmware-same-uuid', 'vmware-move'),
  );
  if (problems.length === 0) return null;
  return (
    <Panel title={words.problems}>
      <Bounded rows={problems.length} label={words.problems}>
        <ul className="mm-findings">
          {problems.map(({ key, finding }) => (
            <li key={key}>
              <FindingLine
                finding={finding}
                action={
                  <div className="mm-finding-action">
                    <EsxiRemedy cluster={cluster} finding={finding} />
                    {finding.down === undefined ? null : (
                      <a href={routeHref({ screen: 'cluster', key: cluster.key, tab: 'overview' })}>
                        {words.decide}
                      </a>
                    )}
                  </div>
                }
              />
            </li>
          ))}
        </ul>
      </Bounded>
    </Panel>
  );
}
