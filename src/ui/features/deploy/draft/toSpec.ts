import {
  type DeploymentSpec,
  deploymentSpecSchema,
  type FenceAgent,
} from '../../../../contract/deployment/deployment.ts';
import { wholeNumberIn } from '../../../components/fields/typedNumber.ts';
import { texts } from '../texts/index.ts';
import { chosenCables, type DeployDraft } from './draft.ts';

const words = texts.problems;

export const inputSteps = ['hosts', 'network', 'storage', 'fencing'] as const;
export type InputStep = (typeof inputSteps)[number];

/** What is wrong, by step and field. `fieldNames` has the names of the fields. */
export type Problems = Record<InputStep, Record<string, string>>;

/** Names in `Problems` of fields that exist more than once. */
export const fieldNames = {
  nodeName: (hostId: string) => `nodeName:${hostId}`,
  linkAddress: (link: number, hostId: string) => `link:${link}:${hostId}`,
  quorumDevice: (hostId: string) => `quorumDevice:${hostId}`,
  sharedFolder: (index: number) => `sharedFolder:${index}`,
  poisonPillDisk: (index: number) => `poisonPillDisk:${index}`,
  sharedParameter: (name: string) => `shared:${name}`,
  hostParameter: (name: string, hostId: string) => `host:${name}:${hostId}`,
};

export type SpecResult = { spec: DeploymentSpec; problems: Problems } | { spec: null; problems: Problems };

/**
 * The specification described by the fields, and everything that is wrong with them, in the contract's words.
 */
export function toSpec(draft: DeployDraft, agent: FenceAgent | null): SpecResult {
  const problems: Problems = { hosts: {}, network: {}, storage: {}, fencing: {} };
  const candidate = specOf(draft);
  const parsed = deploymentSpecSchema.safeParse(candidate);
  if (!parsed.success) {
    for (const issue of parsed.error.issues) {
      const { step, field } = placeOf(issue.path, draft);
      problems[step][field] ??= textOf(issue.path, issue.message);
    }
  }
  addOwnProblems(draft, agent, problems);
  const clean = inputSteps.every((step) => Object.keys(problems[step]).length === 0);
  return parsed.success && clean ? { spec: parsed.data, problems } : { spec: null, problems };
}

/** The same for the step Fencing alone. `choice` is null if one of its fields is wrong. */
export function toFencing(
  draft: DeployDraft,
  agent: FenceAgent | null,
): { choice: Pick<DeploymentSpec, 'fencing' | 'witness'> | null; problems: Record<string, string> } {
  const problems = toSpec(draft, agent).problems.fencing;
  const parsed = deploymentSpecSchema.pick({ fencing: true, witness: true }).safeParse(specOf(draft));
  return { choice: parsed.success && Object.keys(problems).length === 0 ? parsed.data : null, problems };
}

function specOf(draft: DeployDraft): unknown {
  const nodeName = (hostId: string) => draft.nodeNames[hostId]?.trim() ?? '';
  const perNode = <T>(values: Record<string, T>) =>
    Object.fromEntries(
      draft.hostIds.flatMap((id) => (values[id] === undefined ? [] : [[nodeName(id), values[id]]])),
    );
  const cables = chosenCables(draft).map((ends) =>
    ends.map(({ hostId, port }) => ({ host: nodeName(hostId), port })),
  );
  return {
    clusterName: draft.clusterName.trim(),
    hosts: draft.hostIds.map((hostId) => ({
      hostId,
      nodeName: nodeName(hostId),
      linkAddresses: draft.links.map((link) => link.addresses[hostId]?.trim() ?? ''),
    })),
    transport: transportOf(draft),
    tokenMs: wholeNumberIn(draft.tokenMs),
    quorumDisks:
      draft.quorumDisks === 'device'
        ? { kind: 'device', devices: perNode(trimmed(draft.quorumDevices)) }
        : draft.quorumDisks === 'copies'
          ? { kind: 'copies' }
          : { kind: 'image', folder: draft.imageFolder.trim(), sizeMiB: wholeNumberIn(draft.imageSizeMiB) },
    fencing: fencingOf(draft, perNode),
    sharedFolders: draft.sharedFolders.map((folder) => folder.trim()),
    ...(draft.witness !== undefined &&
      draft.hostIds.length === 2 && { witness: { ...draft.witness, address: draft.witness.address.trim() } }),
    ...(cables.length === 0 ? {} : { serialCables: cables }),
  };
}

