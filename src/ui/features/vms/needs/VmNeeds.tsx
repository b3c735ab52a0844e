import { Td, Tr } from '@patternfly/react-table';
import type { VmRow } from '../../../../health/site/vms.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Pair } from '../../../components/layout/Pair.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { VmTrials } from '../details/VmTrials.tsx';
import { texts } from '../texts/page.ts';
import { type JudgedNeed, judgeNeeds } from './whoHas.ts';

const words = texts.needs;

/** What a VM needs from a host, which other hosts have it, and what their trial starts have shown. */
export function VmNeeds({
  clusterId,
  row,
  restarts,
}: {
  clusterId: string | null;
  row: VmRow;
  restarts: boolean;
}) {
  const hasTrials = row.tried.length + row.untried.length > 0;
  // A VM that is down together with its host is shown from another one, which does not have it.
  const isHere = clusterId !== null && row.left === null && row.shown.host.freshness === 'live';
  if (!isHere && !hasTrials) return null;
  return (
    <Panel title={words.title}>
      <div className="mm-stack">
        {isHere ? <Needs clusterId={clusterId} row={row} /> : null}
        {hasTrials ? (
          <dl className="mm-pairs">
            <Pair name={texts.details.trials}>
              <VmTrials row={row} restarts={restarts} />
            </Pair>
          </dl>
        ) : null}
      </div>
    </Panel>
  );
}

function Needs({ clusterId, row }: { clusterId: string; row: VmRow }) {
  const call = useCall();
  const { uuid, name, shown } = row;
  const node = shown.host.name;
  // The definition may change, and so may the hosts, which then try the VM again.
  const changes = [shown.vm.definitionHash, ...row.tried.map(({ trial }) => trial.at)];
  const { answer, error } = useAnswer(
    () => call('vm.needs', { clusterId, node, uuid }),
    [clusterId, node, uuid, ...changes].join(' '),
  );
  if (error !== null) return <ErrorNotice error={error} />;
  return (
    <DataTable label={words.table(name)} columns={[[words.kind, 20], [words.what, 40], words.others]}>
      {judgeNeeds(answer?.needs ?? [], row).map((need) => (
        <Tr key={`${need.kind} ${need.what}`}>
          <Td dataLabel={words.kind}>{words.kinds[need.kind]}</Td>
          <Td dataLabel={words.what}>{need.what}</Td>
          <Td dataLabel={words.others}>
            <Hosts onHosts={need.onHosts} />
          </Td>
        </Tr>
      ))}
    </DataTable>
  );
}

function Hosts({ onHosts }: Pick<JudgedNeed, 'onHosts'>) {
  const those = (state: boolean | null) =>
    [...onHosts].flatMap(([host, has]) => (has === state ? [host] : []));
  const [having, lacking] = [those(true), those(false)];
  if (onHosts.size === 0) return <span className="mm-dim">{words.noOthers}</span>;
  if (having.length === onHosts.size)
    return <Status tone="ok">{having.length === 1 ? words.onSome(having, []) : words.onAll}</Status>;
  if (lacking.length === onHosts.size) return <Status tone="error">{words.onNone}</Status>;
  if (having.length + lacking.length === 0) return <Status tone="waiting">{words.unknown}</Status>;
  return <Status tone={lacking.length === 0 ? 'ok' : 'warning'}>{words.onSome(having, lacking)}</Status>;
}
