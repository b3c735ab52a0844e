import type { Cluster } from '../../../../health/site/clusters.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { selectPolicies } from '../../../store/selectors/policy.ts';
import { texts } from '../texts/page.ts';
import { placeInOrder } from './placeInOrder.ts';

const words = texts.priority;

interface VmPriorityProps {
  cluster: Cluster;
  uuid: string;
  nameOf: (uuid: string) => string;
}

/** When a failover restarts the VM, and the rules that apply to it. */
export function VmPriority({ cluster, uuid, nameOf }: VmPriorityProps) {
  const policy = useConsole(selectPolicies)[cluster.key]?.policy;
  if (policy === undefined) return null;
  const { tier, place, rules } = placeInOrder(policy, uuid, nameOf);
  return (
    <Panel
      title={words.title}
      actions={
        <a href={routeHref({ screen: 'cluster', key: cluster.key, tab: 'priorities' })}>{words.change}</a>
      }
    >
      <p>{place === null ? words.unlisted(tier) : words.place(tier, place)}</p>
      {rules.length === 0 ? (
        <p className="mm-dim">{words.noRules}</p>
      ) : (
        <ul>
          {rules.map((rule) => (
            <li key={rule}>{rule}</li>
          ))}
        </ul>
      )}
    </Panel>
  );
}
