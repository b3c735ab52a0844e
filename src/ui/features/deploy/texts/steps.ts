import type { DeploymentSpec } from '../../../../contract/deployment/deployment.ts';

export const hosts = {
  title: 'Choose hosts',
  intro:
    'Two or more hypervisor hosts that are connected. Three or more are better: of two, neither can outvote the other.',
  none: 'There are no hosts in Minime yet. Add the first one.',
  table: 'Hosts to choose from',
  columns: { chosen: 'Selected', host: 'Host', connection: 'Connection', eligible: 'Eligible' },
  choose: (host: string) => `Select ${host}`,
  add: 'Add host',
  eligible: 'yes',
  eligibleAgain: (cluster: string) => `yes, to finish or repair ${cluster}`,
  notEligible: (reason: string) => `No, ${reason}`,
  /** Why a host cannot be selected, after "No, " or "n1 cannot take part: ". */
  reasons: {
    embedded: 'embedded hosts already have high availability',
    notConnected: 'it is not connected',
    noRoot: 'Minime has no root access to it',
    foreignCluster: (cluster: string) => `it belongs to ${cluster}, which Minime did not deploy`,
  },
};

export const network = {
  title: 'Names and heartbeat',
  intro: 'Use a separate network for each heartbeat link. With two or more, the cluster survives losing one.',
  clusterName: 'Cluster name',
  links: 'Hosts and heartbeat links',
  host: 'Host',
  nodeName: 'Node name',
  nodeNameOf: (host: string) => `Node name of ${host}`,
  link: (link: number) => `Link ${link}`,
  removeLink: (link: number) => `Remove link ${link}`,
  addressOf: (host: string, link: number) => `Address of ${host} on link ${link}`,
  /** `card` is null if it has a different name on each host. */
  addLinkOn: (subnet: string, card: string | null) =>
    card === null ? `Add link on ${subnet}` : `Add link on ${subnet} (${card})`,
  addLink: 'Add another link',
  cables: {
    title: 'Serial cables (optional)',
    help: 'Over a null-modem cable, a host is heard even when all networks fail. To find the cables, a line of text is sent through each ticked port: untick ports with other devices, such as a UPS.',
    port: (host: string, port: string, usedBy: string | undefined) =>
      usedBy === undefined ? `${host}: ${port}` : `${host}: ${port} is ${usedBy}`,
    find: 'Find cables',
    none: 'No two of these ports hear each other.',
    remove: (cable: string) => `Do not use: ${cable}`,
  },
  tokenTimeout: 'Token timeout in milliseconds',
  tokenTimeoutHelp:
    'How long a host can be silent before the others treat it as failed. Shorter finds failures sooner; too short treats a busy host as failed.',
  transport: 'Transport',
  transports: {
    knet: {
      label: 'knet unicast (recommended)',
      description: 'Encrypted, up to eight links, latency is measured.',
    },
    'udp-multicast': {
      label: 'UDP multicast',
      description: 'One link; switches must carry multicast. Latency is not measured.',
    },
    'udp-broadcast': {
      label: 'UDP broadcast',
      description: 'One link, within one network. Latency is not measured.',
    },
  } satisfies Record<DeploymentSpec['transport']['kind'], Choice>,
  multicastAddress: 'Multicast address',
  udpPort: 'UDP port',
};

interface Choice {
  label: string;
  description: string;
}

