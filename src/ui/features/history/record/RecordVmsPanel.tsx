import { Button } from '@patternfly/react-core';
import { Table, Th, Thead, Tr } from '@patternfly/react-table';
import { useMemo, useState } from 'react';
import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import { platformAbilities } from '../../../../health/site/abilities.ts';
import { formatDuration } from '../../../components/format.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Bounded } from '../../../components/lists/Bounded.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { RecordVmRow } from './RecordVmRow.tsx';
import { recordVms, spanMs } from './recordVms.ts';
import { texts } from './texts.ts';

const words = texts.vms;

interface RecordVmsPanelProps {
  record: FailoverRecord;
  isRunning: boolean;
}

/** Every VM of a failover: what was planned, what was tried, and what came of it when. */
export function RecordVmsPanel({ record, isRunning }: RecordVmsPanelProps) {
  const [open, setOpen] = useState<ReadonlySet<string>>(new Set());
  const now = useNow();
  const rows = useMemo(() => recordVms(record, now), [record, now]);
  const allOpen = rows.length > 0 && rows.every(({ vm }) => open.has(vm.uuid));
  const toggle = (uuid: string) => {
    const next = new Set(open);
    if (!next.delete(uuid)) next.add(uuid);
    setOpen(next);
  };
  if (rows.length === 0) {
    return (
      <Panel title={words.title}>
        <p className="mm-dim">
          {record.times.planned === undefined && record.times.ended === undefined
            ? words.notKnown
            : words.none}
        </p>
      </Panel>
    );
  }
  return (
    <Panel
      title={words.title}
      className="mm-scroll-x"
      summary={<span className="mm-dim">{words.legend}</span>}
      actions={
        <Button
          variant="link"
          isInline
          onClick={() => setOpen(allOpen ? new Set() : new Set(rows.map(({ vm }) => vm.uuid)))}
        >
          {allOpen ? words.collapse : words.expand}
        </Button>
      }
    >
      <Bounded rows={rows.length} label={words.table}>
        <Table aria-label={words.table} variant="compact" className="mm-record-vms">
          <Thead>
            <Tr>
              <Th screenReaderText={words.details} className="mm-col-fold" />
              <Th className="mm-figure mm-col-position">{words.position}</Th>
              <Th className="mm-col-vm">{words.vm}</Th>
              <Th className="mm-col-where">{words.tier}</Th>
              <Th className="mm-col-where">{words.planned}</Th>
              <Th className="mm-col-where">{words.runsOn}</Th>
              <Th className="mm-col-outcome">{words.outcome}</Th>
              <Th className="mm-figure mm-col-after">{words.after}</Th>
              <Th>{words.startsScale(formatDuration(spanMs(record, now)))}</Th>
            </Tr>
          </Thead>
          {rows.map((row, index) => (
            <RecordVmRow
              key={row.vm.uuid}
              row={row}
              index={index}
              plan={record.plan?.vms.find(({ uuid }) => uuid === row.vm.uuid) ?? null}
              isRunning={isRunning}
              hasQuorumDisk={platformAbilities(record).hasQuorumDisk}
              isOpen={open.has(row.vm.uuid)}
              toggle={() => toggle(row.vm.uuid)}
            />
          ))}
        </Table>
      </Bounded>
    </Panel>
  );
}
