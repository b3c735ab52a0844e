import { type FailoverRecord, summaryOf } from '../../../../contract/cluster/failover.ts';
import type { FailoverState } from '../../../../health/site/failovers.ts';
import { formatDuration } from '../../../components/format.ts';
import { Fact, FactDetail } from '../../../components/layout/Fact.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { fullTime } from '../../../components/time/moment.ts';
import { beganAt, fencingText, totalMs } from './steps.ts';
import { texts } from './texts.ts';

const words = texts.facts;

/**
 * The result in one strip: how many VMs run, how long it took, which host handled it, how the failed host was
 * fenced.
 */
export function RecordFacts({ record, state }: { record: FailoverRecord; state: FailoverState }) {
  const { counts } = summaryOf(record);
  const lost = counts.down + counts.refused;
  const pending = counts.total - counts.running - lost;
  const pendingText = state === 'running' ? words.pending : words.notRecorded;
  return (
    <section className="mm-facts mm-record-facts" aria-label={words.title}>
      <Fact name={words.running}>
        <Status tone={counts.running === counts.total ? 'ok' : state === 'running' ? 'working' : 'info'}>
          {words.runningOf(counts.running, counts.total)}
        </Status>
        {pending === 0 ? null : <FactDetail>{pendingText(pending)}</FactDetail>}
      </Fact>
      <Fact name={words.lost}>
        <Status tone={lost === 0 ? 'ok' : 'error'}>{lost === 0 ? words.lostNone : lost}</Status>
        {lost === 0 ? null : <FactDetail>{words.lostHow(counts.down, counts.refused)}</FactDetail>}
      </Fact>
      <Fact name={record.times.detected === undefined ? words.took : words.total}>
        <Duration record={record} state={state} />
        <FactDetail>{fullTime(beganAt(record))}</FactDetail>
      </Fact>
      <Fact name={words.handledBy}>
        {words.owners(record.owners.map(({ host }) => host))}
        {record.owners.length < 2 ? null : <FactDetail>{words.earlierFailed}</FactDetail>}
      </Fact>
      {record.kind === 'rejoin' ? null : (
        <Fact name={words.fencing}>
          {fencingText(record) ?? <span className="mm-dim">{words.fencingUnknown}</span>}
          {Object.entries(record.seen ?? {}).map(([host, seen]) => (
            <FactDetail key={host}>{record.failed.length > 1 ? `${host}: ${seen}` : seen}</FactDetail>
          ))}
        </Fact>
      )}
    </section>
  );
}

function Duration({ record, state }: { record: FailoverRecord; state: FailoverState }) {
  const now = useNow();
  const total = totalMs(record);
  if (total !== null) return <>{formatDuration(total)}</>;
  if (state !== 'running') return <span className="mm-dim">{words.durationUnknown}</span>;
  return <>{words.soFar(formatDuration(Math.floor((now - beganAt(record)) / 1000) * 1000))}</>;
}
