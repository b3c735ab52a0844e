import type { Plan, PlannedStaysDown } from '../../../contract/cluster/plan.ts';
import { overCpuText } from '../../../contract/cluster/planText.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { texts } from './texts.ts';

const words = texts.readiness;

/** Number of VMs that a line names before "and n more". */
const NAMED = 4;

export interface FailureOutcome {
  tone: Tone;
  text: string;
  down: PlannedStaysDown[];
}

/**
 * What the failure of a host would mean, in one line.
 *
 * | VMs of the host                      | tone    |
 * |--------------------------------------|---------|
 * | none                                 | off     |
 * | all start, or stay down by rule      | ok      |
 * | some start on an overloaded host     | warning |
 * | some start on KVM, and lose data     | warning |
 * | some stay down for any other reason  | warning |
 */
export function failureOutcome({ vms, search }: Plan, toKvm: readonly string[] = []): FailureOutcome {
  const down = vms.filter((vm) => vm.outcome === 'stays-down');
  const unplaced = down.filter(({ cause }) => cause !== 'rule');
  const unwanted = unplaced.filter(({ uuid }) => !toKvm.includes(uuid));
  const onKvm = unplaced.filter(({ uuid }) => toKvm.includes(uuid));
  const undecided = unwanted.filter(({ cause }) => cause === 'undecided').length;
  const over = [...overCpu(vms), ...(onKvm.length === 0 ? [] : [words.onKvm(namesOf(onKvm))])];
  if (vms.length === 0) return { tone: 'off', text: words.noVms, down };
  const byRule = down.length - unplaced.length;
  const text = (main: string, ...more: string[]) =>
    [byRule === 0 ? main : `${main} ${words.byRule(byRule)}`, ...more, ...over].join('; ');
  if (unwanted.length === 0) {
    const started = vms.length - down.length;
    const main =
      started === 0 ? (onKvm.length === 0 ? words.nothing : words.nothingOnEsxi) : words.restarted(started);
    return { tone: over.length === 0 ? 'ok' : 'warning', text: text(main), down };
  }
  const unsure = undecided === 0 ? [] : [words.undecided(undecided, search.steps)];
  return {
    tone: 'warning',
    text: text(words.down(unwanted.length, vms.length, namesOf(unwanted)), ...unsure),
    down,
  };
}

const namesOf = (vms: readonly PlannedStaysDown[]): string =>
  words.names(
    vms.slice(0, NAMED).map(({ name }) => name),
    Math.max(0, vms.length - NAMED),
  );

/**
 * "2 of them over the CPU threshold: n3 would use about 97 %, the threshold is 90 %". Names only one host as
 * an example.
 */
function overCpu(vms: Plan['vms']): string[] {
  const starts = vms.filter((vm) => vm.outcome === 'start' && vm.overCpu !== undefined);
  const reasons = new Set(starts.flatMap((vm) => (vm.outcome === 'start' ? (overCpuText(vm) ?? []) : [])));
  const [first] = reasons;
  if (first === undefined) return [];
  const more = reasons.size > 1 ? [words.moreOverCpu(reasons.size - 1)] : [];
  return [words.overCpu(starts.length, first), ...more];
}
