import { refusalText, staysDownText } from '../../../src/contract/cluster/planText.ts';
import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import { isOutdated } from '../../../src/contract/vm/copies.ts';
import type { StartChoice } from '../../../src/contract/vm/vmStart.ts';
import { surveysOf, unprotectedReason } from '../../../src/health/readiness/surveys.ts';
import { placedByHand, startedByHand } from '../../../src/planner/byHand.ts';
import { fromSurveys, trialsOf } from '../../../src/planner/fromSurveys.ts';
import type { PlanVm } from '../../../src/planner/input.ts';
import { plan } from '../../../src/planner/plan.ts';
import type { ClusterState } from '../clusters/clusterState.ts';
import type { NamedVm } from './vmSteps.ts';

/**
 * The ways to start several VMs that are off, judged by what the hosts last reported: first as the planner places
 * them, then all on one host. The host that starts a VM checks again. Pure.
 */
export function startChoices(state: ClusterState, wanted: readonly NamedVm[]): StartChoice[] {
  const { surveys, silent } = surveysOf(state);
  const { hosts, vms } = fromSurveys(surveys, silent);
  const uuids = wanted.map(({ uuid }) => uuid);
  const others = vms.filter(({ uuid }) => !uuids.includes(uuid));
  const tried = trialsOf(surveys);
  const policy = state.policy ?? initialPolicy;
  const stopped = wanted.map((vm) => stoppedVm(state, vm));
  const place = (host: string | null): StartChoice => {
    const candidates = stopped.map((vm): PlanVm => {
      const { excludedHosts, ...trials } = tried(vm.uuid);
      // An admin may choose a host although a trial failed there: it may have been fixed since.
      const failed = host === null ? excludedHosts : [];
      return { ...vm, ...trials, excludedHosts: [...vm.excludedHosts, ...failed] };
    });
    const made = plan({
      hosts,
      vms: [...others, ...candidates],
      failed: [],
      policy: host === null ? startedByHand(policy, uuids) : placedByHand(policy, uuids, host),
    });
    return {
      host,
      starts: made.vms.flatMap((vm) => (vm.outcome === 'start' ? [{ uuid: vm.uuid, host: vm.host }] : [])),
      refused: made.vms.flatMap((vm) => {
        if (vm.outcome === 'start') return [];
        const there = vm.refused.find((one) => one.host === host);
        const reason =
          there === undefined ? staysDownText(vm) : refusalText(there).slice(there.host.length + 2);
        return [{ uuid: vm.uuid, reason: reason.replace(/\.$/, '') }];
      }),
    };
  };
  const members = state.hosts.filter(({ member }) => member !== false);
  return [place(null), ...members.map(({ name }) => place(name))];
}

type StoppedVm = PlanVm & Required<Pick<PlanVm, 'excludedHosts'>>;

/**
 * What is known about a VM that is off: from the host that has it or, if that host is down, from its last report
 * and its quorum disk.
 */
function stoppedVm(state: ClusterState, { node, uuid, name }: NamedVm): StoppedVm {
  const reports = state.hosts.flatMap((host) =>
    (host.view?.sections.vms?.vms ?? []).flatMap((vm) =>
      vm.uuid === uuid && !isOutdated(vm) ? [{ host: host.name, vm }] : [],
    ),
  );
  const { host, vm } = reports.find((one) => one.host === node) ?? reports[0] ?? {};
  const stored = state.hosts
    .flatMap(({ view }) => view?.sections.quorumDisks?.disks ?? [])
    .flatMap(({ definitions }) => definitions)
    .find((one) => one.uuid === uuid);
  const unprotected = vm === undefined ? undefined : unprotectedReason(vm);
  return {
    uuid,
    name,
    host: null,
    memory: vm === undefined ? (stored?.memory ?? 0) : vm.hugePages === true ? 0 : vm.memory,
    vcpus: vm?.vcpus ?? stored?.vcpus ?? 1,
    // It can still start on its own host.
    excludedHosts:
      unprotected === undefined
        ? []
        : state.hosts.flatMap((one) => (one.name === host ? [] : [{ host: one.name, reason: unprotected }])),
  };
}