function transportOf(draft: DeployDraft): unknown {
  switch (draft.transport) {
    case 'knet':
      return { kind: 'knet' };
    case 'udp-multicast':
      return {
        kind: 'udp-multicast',
        address: draft.multicastAddress.trim(),
        port: wholeNumberIn(draft.udpPort),
      };
    case 'udp-broadcast':
      return { kind: 'udp-broadcast', port: wholeNumberIn(draft.udpPort) };
  }
}

function fencingOf(
  draft: DeployDraft,
  perNode: <T>(values: Record<string, T>) => Record<string, T>,
): unknown {
  const device = draft.watchdog.trim();
  const times = draft.watchdogS.trim() === '' ? {} : { watchdogS: wholeNumberIn(draft.watchdogS) };
  switch (draft.fencing) {
    case 'sbd-disk':
      return {
        method: 'sbd-disk',
        devices: draft.poisonPillDisks.map((path) => path.trim()),
        watchdog: device === '' || device === 'none' ? 'none' : { device },
        ...times,
      };
    case 'sbd-watchdog':
      return { method: 'sbd-watchdog', watchdog: device === 'none' ? device : { device }, ...times };
    case 'manual':
      return { method: 'manual' };
    case 'agent': {
      const differs = (name: string) => draft.agentPerHostNames.includes(name);
      const own = (values: Record<string, string>) =>
        Object.fromEntries(Object.entries(values).filter(([name, value]) => differs(name) && value !== ''));
      return {
        method: 'agent',
        agent: draft.agent,
        shared: Object.fromEntries(
          Object.entries(draft.agentShared).filter(([name, value]) => !differs(name) && value !== ''),
        ),
        perHost: perNode(
          Object.fromEntries(draft.hostIds.map((id) => [id, own(draft.agentPerHost[id] ?? {})])),
        ),
      };
    }
  }
}

function trimmed(values: Record<string, string>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(values)
      .map(([id, value]) => [id, value.trim()] as const)
      .filter(([, value]) => value !== ''),
  );
}

/** The step and field to which an issue of the schema belongs. */
function placeOf(path: PropertyKey[], draft: DeployDraft): { step: InputStep; field: string } {
  const [top, second, third, fourth] = path;
  const hostId = draft.hostIds[Number(second)] ?? '';
  switch (top) {
    case 'hosts':
      if (third === 'nodeName') return { step: 'network', field: fieldNames.nodeName(hostId) };
      if (third === 'linkAddresses' && fourth !== undefined) {
        return { step: 'network', field: fieldNames.linkAddress(Number(fourth), hostId) };
      }
      return third === 'linkAddresses'
        ? { step: 'network', field: 'links' }
        : { step: 'hosts', field: 'hosts' };
    case 'clusterName':
    case 'tokenMs':
      return { step: 'network', field: top };
    case 'witness':
      return { step: 'fencing', field: 'witness' };
    case 'serialCables':
      return { step: 'network', field: 'links' };
    case 'transport':
      return { step: 'network', field: second === 'address' ? 'multicastAddress' : 'udpPort' };
    case 'sharedFolders':
      return {
        step: 'storage',
        field: second === undefined ? 'sharedFolders' : fieldNames.sharedFolder(Number(second)),
      };
    case 'quorumDisks': {
      if (second === 'folder') return { step: 'storage', field: 'imageFolder' };
      if (second === 'sizeMiB') return { step: 'storage', field: 'imageSizeMiB' };
      const owner = draft.hostIds.find((id) => draft.nodeNames[id]?.trim() === third) ?? '';
      return { step: 'storage', field: fieldNames.quorumDevice(owner) };
    }
    default:
      if (second === 'devices' && third !== undefined) {
        return { step: 'fencing', field: fieldNames.poisonPillDisk(Number(third)) };
      }
      return { step: 'fencing', field: String(second ?? 'fencing') };
  }
}

