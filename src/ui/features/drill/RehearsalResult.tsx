import { Td, Tr } from '@patternfly/react-table';
import type { RehearsedVm } from '../../../contract/cluster/drill.ts';
import type { RehearsedFailure } from '../../../contract/console-api/calls/clusterCalls.ts';
import { FindingList } from '../../components/findings/FindingLine.tsx';
import { formatDuration, formatForecast } from '../../components/format.ts';
import { Pair } from '../../components/layout/Pair.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Status } from '../../components/status/Status.tsx';
import { mayStayDown, verdictOf, vmStatus } from './drillWords.ts';
import { texts } from './texts.ts';

const words = texts.result;
const { columns } = words;

export function RehearsalResult({ result, isEsxi }: { result: RehearsedFailure; isEsxi: boolean }) {
  const { rehearsal, startsAfterS, startedAtS } = result;
  const { target, by, vms, notWanted, took, findings } = rehearsal;
  const verdict = verdictOf(rehearsal);
  const last = Math.max(startsAfterS, ...Object.values(startedAtS));
  return (
    <>
      <Panel title={words.title(target)} summary={<Status tone={verdict.tone}>{verdict.text}</Status>}>
        <dl className="mm-pairs">
          <Pair name={words.firstStart}>{words.afterFailure(formatForecast(startsAfterS))}</Pair>
          <Pair name={words.lastRuns}>
            {vms.length === 0 ? words.none : words.after(formatForecast(last))}
          </Pair>
          <Pair name={words.checked}>
            {isEsxi
              ? texts.esxi.took(by)
              : words.took(
                  by,
                  formatDuration(took.survey),
                  formatDuration(took.disk),
                  formatDuration(took.checks),
                )}
          </Pair>
          {notWanted === 0 ? null : <Pair name={words.leftAlone}>{words.notRunning(notWanted)}</Pair>}
        </dl>
        {findings.length === 0 ? null : <FindingList findings={findings} />}
      </Panel>
      {vms.length === 0 ? null : (
        <Panel title={words.vms} className="mm-scroll-x">
          <DataTable
            label={words.table(target)}
            columns={[columns.vm, columns.on, [columns.after, 'figure'], columns.checked]}
          >
            {vms.toSorted(troubleFirst).map((vm) => (
              <VmRow key={vm.uuid} vm={vm} afterS={startedAtS[vm.uuid]} />
            ))}
          </DataTable>
        </Panel>
      )}
    </>
  );
}

const troubleFirst = (a: RehearsedVm, b: RehearsedVm): number =>
  Number(mayStayDown(b)) - Number(mayStayDown(a));

function VmRow({ vm, afterS }: { vm: RehearsedVm; afterS: number | undefined }) {
  const status = vmStatus(vm);
  const why = [...vm.reasons, ...(vm.problems ?? [])];
  return (
    <Tr>
      <Td dataLabel={columns.vm}>{vm.name}</Td>
      <Td dataLabel={columns.on}>{vm.host ?? <span className="mm-dim">{words.nowhere}</span>}</Td>
      <Td dataLabel={columns.after} className="mm-figure">
        {afterS === undefined || vm.outcome !== 'starts' ? (
          <span className="mm-dim">–</span>
        ) : (
          formatForecast(afterS)
        )}
      </Td>
      <Td dataLabel={columns.checked}>
        <Status tone={status.tone}>{status.word}</Status>
        {why.length === 0 ? null : (
          <ul className="mm-event-details">
            {why.map((line) => (
              <li key={line}>{line}</li>
            ))}
          </ul>
        )}
      </Td>
    </Tr>
  );
}
