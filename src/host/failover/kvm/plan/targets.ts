import type { Plan, RefusalReason } from '../../../../contract/cluster/plan.ts';
import { overCpuText, yieldedTexts } from '../../../../contract/cluster/planText.ts';
import type { StartTarget } from '../../../../contract/vm/vmStart.ts';
import { startedByHand } from '../../../../planner/byHand.ts';
import { trialsOf } from '../../../../planner/fromSurveys.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { obstacleOn, refusalWithoutHost } from './choice.ts';
import { type PlaceView, placeByPlan } from './placeByPlan.ts';

/** These reasons against a host only mean that another host suits the VM better or equally well. */
const harmless: ReadonlySet<RefusalReason['kind']> = new Set(['preferred-elsewhere', 'less-even']);

/**
 * Rates each of these hosts for an admin who wants to start a stopped VM with "Start on…". An `obstacle`
 * makes the start there impossible. A `concern` is a rule or a threshold that the admin may overrule. A host
 * is `proved` if a trial of the VM has succeeded there. Nothing is changed or started.
 */
export function startTargets(vm: RoundVm, hosts: readonly string[], view: PlaceView): StartTarget[] {
  const candidate: RoundVm = { ...vm, phase: 'to-plan' };
  // An admin starts this VM, so its rules about restarts after a failure do not apply.
  const policy = startedByHand(view.policy, [vm.uuid]);
  const { plan } = placeByPlan([candidate], view.surveyed, policy, view.failed);
  const decision = plan?.vms.find(({ uuid }) => uuid === vm.uuid);
  const { provedHosts } = trialsOf(view.surveyed.surveys)(vm.uuid);
  return hosts.map((host): StartTarget => {
    const target = { host, proved: provedHosts.includes(host) };
    const obstacle = obstacleOn(vm, host, [], view);
    if (obstacle !== undefined) return { ...target, obstacle };
    const concern = concernAbout(host, decision);
    return concern === undefined ? target : { ...target, concern };
  });
}

/**
 * Returns what the planner has against a host that could take the VM, or undefined if it has nothing.
 * `decision` is what the planner would do with the VM if it were free to choose.
 */
function concernAbout(host: string, decision: Plan['vms'][number] | undefined): string | undefined {
  if (decision?.outcome === 'start' && decision.host === host) {
    // The planner picked this host, but may have exceeded a threshold or given up a rule to do so.
    const texts = [overCpuText(decision), ...yieldedTexts(decision)].filter((text) => text !== null);
    return texts.length === 0 ? undefined : texts.join('; ').replace(/\.$/, '');
  }
  const refusal = decision?.refused.find((one) => one.host === host);
  const reasons = refusal?.reasons.filter(({ kind }) => !harmless.has(kind)) ?? [];
  return reasons.length === 0 ? undefined : refusalWithoutHost({ host, reasons });
}
