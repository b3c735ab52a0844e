import type { Policy } from '../../../contract/cluster/policy.ts';
import { type HostSurvey, memoryNeeded } from '../../../contract/host-api/survey.ts';
import { noCarrierText } from '../../../contract/vm/uplinks.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { policyOf, readPolicy } from '../../cluster/policy/policy.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { ordinaryMemory } from '../../ports/hypervisor.ts';
import { networksOf } from '../../ports/uplinks.ts';
import { PortabilityReader } from '../../protection/portability/reader.ts';
import { disksAreShared, type LiveFitness, liveFitness } from './fitness.ts';
import type { VmsHere } from './moveList.ts';

/** Current state of the cluster, on which each round of moves is based. */
export interface MoveContext extends VmsHere {
  self: string;
  /** Hosts that are online, including this one. */
  members: readonly string[];
  surveys: readonly HostSurvey[];
  silent: readonly { host: string; unavailable: string }[];
  policy: Policy;
  /** True if the VM is defined or running there. */
  isOn(uuid: string, host: string): boolean;
}

/** Rejects with `unreachable` while the hypervisor or the cluster engine of this host does not answer. */
export async function moveContextOf(host: Host): Promise<MoveContext> {
  const [self, state, vms, usage, view, revision] = await Promise.all([
    nodeNameOf(host),
    host.engine.state(),
    host.hypervisor.vms(),
    host.hypervisor.usage(),
    new PortabilityReader(host).view(),
    readPolicy(host),
  ]);
  const members = state.members.filter(({ online }) => online).map(({ name }) => name);
  const { surveys, silent } = await survey(host.peers, host.clock, members);
  const runs = ({ running }: HostSurvey, uuid: string): boolean => running.some((vm) => vm.uuid === uuid);
  const own = surveys.find((each) => each.host === self);
  const measured = new Map(own?.running.map((vm) => [vm.uuid, vm.cpuPercent]));
  const resident = new Map(usage.map(({ uuid, memoryUsed }) => [uuid, memoryUsed]));
  return {
    self,
    members,
    surveys,
    silent,
    policy: policyOf(revision),
    vms,
    candidateOf: (vm) => {
      const cpuPercent = measured.get(vm.uuid);
      return {
        uuid: vm.uuid,
        name: vm.name,
        memory: memoryNeeded(ordinaryMemory(vm.spec), resident.get(vm.uuid)),
        vcpus: vm.spec.vcpus,
        cpuPercent,
        ...withoutDeadUplinks(liveFitness(vm, view), vm, surveys),
      };
    },
    sharedDisks: (vm) => disksAreShared(vm, view),
    runsHere: (uuid) => vms.some((vm) => vm.uuid === uuid && isActive(vm.state)),
    runnerOf: (uuid) => surveys.find((each) => each.host !== self && runs(each, uuid))?.host,
    isOn: (uuid, there) =>
      surveys.some(
        (each) => each.host === there && (runs(each, uuid) || each.defined?.includes(uuid) === true),
      ),
  };
}

/** Also excludes the hosts on which the VM would have no network. */
function withoutDeadUplinks(
  fitness: LiveFitness,
  { spec }: VmRecord,
  surveys: readonly HostSurvey[],
): LiveFitness {
  const networks = networksOf(spec.nics);
  const cutOff = surveys.flatMap(({ host, deadUplinks = [] }) => {
    const dead = deadUplinks.find(({ network }) => networks.includes(network));
    return dead === undefined ? [] : [{ host, reason: `It has ${noCarrierText(dead)}` }];
  });
  return { ...fitness, excluded: [...fitness.excluded, ...cutOff] };
}
