import type { DeploymentSpec } from '../../../../contract/deployment/deployment.ts';

/** One heartbeat link as entered in the fields, with an address for each inventory id. */
export interface LinkDraft {
  id: string;
  addresses: Record<string, string>;
}

/**
 * The wizard's fields as typed, by inventory id if they differ between hosts. It also keeps fields that are
 * not in use (the folder for image files while devices are selected), so the admin can switch back without
 * losing anything.
 */
export interface DeployDraft {
  hostIds: string[];
  clusterName: string;
  nodeNames: Record<string, string>;
  links: LinkDraft[];
  /** Each with its two ends. */
  serialCables: { hostId: string; port: string }[][];
  transport: DeploymentSpec['transport']['kind'];
  multicastAddress: string;
  udpPort: string;
  tokenMs: string;
  quorumDisks: DeploymentSpec['quorumDisks']['kind'];
  quorumDevices: Record<string, string>;
  imageFolder: string;
  imageSizeMiB: string;
  sharedFolders: string[];
  fencing: DeploymentSpec['fencing']['method'];
  /** Counts only for two hosts. */
  witness: DeploymentSpec['witness'];
  poisonPillDisks: string[];
  /** Empty for no watchdog. */
  watchdog: string;
  /** Empty for the value that suits the storage. */
  watchdogS: string;
  agent: string;
  agentShared: Record<string, string>;
  agentPerHost: Record<string, Record<string, string>>;
  /** Names of the agent's parameters that differ from host to host. */
  agentPerHostNames: string[];
  /** Parts that the admin has changed. Defaults do not overwrite them. */
  touched: DraftPart[];
}

export type DraftPart =
  'hosts' | 'clusterName' | 'nodeNames' | 'links' | 'quorumDisks' | 'sharedFolders' | 'fencing';

export function emptyDraft(): DeployDraft {
  return {
    hostIds: [],
    clusterName: 'cluster1',
    nodeNames: {},
    links: [],
    serialCables: [],
    transport: 'knet',
    multicastAddress: '239.255.42.1',
    udpPort: '5405',
    tokenMs: '3000',
    quorumDisks: 'image',
    quorumDevices: {},
    imageFolder: '',
    imageSizeMiB: '100',
    sharedFolders: [],
    fencing: 'sbd-disk',
    witness: undefined,
    poisonPillDisks: [''],
    watchdog: '',
    watchdogS: '',
    agent: '',
    agentShared: {},
    agentPerHost: {},
    agentPerHostNames: [],
    touched: [],
  };
}

/** The cables between the hosts that are chosen now. */
export const chosenCables = ({ serialCables, hostIds }: DeployDraft): DeployDraft['serialCables'] =>
  serialCables.filter((ends) => ends.every(({ hostId }) => hostIds.includes(hostId)));

/** Marks parts as changed by the admin. */
export function touch(draft: DeployDraft, ...parts: DraftPart[]): DeployDraft {
  return { ...draft, touched: [...new Set([...draft.touched, ...parts])] };
}
