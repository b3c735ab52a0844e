import type { EmbeddedFault } from '../../contract/console-api/embedded.ts';
import type { EmbeddedCluster } from '../embeddedCluster.ts';
import type { EmbeddedHost } from '../world/embeddedHost.ts';
import { quorumDiskBytes } from '../world/sharedStorage.ts';
import { esxiFaults } from './esxiFaults.ts';
import { faultsOfPackages } from './packageFaults.ts';

/** The faults currently injected into a cluster, each with the action that repairs it. */
export function faultsOf(cluster: EmbeddedCluster, tampered: readonly string[]): EmbeddedFault[] {
  return [
    ...[...cluster.hosts.values()].flatMap((host) => hostFaults(host)),
    ...faultsOfPackages(cluster),
    ...networkFaults(cluster),
    ...diskFaults(cluster),
    ...storageFaults(cluster),
    ...startFaults(cluster),
    ...guestFaults(cluster),
    ...esxiFaults(cluster.esxi),
    // If a VM was restored from a backup, its deleted old disk no longer matters.
    ...cluster.guests
      .vms()
      .filter(({ disk }) => cluster.guests.deleted.has(disk))
      .map(({ uuid: vm, name }) => ({
        id: `deleted-${vm}`,
        title: `The disk of ${name} was deleted.`,
        vm,
        undo: { kind: 'vm-disk' as const, vm, becomes: 'there' as const },
      })),
    ...tampered.map((name) => {
      const vm = cluster.guests.named(name).uuid;
      return {
        id: `tampered-${vm}`,
        title: `The definition of ${name} on the quorum disk was tampered with.`,
        vm,
        undo: { kind: 'restore-definition' as const, vm },
      };
    }),
  ];
}

function hostFaults({
  name: host,
  boot,
  fencing,
  hypervisorAnswers,
  hasBridge,
  lacksCarrier,
}: EmbeddedHost): EmbeddedFault[] {
  const faults: EmbeddedFault[] = [];
  const undo = { kind: 'boot-host' as const, host };
  if (boot === undefined) faults.push({ id: `off-${host}`, title: `${host} is switched off.`, host, undo });
  else if (boot.life.over) faults.push({ id: `crashed-${host}`, title: `${host} has crashed.`, host, undo });
  if (fencing === 'fails') {
    faults.push({
      id: `fencing-${host}`,
      title: `${host} cannot be fenced.`,
      host,
      undo: { kind: 'fencing', host, works: true },
    });
  }
  if (!hypervisorAnswers) {
    faults.push({
      id: `hypervisor-${host}`,
      title: `The hypervisor of ${host} does not answer.`,
      host,
      undo: { kind: 'hypervisor', host, answers: true },
    });
  }
  if (lacksCarrier === true) {
    faults.push({
      id: `uplink-${host}`,
      title: `The VM network of ${host} has no carrier.`,
      host,
      undo: { kind: 'uplink', host, works: true },
    });
  }
  if (!hasBridge) {
    faults.push({
      id: `bridge-${host}`,
      title: `${host} has no bridge for its VMs.`,
      host,
      undo: { kind: 'bridge', host, becomes: 'there' },
    });
  }
  return faults;
}

function guestFaults({ guests }: EmbeddedCluster): EmbeddedFault[] {
  return guests
    .all()
    .filter(({ holder }) => holder?.silent !== undefined)
    .map(({ uuid: vm, name }) => ({
      id: `guest-${vm}`,
      title: `The guest of ${name} hangs.`,
      vm,
      undo: { kind: 'guest', vm, becomes: 'well' },
    }));
}

function networkFaults({ network, id }: EmbeddedCluster): EmbeddedFault[] {
  const { sides, cutLinks } = network.faults();
  return [
    ...sides.map((hosts) => ({
      id: `partition-${id}-${hosts.join('-')}`,
      title: `${listed(hosts)} cannot reach the other hosts.`,
      undo: { kind: 'heal-network' as const },
    })),
    ...cutLinks.map(({ link, host }) => ({
      id: `link-${link}-${host}`,
      title: `Heartbeat link ${link} of ${host} is cut.`,
      host,
      undo: { kind: 'mend-link' as const, host, link },
    })),
  ];
}

function storageFaults({ id, guests, hosts }: EmbeddedCluster): EmbeddedFault[] {
  const [host] = hosts.keys();
  if (!guests.storageFull || host === undefined) return [];
  const undo = { kind: 'vm-storage' as const, host, becomes: 'good' as const };
  return [{ id: `vm-storage-${id}`, title: 'The storage of the VMs is full.', undo }];
}

const diskWords = {
  'read-only': 'can only be read',
  unreadable: 'cannot be read',
  gone: 'is gone',
};

function diskFaults({ disks }: EmbeddedCluster): EmbeddedFault[] {
  return [...disks.values()].flatMap(({ home, fault, filler }) => {
    if (fault === undefined && filler < quorumDiskBytes) return [];
    const what = fault === undefined ? 'is full' : diskWords[fault];
    const undo = { kind: 'quorum-disk' as const, host: home, becomes: 'good' as const };
    return [{ id: `disk-${home}`, title: `The quorum disk of ${home} ${what}.`, host: home, undo }];
  });
}

/** A fault is set on all hosts, and may be used up on one of them. */
function startFaults({ hosts, guests }: EmbeddedCluster): EmbeddedFault[] {
  const kinds = new Map<string, 'fails' | 'hangs' | 'hangs-undying'>();
  for (const { startFaults: faults } of hosts.values()) {
    for (const [vm, { kind, times }] of faults) if (times !== 0) kinds.set(vm, kind);
  }
  return [...kinds].map(([name, kind]) => {
    const vm = guests.named(name).uuid;
    return {
      id: `start-${vm}`,
      title: `${name} ${kind === 'fails' ? 'fails to start' : 'hangs when it is started'}.`,
      vm,
      undo: { kind: 'vm-starts' as const, vm, how: 'work' as const },
    };
  });
}

function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
