import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';

const DOMAIN = '-rack12.virtualisation.muenchen.example.net';
const PURPOSE = '-customer-portal-production-blue-migrated-2024';

/** The same snapshot with names as long as real ones can be: hosts with a domain, VMs with about 55 characters. */
export function withLongNames(snapshot: Snapshot): Snapshot {
  const esxi = snapshot.hosts.flatMap(({ sections }) => sections.vmware?.keeper?.hosts ?? []);
  const vms = [
    ...snapshot.hosts.flatMap(({ sections }) => sections.vms?.vms ?? []),
    ...esxi.flatMap(({ state }) => state?.vms ?? []),
  ];
  let text = JSON.stringify(snapshot);
  for (const { entry } of snapshot.hosts) text = text.replaceAll(`"${entry.id}"`, `"${entry.id}${DOMAIN}"`);
  for (const { name } of esxi) text = text.replaceAll(`"${name}"`, `"${name}${DOMAIN}"`);
  for (const name of new Set(vms.map((vm) => JSON.stringify(vm.name).slice(1, -1))))
    text = text.replaceAll(`"name":"${name}"`, `"name":"${name}${PURPOSE}"`);
  return JSON.parse(text) as Snapshot;
}
