import type { FailoverVm } from '../../../../contract/cluster/failover.ts';
import type { Plan, PlannedStart } from '../../../../contract/cluster/plan.ts';
import {
  overCpuText,
  refusalText,
  staysDownText,
  yieldedTexts,
} from '../../../../contract/cluster/planText.ts';
import { formatDuration } from '../../../components/format.ts';
import { Pair } from '../../../components/layout/Pair.tsx';
import { clockTime } from './RecordTimeline.tsx';
import { texts } from './texts.ts';

const words = texts.reasons;

interface RecordVmDetailsProps {
  vm: FailoverVm;
  planned: Plan['vms'][number] | null;
  /** False for a VM of an ESXi host. */
  hasQuorumDisk: boolean;
}

/** Why a VM is where it is: reasons, attempts, and what the plan found for every host. */
export function RecordVmDetails({ vm, planned, hasQuorumDisk }: RecordVmDetailsProps) {
  /** The plan below lists these reasons too. */
  const refused = new Set(planned?.refused.map(refusalText));
  const movedTo = hasQuorumDisk && vm.outcome === 'running' && vm.host !== vm.home ? vm.host : undefined;
  return (
    <div className="mm-record-details">
      {vm.reasons
        .filter((reason) => !refused.has(reason))
        .map((reason) => (
          <p key={reason}>{reason}</p>
        ))}
      <dl className="mm-pairs">
        <Pair name={words.attempts}>
          {vm.attempts.length === 0 ? words.noAttempts : null}
          {vm.attempts.map((attempt) => (
            <div key={`${attempt.startedAt}-${attempt.host}`}>
              <span className="mm-figures">{clockTime(attempt.startedAt)}</span> {attemptText(attempt)}
              {attempt.reason === undefined ? null : <div className="mm-dim">{attempt.reason}</div>}
            </div>
          ))}
        </Pair>
        {vm.nextTry === undefined ? null : (
          <Pair name={words.nextAttempt}>{words.nextAttemptAt(clockTime(vm.nextTry))}</Pair>
        )}
        <Pair name={words.plan}>
          <PlanReasons planned={planned} />
        </Pair>
        {movedTo !== undefined ? (
          <Pair name={words.definition}>
            {vm.handedOver ? words.handedOver(movedTo) : words.notHandedOver(movedTo)}
          </Pair>
        ) : null}
      </dl>
    </div>
  );
}

function PlanReasons({ planned }: { planned: RecordVmDetailsProps['planned'] }) {
  if (planned === null) return <span className="mm-dim">{words.notPlanned}</span>;
  return (
    <>
      {planned.outcome === 'start' ? startText(planned) : staysDownText(planned)}
      {planned.outcome === 'start' ? yieldedTexts(planned).map((text) => <p key={text}>{text}</p>) : null}
      {planned.refused.length === 0 ? null : (
        <ul>
          {planned.refused.map((refusal) => (
            <li key={refusal.host}>{refusalText(refusal)}</li>
          ))}
        </ul>
      )}
    </>
  );
}

function startText(planned: PlannedStart): string {
  const over = overCpuText(planned);
  const { host, position } = planned;
  return over === null ? words.start(host, position) : words.startOver(host, position, over);
}

function attemptText({ host, outcome, startedAt, endedAt }: FailoverVm['attempts'][number]): string {
  const result = outcome === undefined ? words.notRecorded : texts.attempts[outcome];
  return endedAt === undefined
    ? words.on(host, result)
    : words.onAfter(host, result, formatDuration(endedAt - startedAt));
}
