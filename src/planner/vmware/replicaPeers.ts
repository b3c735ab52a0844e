import type { ErrorInfo } from '../../contract/errors.ts';
import type { VmwareVmView } from '../../contract/host-api/vmwareSection.ts';
import type { VmwareWish } from '../../contract/vm/replicas.ts';
import { offers } from '../../contract/vmware/probe.ts';
import { type Datastore, takesFiles } from '../../contract/vmware/vmwareState.ts';
import { lackToRun, localStoreOf, type SiteHost } from './places.ts';

type HostedVm = VmwareVmView & { host: string };

/** Those that may hold replicas: no other host has them, so a replica has one holder. */
export const ownDatastores = (
  host: Pick<SiteHost, 'name' | 'state'>,
  all: readonly Pick<SiteHost, 'name' | 'state'>[],
): Datastore[] =>
  host.state?.datastores.filter(
    (store) =>
      takesFiles(store) &&
      !all.some(
        ({ name, state }) => name !== host.name && state?.datastores.some(({ id }) => id === store.id),
      ),
  ) ?? [];

/** Why this host can keep no replica of the VM, to follow a colon. */
export function whyNoPeer(vm: VmwareVmView, peer: SiteHost, all: readonly SiteHost[]): string | undefined {
  if (peer.workstation !== undefined) return 'it has Workstation';
  if (peer.protected !== true) return 'failover is off for it';
  if (!offers(peer.probe, 'restore')) return 'its probe has not proved that it can be written to';
  return (
    lackToRun(vm, peer) ??
    (ownDatastores(peer, all).length === 0 ? 'it has no datastore of its own' : undefined)
  );
}

export const lacksStorage = ({ needs }: VmwareVmView, { state }: SiteHost): boolean =>
  needs?.datastores.every((id) => state?.datastores.some((store) => store.id === id && store.accessible)) !==
  true;

const refused = (message: string, remedy: string): ErrorInfo => ({ kind: 'conflict', message, remedy });

/** Why the VM cannot have the replica that is wished. `networks`: the port groups that have a place on KVM. */
export function whyNoReplica(
  vm: HostedVm,
  { peer, folder }: VmwareWish,
  {
    all,
    linux,
    networks,
    keptAutostart,
  }: {
    all: readonly SiteHost[];
    linux: readonly string[];
    networks: object;
    keptAutostart?: string[] | undefined;
  },
): ErrorInfo | undefined {
  const [home, others] = [
    all.find(({ name }) => name === vm.host),
    all.filter(({ name }) => name !== vm.host),
  ];
  if (home?.workstation !== undefined)
    return refused(
      'VMs of Workstation can have no replicas: its snapshots hold their memory.',
      'Let it fail over to KVM from a backup.',
    );
  if (home?.protected !== true) return refused(`Failover is off for ${vm.host}.`, 'Protect it first.');
  if (lacksStorage(vm, home))
    return refused(
      `${vm.host} has lost the storage of ${vm.name}.`,
      `Bring that back. Or switch ${vm.host} off, so that the VM starts from its replica.`,
    );
  if (keptAutostart?.includes(vm.uuid) === true)
    return refused(
      `The autostart of ${vm.name} is left to ESXi, which would start it beside its replica.`,
      'End that with "vmcl vmware keep-autostart --off", or do without a replica.',
    );
  if (vm.needs?.tie !== undefined)
    return refused(`${vm.name} could start on no other host: ${vm.needs.tie}.`, 'Remove that tie.');
  if (localStoreOf(vm, others) === undefined)
    return refused(
      `${vm.name} is on shared datastores, so it fails over without a replica.`,
      'Replicate only VMs on local datastores.',
    );
  if (linux.includes(peer ?? '') !== (folder !== undefined))
    return refused(
      'A replica on KVM needs a Linux host of this cluster, and a folder there.',
      `Choose a folder on ${linux.join(' or ')}, or an ESXi host and no folder.`,
    );
  if (folder !== undefined) {
    const group = vm.networks.find((name) => name !== '' && !Object.hasOwn(networks, name));
    return group === undefined
      ? undefined
      : refused(`${vm.name} would have no network on KVM.`, `Choose a bridge for its port group "${group}".`);
  }
  const asked = others.filter(({ name }) => peer === undefined || peer === vm.host || name === peer);
  if (asked.some((host) => whyNoPeer(vm, host, all) === undefined)) return undefined;
  const reasons = asked.map((host) => `${host.name} cannot keep its replica: ${whyNoPeer(vm, host, all)}.`);
  return refused(
    reasons.join(' ') ||
      `There is no other ESXi host${peer === undefined || peer === vm.host ? '' : ` ${peer}`}.`,
    'Change that, or choose another host. A Linux host can keep it too.',
  );
}
