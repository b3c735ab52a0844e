import { Tbody, Td, Tr } from '@patternfly/react-table';
import type { Plan } from '../../../../contract/cluster/plan.ts';
import { formatDuration } from '../../../components/format.ts';
import { Status } from '../../../components/status/Status.tsx';
import { RecordVmDetails } from './RecordVmDetails.tsx';
import { type RecordVm, recordVmStatus } from './recordVms.ts';
import { texts } from './texts.ts';

const words = texts.vms;

interface RecordVmRowProps {
  row: RecordVm;
  index: number;
  /** What the plan found for this VM. Null if the plan did not include it. */
  plan: Plan['vms'][number] | null;
  isRunning: boolean;
  hasQuorumDisk: boolean;
  isOpen: boolean;
  toggle: () => void;
}

export function RecordVmRow({
  row,
  index,
  plan,
  isRunning,
  hasQuorumDisk,
  isOpen,
  toggle,
}: RecordVmRowProps) {
  const { vm, planned, afterMs } = row;
  const standing = recordVmStatus(vm, isRunning);
  const { lostS, fromBackup } = vm.attempts.findLast((attempt) => attempt.lostS !== undefined) ?? {};
  const elsewhere = vm.host !== undefined && planned !== undefined && vm.host !== planned.host;
  return (
    <Tbody isExpanded={isOpen}>
      <Tr>
        <Td
          expand={{
            rowIndex: index,
            isExpanded: isOpen,
            onToggle: toggle,
            expandId: `record-vm-${vm.uuid}`,
          }}
        />
        <Td dataLabel={words.position} className="mm-figure">
          {planned?.position ?? <span className="mm-dim">–</span>}
        </Td>
        <Td dataLabel={words.vm} modifier="breakWord">
          {vm.name}
        </Td>
        <Td dataLabel={words.tier} className="mm-dim" modifier="breakWord">
          {vm.tierName}
        </Td>
        <Td dataLabel={words.planned}>{planned?.host ?? <span className="mm-dim">–</span>}</Td>
        <Td dataLabel={words.runsOn}>
          {vm.host ?? <span className="mm-dim">–</span>}
          {elsewhere ? <div className="mm-dim">{words.notAsPlanned}</div> : null}
        </Td>
        <Td dataLabel={words.outcome}>
          <Status tone={standing.tone}>{standing.word}</Status>
          {lostS === undefined ? null : <div className="mm-dim">{words.lost(lostS, fromBackup)}</div>}
        </Td>
        <Td dataLabel={words.after} className="mm-figure">
          {afterMs === null ? <span className="mm-dim">–</span> : formatDuration(afterMs)}
        </Td>
        <Td dataLabel={words.starts}>
          <Bars row={row} />
        </Td>
      </Tr>
      {isOpen ? (
        <Tr isExpanded>
          <Td colSpan={9}>
            <RecordVmDetails vm={vm} planned={plan} hasQuorumDisk={hasQuorumDisk} />
          </Td>
        </Tr>
      ) : null}
    </Tbody>
  );
}

/** Attempts on the time scale of the failover. The details describe them in words. */
function Bars({ row: { bars, later, vm } }: { row: RecordVm }) {
  if (bars.length === 0) {
    return <span className="mm-dim">{later.length === 0 ? words.noStarts : words.startedLater}</span>;
  }
  const attempts = vm.attempts
    .slice(0, bars.length)
    .map(({ host }, index) => words.attempt(host, texts.attempts[bars[index]?.outcome ?? 'unknown']));
  return (
    <span className="mm-bars" role="img" aria-label={attempts.join('; ')} title={attempts.join('\n')}>
      {bars.map(({ outcome, from, width }, index) => (
        <span
          // New attempts are only ever appended.
          key={index}
          className={`mm-bar-part mm-bar-${outcome ?? 'unknown'}`}
          style={{ insetInlineStart: `${from}%`, width: `${width}%` }}
        />
      ))}
    </span>
  );
}
