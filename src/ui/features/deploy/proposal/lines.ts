import type { HostFacts, SharedFolder } from '../../../../contract/deployment/deployment.ts';
import { commonNetworks } from '../defaults/networks.ts';
import { cableText } from '../draft/cableText.ts';
import { chosenCables, type DeployDraft, type DraftPart, emptyDraft } from '../draft/draft.ts';
import type { LineId } from '../draft/lineOfField.ts';
import type { InputStep } from '../draft/toSpec.ts';
import { texts } from '../texts/index.ts';

const words = texts.lines;

/** One proposed setting. */
export interface Line {
  id: LineId;
  title: string;
  values: string[];
  /** Why Minime proposes it, or what it is for. */
  reason: string;
  /** The step in which the admin can change it. */
  step: InputStep;
}

export interface Known {
  facts: Record<string, HostFacts>;
  sharedFolders: SharedFolder[];
}

/** All settings that determine the deployment, each with its reason. */
export function proposalLines(draft: DeployDraft, known: Known): Line[] {
  const facts = draft.hostIds.flatMap((id) => known.facts[id] ?? []);
  const reason = (part: DraftPart, text: string) => (draft.touched.includes(part) ? words.own : text);
  const line = (id: LineId, step: InputStep, values: string[], why: string): Line => ({
    id,
    step,
    title: words.titles[id],
    values: values.filter((value) => value !== ''),
    reason: why,
  });
  const names = draft.hostIds.map((id) => draft.nodeNames[id] ?? id);
  const hosts = names.length < 2 ? words.tooFewHosts : words.hosts;
  const few = names.length === 2 && draft.witness === undefined ? ` ${words.twoHosts}` : '';
  const cables = chosenCables(draft).map((cable) => cableText(cable, draft));
  const withPorts = facts.filter(({ serialPorts = [] }) =>
    serialPorts.some(({ usedBy }) => usedBy === undefined),
  );
  const serial = cables.length === 0 && withPorts.length > 1 ? ` ${words.serialPorts}` : '';
  const token = draft.tokenMs === emptyDraft().tokenMs ? '' : words.token(draft.tokenMs);
  const lines = [
    line('name', 'network', [draft.clusterName], reason('clusterName', words.name)),
    line('hosts', 'hosts', [names.join(', ')], `${reason('hosts', hosts)}${few}`),
    line(
      'links',
      'network',
      [linkValues(draft, facts).join(', '), ...cables, token],
      `${reason('links', linkReason(draft))}${serial}`,
    ),
    line(
      'folder',
      'storage',
      draft.sharedFolders.length === 0 ? [words.none] : draft.sharedFolders,
      folderReason(draft, known),
    ),
    line('quorumDisks', 'storage', quorumDiskValues(draft), quorumDiskReason(draft)),
    ...(names.length === 2
      ? [line('witness', 'fencing', [draft.witness?.address ?? words.none], words.witness)]
      : []),
    line('fencing', 'fencing', fencingValues(draft), words.fencing[draft.fencing]),
    line('watchdog', 'fencing', watchdogValues(draft), watchdogReason(draft, facts)),
  ];
  return lines.filter(({ id }) => id !== 'watchdog' || draft.fencing.startsWith('sbd'));
}

function linkValues(draft: DeployDraft, facts: HostFacts[]): string[] {
  const networks = commonNetworks(facts, []);
  return draft.links.map(({ addresses }) => {
    const network = networks.find((one) =>
      draft.hostIds.every((id) => one.addresses[id] === addresses[id]?.trim()),
    );
    if (network === undefined) return draft.hostIds.map((id) => addresses[id] ?? '').join(', ');
    return network.interface === null ? network.network : `${network.network} (${network.interface})`;
  });
}

function linkReason({ links }: DeployDraft): string {
  return links.length > 1 ? words.severalLinks : words.oneLink;
}

function folderReason({ sharedFolders, nodeNames }: DeployDraft, known: Known): string {
  const [path] = sharedFolders;
  if (path === undefined) return words.sharesNothing;
  const folder = known.sharedFolders.find((one) => one.path === path);
  if (folder === undefined) return path === '' ? words.noFolder : words.ownFolder;
  const users = Object.entries(folder.vms).filter(([, number]) => number > 0);
  const vms = users.reduce((sum, [, number]) => sum + number, 0);
  if (vms > 0) {
    return words.folderOfVms(
      vms,
      users.map(([id]) => nodeNames[id] ?? id),
    );
  }
  const [pool] = folder.pools;
  return pool === undefined ? words.mountedFolder(folder.source) : words.folderOfPool(pool);
}

function quorumDiskValues(draft: DeployDraft): string[] {
  if (draft.quorumDisks === 'copies') return [words.copies];
  if (draft.quorumDisks === 'image') return [words.images(draft.imageSizeMiB, draft.imageFolder)];
  return draft.hostIds.flatMap((id) => {
    const device = draft.quorumDevices[id] ?? '';
    return device === '' ? [] : [words.deviceOf(draft.nodeNames[id] ?? id, device)];
  });
}

function quorumDiskReason(draft: DeployDraft): string {
  if (draft.touched.includes('quorumDisks') || draft.quorumDisks === 'copies') return words.quorumDisks;
  return draft.quorumDisks === 'image' ? words.quorumImages : words.quorumDevices;
}

function fencingValues(draft: DeployDraft): string[] {
  switch (draft.fencing) {
    case 'sbd-disk':
      return draft.poisonPillDisks.filter((path) => path !== '').map(words.poisonPillDisk);
    case 'sbd-watchdog':
      return [words.withoutDisk];
    case 'manual':
      return [texts.fencing.methods.manual.label];
    case 'agent':
      return [draft.agent];
  }
}

function watchdogValues({ fencing, watchdog, watchdogS }: DeployDraft): string[] {
  // An empty field means "no watchdog" only if SBD has a poison-pill disk. Otherwise the admin has yet to fill it in.
  const empty = fencing === 'sbd-disk' ? words.noWatchdog : '';
  return [watchdog || empty, watchdogS === '' ? '' : words.watchdogTimeout(watchdogS)];
}

function watchdogReason(draft: DeployDraft, facts: HostFacts[]): string {
  if (draft.watchdog === '') return '';
  const drivers = new Set(facts.flatMap(({ watchdogDriver }) => watchdogDriver ?? []));
  const loaded = [...drivers].map((driver) => {
    const hosts = facts.filter(({ watchdogDriver }) => watchdogDriver === driver);
    const names = hosts.map(({ hostId }) => draft.nodeNames[hostId] ?? hostId);
    return driver === 'softdog' ? words.softdog(names) : words.driver(names, driver);
  });
  return [words.watchdog, ...loaded].join(' ');
}
