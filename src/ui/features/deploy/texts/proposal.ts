import type { DeploymentSpec } from '../../../../contract/deployment/deployment.ts';
import { listed } from '../../../../contract/listed.ts';
import { count } from '../../../../util/words.ts';

const purpose = 'They hold what is needed to start the VMs of a host elsewhere.';

export const proposal = {
  title: 'Proposal',
  intro:
    'This is what Minime found on your hosts. Change what you like, then deploy: the hosts are checked first, and nothing is changed if the check fails.',
  list: 'What Minime proposes',
  asking: 'Checking what the hosts have',
  askAgain: 'Check again',
  change: 'Change',
  changeOf: (title: string) => `Change ${title.toLowerCase()}`,
  checking: (results: number) => `Checking all hosts: ${count(results, 'result')} so far`,
  errors: (errors: number) =>
    `The check found ${count(errors, 'error')}, marked below. Nothing was changed. Fix ${errors === 1 ? 'it' : 'them'}, then deploy.`,
  cancelled: 'Cancelled. Nothing was changed.',
  passed: 'All checks passed',
  shortest: 'Use the shortest safe timeouts',
  shortestPrice: 'Failovers begin earlier, but a host that hangs for a few seconds is reset.',
  warnings: (warnings: number) => `Ready to deploy, with ${count(warnings, 'warning')}`,
};

/** The proposed settings, each with its reason. */
export const lines = {
  titles: {
    name: 'Cluster name',
    hosts: 'Hosts',
    links: 'Heartbeat links',
    folder: 'Shared folder',
    quorumDisks: 'Quorum disks',
    witness: 'Witness',
    fencing: 'Fencing',
    watchdog: 'Watchdog',
  },
  own: 'Your choice.',
  name: 'No other cluster in Minime has this name.',
  hosts: 'All connected hosts without a cluster.',
  tooFewHosts: 'A cluster needs two connected hosts that belong to no other cluster.',
  twoHosts: 'Three or more are better: of two, neither can outvote the other.',
  severalLinks: 'The networks that all hosts are on. The cluster survives losing one.',
  oneLink: 'The only network that all hosts are on.',
  cable: (ends: readonly string[]) => `Serial cable from ${ends.join(' to ')}`,
  token: (ms: string) => `Token timeout: ${ms} ms`,
  serialPorts: 'The hosts have serial ports: with Change, a cable between them adds a heartbeat.',
  none: 'None',
  noFolder: 'No folder that all hosts share was found. Enter one, or remove the line to use replicas.',
  sharesNothing:
    'VMs stay on local disks, and fail over from replicas. That loses their last writes, usually about 10 s.',
  copies: 'On a majority of the hosts',
  witness: 'A small Linux machine whose vote decides which of two hosts goes on.',
  ownFolder: 'Your choice. The check proves that all hosts share it.',
  folderOfVms: (vms: number, hosts: readonly string[]) =>
    `${count(vms, 'VM')} of ${listed(hosts)} ${vms === 1 ? 'has its disk' : 'have their disks'} there.`,
  /** `source` is undefined if it is not known. */
  mountedFolder: (source: string | undefined) => `All hosts mount it from ${source ?? 'the same place'}.`,
  folderOfPool: (pool: string) => `libvirt keeps its storage pool “${pool}” there.`,
  images: (size: string, folder: string) => `One file of ${size} MiB per host in ${folder}`,
  deviceOf: (host: string, device: string) => `${host}: ${device}`,
  quorumDisks: purpose,
  quorumImages: `${purpose} There are not enough small free disks that all hosts see.`,
  quorumDevices: `${purpose} All hosts see these small free disks.`,
  poisonPillDisk: (path: string) => `Poison-pill disk ${path}`,
  withoutDisk: 'SBD without a disk',
  fencing: {
    'sbd-disk':
      'The other hosts use this small shared disk to tell a failed host to reset itself. Works with any hardware.',
    'sbd-watchdog': 'A host that loses quorum is reset by its watchdog. That needs no shared disk.',
    agent: 'The other hosts cut the power of a failed host.',
    manual: '',
  } satisfies Record<DeploymentSpec['fencing']['method'], string>,
  noWatchdog: 'none',
  watchdogTimeout: (seconds: string) => `Timeout: ${seconds} s`,
  watchdog: 'It resets a host that hangs.',
  softdog: (hosts: readonly string[]) =>
    `${hosts.join(', ')}: no hardware watchdog was found, so the kernel's own (softdog) is loaded at every boot.`,
  driver: (hosts: readonly string[], driver: string) =>
    `${hosts.join(', ')}: the driver ${driver} is loaded at every boot.`,
};
