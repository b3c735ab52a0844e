import type { HostFacts, SharedFolder } from '../../../../contract/deployment/deployment.ts';
import { type DeployDraft, type DraftPart, touch } from '../draft/draft.ts';
import { assignDevices, commonDevices, poisonPillCandidates, quorumDiskCandidates } from './devices.ts';
import { proposedNetworks } from './networks.ts';

export interface DefaultsInput {
  /** Facts of the selected hosts. Hosts that did not answer are missing. */
  facts: HostFacts[];
  /** Folders that all of them share, best first. */
  sharedFolders: SharedFolder[];
  /** Addresses at which the console reaches the hosts. */
  consoleAddresses: string[];
  /** Names of known clusters. */
  takenNames: string[];
  /** Of the cluster that these hosts form already. A repair must keep it. */
  deployed?: Pick<DeployDraft, 'clusterName' | 'witness'> | undefined;
}

/**
 * Fills in what the hosts' facts suggest, unless the admin has decided otherwise. Runs again whenever hosts
 * or facts change: it keeps what the admin has changed, and adds what is missing for new hosts.
 */
export function withDefaults(draft: DeployDraft, input: DefaultsInput): DeployDraft {
  const facts = draft.hostIds.flatMap((id) => input.facts.find((host) => host.hostId === id) ?? []);
  if (facts.length === 0) return draft;
  const free = (part: DraftPart) => !draft.touched.includes(part);
  const next = { ...draft };
  if (free('clusterName'))
    next.clusterName = input.deployed?.clusterName ?? freeName(draft.clusterName, input.takenNames);
  if (free('fencing') && input.deployed !== undefined) next.witness = input.deployed.witness;
  next.nodeNames = defaultNodeNames(facts, free('nodeNames') ? {} : draft.nodeNames);
  if (free('links')) {
    next.links = proposedNetworks(facts, input.consoleAddresses).map(({ network, addresses }) => ({
      id: network,
      addresses,
    }));
  }
  if (free('sharedFolders')) {
    const used = input.sharedFolders.filter(({ vms }) => Object.values(vms).some((number) => number > 0));
    const found = used.length > 0 ? used : input.sharedFolders.slice(0, 1);
    // Hosts with a disk for fencing are on a SAN, so the admin gets an empty line to fill in.
    const none = poisonPillCandidates(commonDevices(facts)).length > 0 ? [''] : [];
    next.sharedFolders = found.length > 0 ? found.map(({ path }) => path) : none;
  }
  return withStorageDefaults(next, facts);
}

/** Takes the admin's choice of shared folders. A poison-pill disk needs one, so it goes with the last. */
export function withSharedFolders(
  draft: DeployDraft,
  sharedFolders: string[],
  facts: HostFacts[],
): DeployDraft {
  const next = withStorageDefaults(touch({ ...draft, sharedFolders }, 'sharedFolders'), facts);
  const isImpossible = next.fencing === 'sbd-disk' && sharedFolders.length === 0;
  return isImpossible ? { ...next, ...defaultFencing(next, facts) } : next;
}

/** What follows from the shared folders. */
function withStorageDefaults(draft: DeployDraft, facts: HostFacts[]): DeployDraft {
  const next = { ...draft };
  if (!draft.touched.includes('quorumDisks')) Object.assign(next, defaultQuorumDisks(next, facts));
  if (!draft.touched.includes('fencing')) Object.assign(next, defaultFencing(next, facts));
  return next;
}

function freeName(name: string, taken: string[]): string {
  if (!taken.includes(name)) return name;
  for (let number = 2; ; number += 1) {
    const next = `${name.replace(/\d+$/, '')}${number}`;
    if (!taken.includes(next)) return next;
  }
}

/**
 * Host names without their domain. If two hosts have the same name, the second gets a number, so that the
 * admin notices and can rename it.
 */
function defaultNodeNames(facts: HostFacts[], known: Record<string, string>): Record<string, string> {
  const names = { ...known };
  const used = new Set(Object.values(known));
  for (const { hostId, hostname } of facts) {
    if (names[hostId] !== undefined) continue;
    const label = hostname.split('.')[0] ?? hostname;
    let name = label;
    for (let number = 2; used.has(name); number += 1) name = `${label}-${number}`;
    names[hostId] = name;
    used.add(name);
  }
  return names;
}

