import { fromSurveys } from '../../../planner/fromSurveys.ts';
import { plan } from '../../../planner/plan.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { policyForFailover } from '../../policy/policyInForce.ts';
import { survey } from '../../survey/survey.ts';

/** UUIDs of the VMs that a failover would start here if their current host failed now. */
export async function likelyHere(host: Host): Promise<Set<string>> {
  const [self, { members }, { policy }] = await Promise.all([
    nodeNameOf(host),
    host.engine.state(),
    policyForFailover(host),
  ]);
  const online = members.filter((member) => member.online).map(({ name }) => name);
  const { surveys, silent } = await survey(host.peers, host.clock, online);
  const input = { ...fromSurveys(surveys, silent), policy };
  const likely = new Set<string>();
  for (const home of online.filter((name) => name !== self)) {
    for (const vm of plan({ ...input, failed: [home] }).vms)
      if (vm.outcome === 'start' && vm.host === self) likely.add(vm.uuid);
  }
  return likely;
}
