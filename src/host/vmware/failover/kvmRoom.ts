import { refusalText } from '../../../contract/cluster/planText.ts';
import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import { fromSurveys } from '../../../planner/fromSurveys.ts';
import type { PlanVm } from '../../../planner/input.ts';
import { plan } from '../../../planner/plan.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { kvmTargetOf } from './fromReplica.ts';
import type { Observation } from './observation.ts';
import type { Facts, PendingVm } from './state.ts';

export interface LinuxHost {
  name: string;
  /** Undefined if it does not answer. */
  survey: HostSurvey | undefined;
  /** The repositories that it cannot read, or that are other ones there than on the keeper. */
  lacks: string[];
}

/** A VM that a Linux host is about to start. */
export type Arriving = Facts & { to: string };

export async function surveyLinux(host: Host): Promise<LinuxHost[]> {
  const [self, cluster] = await Promise.all([nodeNameOf(host), clusterHosts(host)]);
  const limit = { timeoutMs: 10_000 };
  const answers = await Promise.all(
    (cluster?.hosts ?? []).map(async (name) => {
      const [survey, backups] = await Promise.all([
        host.peers.call(name, 'survey', {}, limit).catch(() => undefined),
        host.peers.call(name, 'backup.status', {}, limit).catch(() => undefined),
      ]);
      return { name, survey, repositories: backups?.status?.repositories ?? [] };
    }),
  );
  const own = new Map(
    answers.find(({ name }) => name === self)?.repositories.map(({ name, id }) => [name, id]),
  );
  return answers.map(({ name, survey, repositories }) => ({
    name,
    survey,
    lacks: repositories.flatMap(({ name: repository, id, error }) =>
      (id === undefined ? error !== undefined : id !== (own.get(repository) ?? id)) ? repository : [],
    ),
  }));
}

/**
 * By UUID: the Linux host for each of these VMs, or why there is none. The admin's choice comes first. Whether a host has
 * the folder for the disks, only its start tells. Pure.
 */
export function placeOnKvm(
  linux: readonly LinuxHost[],
  {
    policy,
    now,
    ...known
  }: Pick<Observation, 'policy' | 'settings' | 'replicas' | 'origins' | 'needless' | 'now'>,
  vms: readonly (Facts & Partial<Pick<PendingVm, 'failedOn'>>)[],
  arriving: readonly Arriving[] = [],
): Map<string, { host: string } | { whyNot: string }> {
  const input = fromSurveys(
    linux.flatMap(({ survey }) => survey ?? []),
    linux.flatMap(({ name, survey }) =>
      survey === undefined ? { host: name, unavailable: 'it does not answer' } : [],
    ),
  );
  const all = new Map(input.vms.map((vm) => [vm.uuid, vm]));
  const rules = { ...policy.rules.vms };
  const figures = ({ uuid, name, memory, vcpus }: Facts): Omit<PlanVm, 'host'> => ({
    uuid,
    name,
    memory,
    vcpus,
  });
  const isLinux = (host: string): boolean => linux.some(({ name }) => name === host);
  for (const vm of arriving)
    if (!all.has(vm.uuid) && isLinux(vm.to))
      all.set(vm.uuid, { ...figures(vm), host: vm.to, starting: true });
  for (const vm of vms) {
    const { to = '', repository = '', isReplica } = kvmTargetOf(known, vm) ?? {};
    const excludedHosts = [
      ...linux.flatMap(({ name }) =>
        isReplica && name !== to ? { host: name, reason: 'it has no replica there' } : [],
      ),
      ...(vm.failedOn ?? []).filter(({ until }) => until > now),
      ...linux.flatMap(({ name, lacks }) =>
        lacks.includes(repository)
          ? { host: name, reason: `it cannot read the repository ${repository}` }
          : [],
      ),
    ];
    all.set(vm.uuid, { ...figures(vm), host: null, excludedHosts });
    // A rule that names only ESXi hosts chooses among these. To choose KVM for the VM allows that host.
    const allowed = rules[vm.uuid]?.allowedHosts?.filter(isLinux) ?? [];
    rules[vm.uuid] = {
      preferredHosts: [to],
      allowedHosts: allowed.length === 0 ? undefined : [to, ...allowed],
    };
  }
  const made = plan({
    hosts: input.hosts,
    vms: [...all.values()],
    policy: { ...policy, rules: { ...policy.rules, vms: rules } },
    failed: [],
  });
  return new Map(
    made.vms.map((vm) => [
      vm.uuid,
      vm.outcome === 'start' ? { host: vm.host } : { whyNot: `${vm.refused.map(refusalText).join('. ')}.` },
    ]),
  );
}
