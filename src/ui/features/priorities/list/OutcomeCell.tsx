import { staysDownText } from '../../../../contract/cluster/planText.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import { formatForecast } from '../../../components/format.ts';
import { Status } from '../../../components/status/Status.tsx';
import { type VmRow } from '../../../store/selectors/vms.ts';
import { texts } from '../texts/list.ts';
import { texts as whatIf } from '../texts/whatif.ts';
import { type Outcome, resultText } from '../whatif/outcomes.ts';

const words = texts.outcome;

interface OutcomeCellProps {
  vm: VmRow | undefined;
  outcome: Outcome | undefined;
  failed: readonly string[];
}

/** What happens to a VM if the selected hosts fail, in one line. */
export function OutcomeCell({ vm, outcome, failed }: OutcomeCellProps) {
  if (outcome === undefined) {
    const text = undisturbed(vm, failed);
    return (
      <span className="mm-dim" title={text}>
        {text}
      </span>
    );
  }
  const { planned, startedAtS, otherwise } = outcome;
  return (
    <>
      {planned.outcome === 'start' ? (
        <span title={words.starts(planned.host)}>
          {startedAtS === null
            ? words.starts(planned.host)
            : words.startsAfter(planned.host, formatForecast(startedAtS))}
        </span>
      ) : (
        <span title={staysDownText(planned)}>
          <Status tone="warning">{words.down(whatIf.briefCauses[planned.cause])}</Status>
        </span>
      )}
      {otherwise === null ? null : (
        <span className="mm-prio-otherwise" title={words.current(resultText(otherwise))}>
          {words.now(resultText(otherwise))}
        </span>
      )}
    </>
  );
}

function undisturbed(vm: VmRow | undefined, failed: readonly string[]): string {
  if (vm === undefined) return '';
  if (!isActive(vm.state)) return words.notRunning;
  // The forecast has not arrived, or has failed.
  if (vm.runningOn.some(({ name }) => failed.includes(name))) return words.notKnown;
  return words.stays(vm.runningOn.map(({ name }) => name));
}
