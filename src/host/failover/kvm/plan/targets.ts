import type { Plan, Refusal, RefusalReason } from '../../../../contract/cluster/plan.ts';
import { overCpuText, refusalText, yieldedTexts } from '../../../../contract/cluster/planText.ts';
import type { StartTarget } from '../../../../contract/vm/vmStart.ts';
import { startedByHand } from '../../../../planner/byHand.ts';
import { trialsOf } from '../../../../planner/fromSurveys.ts';
import type { RoundVm } from '../model/roundVm.ts';
import { obstacleOn } from './choice.ts';
import { type PlaceView, placeByPlan } from './placeByPlan.ts';

/** Reasons that only mean that another host suits the VM better or equally well. */
const harmless: ReadonlySet<RefusalReason['kind']> = new Set(['preferred-elsewhere', 'less-even']);

/** What speaks for and against starting a stopped VM on each of these hosts. Pure. */
export function startTargets(vm: RoundVm, hosts: readonly string[], view: PlaceView): StartTarget[] {
  const candidate: RoundVm = { ...vm, phase: 'to-plan' };
  // An admin starts this VM, so its rules about restarts after a failure do not apply.
  const policy = startedByHand(view.policy, [vm.uuid]);
  const made = placeByPlan([candidate], view.surveyed, policy, view.failed).plan;
  const planned = made?.vms.find(({ uuid }) => uuid === vm.uuid);
  // A trial of the VM has succeeded on these hosts.
  const { provedHosts } = trialsOf(view.surveyed.surveys)(vm.uuid);
  return hosts.map((host) => {
    const obstacle = obstacleOn(vm, host, [], view);
    const concern = obstacle === undefined ? concernAbout(host, planned) : undefined;
    return {
      host,
      proved: provedHosts.includes(host),
      ...(obstacle === undefined ? {} : { obstacle }),
      ...(concern === undefined ? {} : { concern }),
    };
  });
}

/** Returns what the planner has against a host that could take the VM, such as a rule or a threshold. */
function concernAbout(host: string, planned: Plan['vms'][number] | undefined): string | undefined {
  if (planned?.outcome === 'start' && planned.host === host) {
    const texts = [overCpuText(planned), ...yieldedTexts(planned)].filter((text) => text !== null);
    return texts.length === 0 ? undefined : texts.join('; ').replace(/\.$/, '');
  }
  const refused: Refusal | undefined = planned?.refused.find((one) => one.host === host);
  const reasons = refused?.reasons.filter(({ kind }) => !harmless.has(kind)) ?? [];
  // The text begins with the host's name, a colon and a space, which are cut off.
  return reasons.length === 0 ? undefined : refusalText({ host, reasons }).slice(host.length + 2);
}
