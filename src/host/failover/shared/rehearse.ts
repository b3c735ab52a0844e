import type { RehearsedVm } from '../../../contract/cluster/drill.ts';
import type { Plan } from '../../../contract/cluster/plan.ts';
import { refusalText, staysDownText, yieldedTexts } from '../../../contract/cluster/planText.ts';

/** What a dry run says of a VM that only the plan decides about. `problems`: what its new host has found. */
export function rehearsedByPlan(
  { uuid, name }: Pick<RehearsedVm, 'uuid' | 'name'>,
  plan: Plan,
  problems: string[] | undefined,
): RehearsedVm {
  const planned = plan.vms.find((vm) => vm.uuid === uuid);
  if (planned?.outcome === 'start')
    return { uuid, name, outcome: 'starts', host: planned.host, reasons: yieldedTexts(planned), problems };
  const reasons = planned === undefined ? [] : [staysDownText(planned), ...planned.refused.map(refusalText)];
  return { uuid, name, outcome: 'stays-down', reasons };
}
