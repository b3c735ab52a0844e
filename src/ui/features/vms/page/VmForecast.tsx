import {
  overCpuText,
  refusalText,
  staysDownText,
  yieldedTexts,
} from '../../../../contract/cluster/planText.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/page.ts';

const words = texts.forecast;

/** Where a failover would start the VM if its host failed now, and what speaks against each other host. */
export function VmForecast({ cluster, row }: { cluster: Cluster; row: VmRow }) {
  const readiness = useConsole((state) => state.readiness[cluster.id ?? '']);
  const [host] = row.runningOn;
  if (host === undefined || cluster.id === null) return null;
  const plan = readiness?.hosts.find((one) => one.host === host.name)?.plan;
  const planned = plan?.vms.find(({ uuid }) => uuid === row.uuid);
  return (
    <Panel title={words.title(host.name)}>
      {plan === undefined || planned === undefined ? (
        <Status tone="unknown">{words.notCalculated}</Status>
      ) : (
        <>
          {planned.outcome === 'start' ? (
            <Status tone={planned.overCpu === undefined ? 'ok' : 'warning'}>
              {[
                words.restarts(planned.host, planned.position, plan.vms.length),
                ...(planned.overCpu === undefined ? [] : [overCpuText(planned)]),
              ].join(', ')}
            </Status>
          ) : (
            <Status tone={planned.cause === 'rule' ? 'off' : 'error'}>
              {words.staysDown(staysDownText(planned))}
            </Status>
          )}
          {planned.outcome === 'start' ? yieldedTexts(planned).map((text) => <p key={text}>{text}</p>) : null}
          <ul className="mm-dim">
            {planned.refused.map((refusal) => (
              <li key={refusal.host}>{refusalText(refusal)}</li>
            ))}
          </ul>
        </>
      )}
    </Panel>
  );
}
