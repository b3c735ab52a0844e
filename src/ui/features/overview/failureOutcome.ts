import type { Plan } from '../../../contract/cluster/plan.ts';
import { overCpuText } from '../../../contract/cluster/planText.ts';
import {
  type PlannedVm,
  type Restart,
  restartByPlan,
  wouldRestart,
} from '../../../health/restart/restart.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { restartCaveats } from '../vms/protectionWords.ts';
import type { ShownVm } from '../vms/rows/shownVm.ts';
import { texts } from './texts.ts';

const words = texts.readiness;

/** Number of VMs that a line names before "and n more". */
const NAMED = 4;

export interface FailureOutcome {
  tone: Tone;
  text: string;
  /** The VMs that would not restart, or may not. */
  down: PlannedVm[];
}

/** By UUID. */
export type Verdicts = ReadonlyMap<string, Pick<ShownVm, 'restart' | 'leavesPlatform' | 'protection'>>;

/**
 * What the failure of a host would mean, in one line. The plan says which VMs run there, and their verdicts say what
 * becomes of them.
 *
 * | VMs of the host                      | tone    |
 * |--------------------------------------|---------|
 * | none                                 | off     |
 * | all start, or stay down by rule      | ok      |
 * | some start on an overloaded host     | warning |
 * | some start on KVM, and lose data     | warning |
 * | some wait, or are untried or unknown | warning |
 * | some stay down for any other reason  | warning |
 */
export function failureOutcome({ vms, search }: Plan, verdicts: Verdicts = new Map()): FailureOutcome {
  if (vms.length === 0) return { tone: 'off', text: words.noVms, down: [] };
  const restartOf = (vm: PlannedVm): Restart => verdicts.get(vm.uuid)?.restart ?? restartByPlan(vm);
  const starting = vms.filter((vm) => wouldRestart(restartOf(vm)));
  const onKvm = starting.filter(({ uuid }) => verdicts.get(uuid)?.leavesPlatform === true);
  const down = vms.filter((vm) => !wouldRestart(restartOf(vm)) && restartOf(vm) !== 'unknown');
  const byRule = down.filter((vm) => restartOf(vm) === 'rule').length;
  const unproved = down.filter((vm) => restartOf(vm) === 'unproved');
  const unwanted = down.filter((vm) => !['rule', 'unproved'].includes(restartOf(vm)));
  const undecided = unwanted.filter((vm) => vm.outcome === 'stays-down' && vm.cause === 'undecided').length;
  const caveats = [
    ...(undecided === 0 ? [] : [words.undecided(undecided, search.steps)]),
    ...overCpu(starting),
    ...(onKvm.length === 0 ? [] : [words.onKvm(namesOf(onKvm))]),
    ...(unproved.length === 0 ? [] : [words.unproved(namesOf(unproved))]),
    ...restartCaveats(vms.map(restartOf)),
  ];
  const started = starting.length - onKvm.length;
  const summary = (): string[] => {
    if (unwanted.length > 0) return [words.down(unwanted.length, vms.length, namesOf(unwanted))];
    if (started > 0) return [words.restarted(started)];
    if (onKvm.length > 0) return [words.nothingOnEsxi];
    return byRule === vms.length ? [words.nothing] : [];
  };
  const main = [...summary(), ...(byRule === 0 ? [] : [words.byRule(byRule)])].join(' ');
  return {
    tone: unwanted.length + caveats.length === 0 ? 'ok' : 'warning',
    text: [main, ...caveats].filter(Boolean).join('; '),
    down,
  };
}

const namesOf = (vms: readonly PlannedVm[]): string =>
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
