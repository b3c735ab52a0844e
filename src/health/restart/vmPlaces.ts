import { placesOf, type SiteHost } from '../../planner/vmware/places.ts';
import { asClause, firstOf } from '../../util/words.ts';
import type { EsxiVm } from '../site/vmware.ts';

export interface VmPlaces {
  /** The other hosts that have all that it needs. */
  hosts: string[];
  /** Why not elsewhere, a sentence for each reason. */
  reasons: string[];
}

/** Where a VM can start, among the protected ones of `all`. */
export function vmPlaces(vm: EsxiVm, all: readonly SiteHost[]): VmPlaces {
  const home = all.find(({ name }) => name === vm.host.name);
  if (home === undefined) return { hosts: [], reasons: [] };
  const group = new Set(all.flatMap((host) => (host.protected && host !== home ? host.name : [])));
  const { unprotected, hosts } = placesOf(vm, home, all);
  const tie = group.size === 0 ? 'no other host is protected' : unprotected;
  if (tie !== undefined) return { hosts: [], reasons: [`Because ${asClause(tie)}.`] };
  const byReason = new Map<string | undefined, string[]>();
  for (const { host, whyNot } of hosts)
    if (group.has(host)) byReason.set(whyNot, [...(byReason.get(whyNot) ?? []), host]);
  return {
    hosts: byReason.get(undefined) ?? [],
    reasons: [...byReason].flatMap(([whyNot, names]) =>
      whyNot === undefined ? [] : `Not on ${firstOf(names, 4)}: ${whyNot}.`,
    ),
  };
}
