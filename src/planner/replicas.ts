import { type HostSurvey } from '../contract/host-api/survey.ts';
import { type HeldReplica } from '../contract/vm/replicas.ts';
import { type PlanVm } from './input.ts';

type Holder = Pick<HostSurvey, 'host' | 'replicas' | 'defined'>;

/** The one that loses least. */
export const bestReplica = (
  uuid: string,
  hosts: readonly Holder[],
): (HeldReplica & { host: string; lossS: number }) | undefined =>
  hosts
    .flatMap(({ host, replicas = [] }) =>
      replicas.flatMap(({ lossS, ...one }) =>
        one.uuid === uuid && lossS !== undefined ? { ...one, lossS, host } : [],
      ),
    )
    .sort((one, other) => one.lossS - other.lossS)[0];

/** A VM with local disks starts where these are, or from its best replica once their host is gone. */
export function tiedToReplica(vm: PlanVm, hosts: readonly Holder[]): PlanVm {
  const best = bestReplica(vm.uuid, hosts);
  const source = hosts.find(
    ({ host, defined }) => host === best?.from && host !== vm.host && defined?.includes(vm.uuid),
  );
  const excluded = hosts.flatMap(({ host, replicas, defined }) => {
    const own = replicas?.find(({ uuid }) => uuid === vm.uuid);
    // On any other host than the replica's source, a definition is an export of unknown age.
    const hasDisks = defined?.includes(vm.uuid) === true && (best?.from ?? host) === host;
    if (hasDisks && own?.lossS === undefined) return [];
    const newer = source?.host ?? (best?.host === host ? undefined : best?.host);
    const reason =
      own === undefined ? 'it has no replica there' : (own.obstacle ?? (newer && `${newer} has newer data`));
    return reason === undefined ? [] : { host, reason };
  });
  return {
    ...vm,
    replica: best && { host: best.host, lossS: best.lossS },
    excludedHosts: [...excluded, ...(vm.excludedHosts ?? [])],
  };
}