/** Where the contract gives no message, zod's own would appear, and that is written for programmers. */
function textOf(path: PropertyKey[], message: string): string {
  const [top, second, third] = path;
  if (top === 'hosts' && second === undefined) return words.hosts;
  if (top === 'hosts' && third === 'linkAddresses') {
    return path.length === 3 ? words.links : words.linkAddress;
  }
  if (top === 'tokenMs') return words.tokenTimeout;
  if (top === 'transport') return words.port;
  if (second === 'sizeMiB') return words.imageSize;

  if (top === 'fencing' && second === 'watchdog') return words.watchdog;
  if (top === 'fencing' && second === 'watchdogS') return words.watchdogTimeout;
  if (top === 'fencing' && second === 'agent') return words.noAgent;
  return message;
}

/** Adds the problems that the schema cannot detect. */
function addOwnProblems(draft: DeployDraft, agent: FenceAgent | null, problems: Problems): void {
  const { network, storage, fencing } = problems;
  const nameOf = (id: string) => draft.nodeNames[id]?.trim().toLowerCase() ?? '';
  for (const id of duplicates(draft.hostIds, nameOf)) {
    network[fieldNames.nodeName(id)] ??= words.oneName;
  }
  draft.links.forEach((link, index) => {
    for (const id of duplicates(draft.hostIds, (host) => link.addresses[host]?.trim() ?? '')) {
      network[fieldNames.linkAddress(index, id)] ??= words.oneAddress;
    }
  });
  if (draft.transport !== 'knet' && draft.links.length > 1) {
    network.links ??= words.udpLinks;
  }
  if (draft.transport === 'udp-multicast' && !isMulticast(draft.multicastAddress.trim())) {
    network.multicastAddress ??= words.multicast;
  }
  if (draft.sharedFolders.length === 0 && draft.quorumDisks !== 'copies')
    storage.sharedFolders ??= words.sharedFolders;
  if (draft.quorumDisks === 'device') {
    const deviceOf = (id: string) => draft.quorumDevices[id]?.trim() ?? '';
    for (const id of draft.hostIds.filter((host) => deviceOf(host) === '')) {
      storage[fieldNames.quorumDevice(id)] ??= words.device;
    }
    for (const id of duplicates(draft.hostIds, deviceOf)) {
      storage[fieldNames.quorumDevice(id)] ??= words.oneDevice;
    }
  }
  if (draft.fencing === 'sbd-disk') {
    const quorum =
      draft.quorumDisks === 'device' ? Object.values(draft.quorumDevices).map((path) => path.trim()) : [];
    draft.poisonPillDisks.forEach((path, index) => {
      if (path.trim() !== '' && quorum.includes(path.trim())) {
        fencing[fieldNames.poisonPillDisk(index)] ??= words.quorumDisk;
      }
      if (draft.poisonPillDisks.slice(0, index).some((other) => other.trim() === path.trim())) {
        fencing[fieldNames.poisonPillDisk(index)] ??= words.diskTwice;
      }
    });
  }
  if (draft.fencing === 'agent') addAgentProblems(draft, agent, fencing);
}

function addAgentProblems(
  draft: DeployDraft,
  agent: FenceAgent | null,
  fencing: Record<string, string>,
): void {
  if (agent === null || agent.name !== draft.agent) {
    fencing.agent ??= draft.agent === '' ? words.noAgent : words.agentMissing;
    return;
  }
  for (const { name, required, default: fallback } of agent.parameters) {
    if (!required || (fallback ?? '') !== '') continue;
    if (!draft.agentPerHostNames.includes(name)) {
      if ((draft.agentShared[name] ?? '') === '') fencing[fieldNames.sharedParameter(name)] ??= words.needed;
      continue;
    }
    for (const id of draft.hostIds) {
      if ((draft.agentPerHost[id]?.[name] ?? '') === '') {
        fencing[fieldNames.hostParameter(name, id)] ??= words.neededPerHost;
      }
    }
  }
}

/** Ids whose value already occurred earlier in the list. Ignores empty values. */
function duplicates(ids: string[], valueOf: (id: string) => string): string[] {
  const seen = new Set<string>();
  return ids.filter((id) => {
    const value = valueOf(id);
    if (value === '') return false;
    if (seen.has(value)) return true;
    seen.add(value);
    return false;
  });
}

function isMulticast(address: string): boolean {
  const parts = address.split('.').map(wholeNumberIn);
  const [first = 0] = parts;
  return (
    parts.length === 4 && parts.every((part) => part >= 0 && part <= 255) && first >= 224 && first <= 239
  );
}
