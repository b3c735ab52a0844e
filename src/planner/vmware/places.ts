import type { VmwareHostView, VmwareNeeds, VmwareVmView } from '../../contract/host-api/vmwareSection.ts';
import { isWithinLimit, lossInWords } from '../../contract/vm/replicas.ts';
import { offers, provesLocks } from '../../contract/vmware/probe.ts';
import type { KnownVmwareHost } from '../../contract/vmware/vmwareSettings.ts';
import { datastoreOf, type VmwareState, type VmwareVm } from '../../contract/vmware/vmwareState.ts';

/** An ESXi host as the settings and the keeper know it. */
export type SiteHost = KnownVmwareHost & Pick<VmwareHostView, 'state' | 'silent'>;

type Needing = Pick<VmwareVmView, 'networks' | 'needs' | 'replica'>;

export interface Places {
  /** Why no other ESXi host starts it, however much room there is. */
  unprotected?: string;
  /** Every other host. Without `whyNot`, it has all that the VM needs. */
  hosts: { host: string; whyNot?: string }[];
  /** Set if it starts from its replica. With `unprotected`, that is on KVM. */
  replica?: { host: string; lossS: number };
}

/** Of a valid VM. */
export function needsOf(state: VmwareState, vm: VmwareVm): VmwareNeeds {
  const stores = [vm.vmx, ...vm.disks.map(({ file }) => file)].map((file) => datastoreOf(state, file));
  // This runs for each of 2,000 VMs in each round, where spreads and `flatMap` count.
  const needs: VmwareNeeds = { datastores: [], hardwareVersion: vm.hardwareVersion };
  for (const store of stores)
    if (store !== undefined && !needs.datastores.includes(store.id)) needs.datastores.push(store.id);
  // The locks of Workstation never lapse, so they cannot tell a dead host from one that lives.
  if (vm.disks.some(({ shared }) => shared) || stores[0]?.type === 'folder') needs.unlocked = true;
  if (vm.passedDevices.length > 0) needs.tie = `it uses a device of its host, ${vm.passedDevices[0]}`;
  else if (vm.encrypted) needs.tie = 'it is encrypted';
  else if (!stores.every((store) => portableStores.has(store?.type ?? '')))
    needs.tie = 'not all its files are on VMFS, on NFS, or in the folders of Workstation';
  return needs;
}

const portableStores = new Set(['vmfs', 'nfs', 'nfs41', 'folder']);

/** Where a VM of `home` can start. `isOff`: that host is confirmed to be off, so it needs no board. */
export function placesOf(vm: Needing, home: SiteHost, all: readonly SiteHost[], isOff = false): Places {
  const others = all.filter(({ name }) => name !== home.name);
  const hosts = others.map((host) => {
    const whyNot = lackOf(vm, home, host);
    return whyNot === undefined ? { host: host.name } : { host: host.name, whyNot };
  });
  const unprotected = tieOf(vm, home, others, isOff);
  if (unprotected === undefined) return { hosts };
  const { replica, needs } = vm;
  if (
    replica === undefined ||
    home.protected !== true ||
    needs?.tie !== undefined ||
    localStoreOf(vm, others) === undefined
  )
    return { unprotected, hosts };
  if (replica.lossS === undefined)
    return { hosts, unprotected: `${unprotected}, and no replica could start` };
  if (!isWithinLimit(replica))
    return {
      hosts,
      unprotected: `its replica on ${replica.host} would lose more than the limit of ${lossInWords(replica.mostLossS)}`,
    };
  return {
    replica: { host: replica.host, lossS: replica.lossS },
    ...(replica.onKvm && { unprotected }),
    hosts: others.map((host) => {
      const whyNot = host.name === replica.host ? lackToRun(vm, host) : 'it has no replica there';
      return whyNot === undefined ? { host: host.name } : { host: host.name, whyNot };
    }),
  };
}

/** ID of a datastore of the VM that none of the `others` has. */
export const localStoreOf = (
  { needs }: Needing,
  others: readonly Pick<SiteHost, 'state'>[],
): string | undefined =>
  needs?.datastores.find((id) => others.every((host) => storeOn(host, id) === undefined));

/** Apart from its files. */
export function lackToRun({ needs, networks }: Needing, { state }: SiteHost): string | undefined {
  if (state === undefined) return 'it has never answered';
  const network = networks.find((name) => name !== '' && !state.networks.includes(name));
  if (network !== undefined) return `it has no port group "${network}"`;
  if (needs !== undefined && needs.hardwareVersion > state.hardwareVersion)
    return `it runs hardware up to version ${state.hardwareVersion}, not ${needs.hardwareVersion}`;

  return undefined;
}

const storeOn = ({ state }: Pick<SiteHost, 'state'>, id: string) =>
  state?.datastores.find((store) => store.id === id);

/** The name of the first of these datastores whose locks the host has not proved. */
function unprovedOn(host: SiteHost, ids: readonly string[]): string | undefined {
  const id = ids.find((one) => !provesLocks(host.probe, one));
  return id === undefined ? undefined : (storeOn(host, id)?.name ?? id);
}

function tieOf(
  { needs }: Needing,
  home: SiteHost,
  others: readonly SiteHost[],
  isOff: boolean,
): string | undefined {
  if (home.protected !== true) return `failover is off for ${home.name}`;
  if (needs === undefined) return `${home.name} cannot read its .vmx`;
  if (needs.tie !== undefined) return needs.tie;
  const local = localStoreOf({ needs, networks: [] }, others);
  if (local !== undefined)
    return `only ${home.name} has the datastore ${storeOn(home, local)?.name ?? local}`;
  if (!offers(home.probe, 'failover'))
    return `${home.name} has not proved that its locks keep a second host away`;
  const unproved = unprovedOn(home, needs.datastores);
  if (unproved !== undefined)
    return `${home.name} has not proved that the locks of ${unproved} keep a second host away`;
  if (needs.unlocked === true && home.board === undefined && !isOff)
    return `${home.workstation === undefined ? 'its disks have no lock' : 'the locks of Workstation never lapse'}, and ${home.name} has no management board to fence it`;
  return undefined;
}

function lackOf({ needs, networks }: Needing, home: SiteHost, host: SiteHost): string | undefined {
  const { state } = host;
  if (state === undefined) return 'it has never answered';
  for (const id of needs?.datastores ?? []) {
    const ours = storeOn(home, id);
    const theirs = storeOn(host, id);
    const name = ours?.name ?? id;
    if (theirs === undefined) return `it does not have the datastore ${name}`;
    if (ours !== undefined && ours.type !== theirs.type)
      return `it mounts ${name} with another protocol, whose locks are not the same`;
    if (!theirs.accessible) return `it cannot reach the datastore ${name}`;
    if (theirs.readOnly) return `it mounts ${name} read-only`;
  }
  const lack = lackToRun({ needs, networks }, host);
  if (lack !== undefined) return lack;
  const unproved = unprovedOn(host, needs?.datastores ?? []);
  if (unproved !== undefined) return `its probe has not proved a takeover on ${unproved}`;
  return offers(host.probe, 'failover') ? undefined : 'its probe has not proved a takeover';
}