export const storage = {
  title: 'Storage',
  intro:
    'VMs on shared storage fail over without a loss, and others from replicas. Each host also gets a small quorum disk, which holds what is needed to start its VMs elsewhere.',
  sharedFolders: 'Shared folders that hold disks of VMs',
  sharedFolder: (place: number) => `Shared folder ${place}`,
  removeFolder: (place: number) => `Remove shared folder ${place}`,
  noneFound:
    'No folder that all hosts share was found. If there is one, enter it; the check proves that they share it.',
  addFolder: 'Add folder',
  quorumDisks: 'Quorum disks',
  kinds: {
    device: {
      label: 'On devices',
      description:
        'One small LUN per host (100 MB is plenty), seen by all hosts under the same name. It will be formatted.',
    },
    image: {
      label: 'As image files',
      description: 'One file per host in a shared folder. Simple where there are no LUNs, as on NFS.',
    },
    copies: {
      label: 'On the hosts themselves',
      description: 'A majority of the hosts keeps each. Needs no shared storage.',
    },
  } satisfies Record<DeploymentSpec['quorumDisks']['kind'], Choice>,
  imageFolder: 'Folder of the image files',
  imageSize: 'Size per file in MiB',
  devices: 'Device of each host',
  quorumDiskOf: (host: string) => `Quorum disk of ${host}`,
};

/** A block device that all hosts see. */
export const device = {
  choose: 'Choose a device',
  other: 'Another path',
  pathOf: (label: string) => `${label}, path`,
  describe: (path: string, size: string, content: string | null) =>
    `${path} (${size}, ${content ?? 'empty'})`,
};

export const fencing = {
  title: 'Fencing',
  intro:
    'Before the VMs of a failed host start elsewhere, the cluster must make sure that it is off. Otherwise a VM could run twice and destroy its disk.',
  method: 'Method',
  witness: 'Witness',
  noWitness: 'None',
  witnessHelp: 'Any small Linux machine that is no VM of these hosts. Add it to Minime first, like a host.',
  witnessAddress: 'Address at which the hosts reach it, on TCP port 5403',
  methods: {
    'sbd-disk': {
      label: 'SBD with a poison-pill disk',
      description:
        'The other hosts tell a failed host to reset itself, through a small shared disk. Works with any hardware.',
    },
    'sbd-watchdog': {
      label: 'SBD without a disk',
      description:
        'A host without quorum is reset by its watchdog. Needs a hardware watchdog and three hosts, or two and a witness.',
    },
    agent: {
      label: 'Fence agent',
      description:
        'The other hosts cut the power of a failed host, through IPMI, a switched PDU, or the hypervisor beneath it.',
    },
    manual: {
      label: 'An admin confirms',
      description: 'VMs stay down until you have switched the failed host off, and said so.',
    },
  } satisfies Record<DeploymentSpec['fencing']['method'], Choice>,
  disks: 'Poison-pill disks, one to three',
  disk: (place: number) => `Poison-pill disk ${place}`,
  removeDisk: (place: number) => `Remove poison-pill disk ${place}`,
  addDisk: 'Add poison-pill disk',
  watchdog: 'Watchdog device',
  noWatchdog: 'none',
  noneEverywhere: 'No watchdog device was found that all hosts have.',
  watchdogOptional:
    'Without one, a host that hangs does not reset itself: leave this empty on test machines only.',
  watchdogNeeded:
    'It resets a host that hangs or has lost quorum. On test machines only, you can enter "none".',
  watchdogTimeout: 'Watchdog timeout (s)',
  watchdogTimeoutHelp:
    'A failed host counts as off after twice this time. Leave empty for 5 s, or 15 s if the poison-pill disk has several paths. The check measures the disk and proposes a time.',
};

export const agent = {
  label: 'Fence agent',
  choose: 'Choose an agent',
  installed: 'Installed on all hosts',
  installable: 'Can be installed',
  missing: (agent: string, hosts: readonly string[]) =>
    `${agent} is not installed on ${hosts.join(', ')}. You can enter its parameters once it is installed.`,
  install: (agent: string) => `Install ${agent}`,
  installing: (agent: string) => `Installing ${agent}`,
  reading: "Reading the agent's parameters",
  tryAgain: 'Try again',
  more: (parameters: number) => `${parameters} more parameters`,
  differs: 'Differs from host to host',
  parameterOf: (parameter: string, host: string) => `${parameter} of ${host}`,
  notSet: 'not set',
  fallback: (value: string) => `default: ${value}`,
  yes: 'yes',
  no: 'no',
};