function defaultQuorumDisks(draft: DeployDraft, facts: HostFacts[]): Partial<DeployDraft> {
  if (draft.sharedFolders.length === 0) return { quorumDisks: 'copies' };
  const folder = draft.sharedFolders.find((path) => path !== '');
  const devices = assignDevices(draft.hostIds, draft.nodeNames, quorumDiskCandidates(commonDevices(facts)));
  const imageFolder = folder ?? draft.imageFolder;
  if (devices !== null) return { quorumDisks: 'device', quorumDevices: devices, imageFolder };
  return { quorumDisks: folder === undefined ? 'device' : 'image', imageFolder };
}

/**
 * | poison-pill disk | hardware watchdog on all | hosts | default                |
 * |------------------|--------------------------|-------|------------------------|
 * | yes              | any                      | any   | SBD with the disk      |
 * | no               | yes                      | > 2   | SBD with watchdog only |
 * | no               | otherwise                | any   | SBD, disk to be named  |
 *
 * Without a disk two hosts cannot tell which of them is cut off, so two hosts are never proposed a watchdog
 * alone. Without a shared folder: the watchdog for three votes, else an admin's word.
 */
function defaultFencing(draft: DeployDraft, facts: HostFacts[]): Partial<DeployDraft> {
  const quorumDevices = draft.quorumDisks === 'device' ? Object.values(draft.quorumDevices) : [];
  const [disk] = poisonPillCandidates(commonDevices(facts)).filter(
    ({ path }) => !quorumDevices.includes(path),
  );
  const watchdog = commonWatchdogs(facts)[0] ?? '';
  const isHardware = watchdog !== '' && facts.every(({ watchdogDriver }) => watchdogDriver !== 'softdog');
  if (draft.sharedFolders.length === 0)
    return { fencing: facts.length > 2 || draft.witness !== undefined ? 'sbd-watchdog' : 'manual', watchdog };
  if (disk !== undefined) return { fencing: 'sbd-disk', poisonPillDisks: [disk.path], watchdog };
  if (isHardware && facts.length > 2) return { fencing: 'sbd-watchdog', watchdog };
  return { fencing: 'sbd-disk', watchdog };
}

/**
 * Watchdog devices that all hosts have, or will have once deployment has loaded the driver. The usual one
 * comes first.
 */
export function commonWatchdogs(facts: HostFacts[]): string[] {
  const devicesOf = ({ watchdogs, watchdogDriver }: HostFacts) =>
    watchdogs.length === 0 && watchdogDriver !== undefined ? ['/dev/watchdog'] : watchdogs;
  const [first = [], ...others] = facts.map(devicesOf);
  return first
    .filter((device) => others.every((devices) => devices.includes(device)))
    .toSorted((a, b) => a.length - b.length || a.localeCompare(b));
}

/** Agents that admins of hypervisors use most. Minime can install them on hosts that lack them. */
const usualFenceAgents = [
  ...['fence_ipmilan', 'fence_idrac', 'fence_ilo4', 'fence_ilo5', 'fence_imm', 'fence_redfish'],
  ...['fence_apc', 'fence_apc_snmp', 'fence_eaton_snmp', 'fence_raritan', 'fence_ipdu'],
  ...['fence_virsh', 'fence_vmware_rest', 'fence_pve'],
];

/** Agents that some hosts lack, but that can be installed. */
export function furtherFenceAgents(facts: HostFacts[]): string[] {
  const common = commonFenceAgents(facts);
  const known = new Set([...usualFenceAgents, ...facts.flatMap(({ fenceAgents }) => fenceAgents)]);
  return [...known].filter((agent) => !common.includes(agent)).toSorted();
}

/** Fence agents that all hosts have. */
export function commonFenceAgents(facts: HostFacts[]): string[] {
  const [first, ...others] = facts;
  if (first === undefined) return [];
  return first.fenceAgents
    .filter((agent) => others.every((host) => host.fenceAgents.includes(agent)))
    .toSorted();
}
