import { type FolderLocks, locksNeverEnd } from '../../../contract/cluster/storageLocks.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { Protection } from '../../../contract/host-api/hostState.ts';
import { isDoubt } from '../../../contract/host-api/protection.ts';
import { locksNeverEndRemedy } from '../../../provision/nfs.ts';
import type { HostThing, VmDisk, VmHostDevice, VmRecord } from '../../ports/hypervisor.ts';
import { mountOf } from '../../util/proc.ts';
import {
  describeSource,
  hasLocalDisks,
  isSharedPath,
  type StorageView,
  sharing,
} from '../../util/sharedPaths.ts';
import type { PeerFacts } from './peerFacts.ts';
import { cpuShortfall } from './processors.ts';
import { type Requirement, requirementsOf } from './requirements.ts';

export interface PortabilityView extends StorageView {
  host: string;
  /**
   * By node name, without this host. If empty, nothing is known about peers, and no finding is based on them.
   */
  peers: ReadonlyMap<string, PeerFacts>;
  own: PeerFacts | undefined;
  /** Absent if nothing is known of them. */
  locks?: readonly FolderLocks[];
  /** A host that is alone restarts its VMs only itself, so nothing ties them. */
  isAlone?: boolean;
  /** The replicated VMs by UUID, each with what is wrong with its replica. */
  replicas?: ReadonlyMap<string, { peer: string | undefined; trouble: Finding | undefined }>;
}

type Vm = Pick<VmRecord, 'uuid' | 'name' | 'persistent' | 'autostart' | 'spec' | 'unreadable'>;
export type Draft = Omit<Finding, 'host' | 'subject'>;

/**
 * Why a VM could not start on another host, or only with limits. An error ties it to its host (`isTied`).
 */
export function judgePortability(vm: Vm, view: PortabilityView): Protection {
  const drafts = vm.unreadable === undefined ? judgeSpec(vm, view) : [unreadable(vm.unreadable)];
  const findings = drafts.map((draft) => ({ ...draft, host: view.host, subject: vm.name }));
  return {
    protected: !findings.some(({ id, severity }) => severity === 'error' || isDoubt({ id })),
    findings,
    ...(usesReplica(vm, view) && { replicated: true as const, replicaOn: view.replicas?.get(vm.uuid)?.peer }),
    ...(view.isAlone === true ? { alone: true as const } : {}),
  };
}

export const usesReplica = ({ uuid, spec }: Pick<Vm, 'uuid' | 'spec'>, view: PortabilityView): boolean =>
  view.replicas?.has(uuid) === true && hasLocalDisks(spec, view);

const unreadable = (reason: string): Draft => ({
  id: 'vm-unreadable',
  severity: 'error',
  title: `The VM cannot be read: ${reason.replace(/\.$/, '')}.`,
  cause: 'Without its whole definition it cannot be saved for a start on another host.',
  remedy: 'Repair what is named here; the next sync saves it.',
});

function judgeSpec(vm: Vm, view: PortabilityView): Draft[] {
  if (view.isAlone === true) return [];
  const isReplicated = usesReplica(vm, view);
  const trouble = isReplicated ? view.replicas?.get(vm.uuid)?.trouble : undefined;
  return [
    ...judgePersistence(vm),
    ...(trouble === undefined ? [] : [trouble]),
    ...vm.spec.disks.flatMap((disk) => (isReplicated ? judgeMedium(disk, view) : judgeDisk(disk, view))),
    ...vm.spec.disks.flatMap((disk) => judgeLock(disk, view)),
    ...vm.spec.files.flatMap(({ purpose, path }) =>
      isReplicated && ['kernel', 'initrd', 'dtb'].includes(purpose)
        ? judgeHostThing({ is: 'checked', what: purpose, path }, view)
        : judgeFile(purpose, path, view),
    ),
    ...vm.spec.hostDevices.map((device) =>
      device.optional ? optionalDevice(device) : judgeHostDevice(device),
    ),
    ...(vm.spec.hostThings ?? []).flatMap((thing) => judgeHostThing(thing, view)),
    ...judgeTpm(vm),
    ...requirementsOf(vm.spec).flatMap((needed) => judgePeers(view.peers, needed)),
    ...judgeCpu(vm, view),
    ...judgeAutostart(vm),
  ];
}

function judgePersistence({ persistent }: Vm): Draft[] {
  if (persistent) return [];
  return [
    {
      id: 'vm-transient',
      severity: 'error',
      title: 'The VM is transient: it has no definition.',
      cause: 'It was created without being defined and is gone when it stops.',
      remedy: 'Define it: virsh dumpxml VM > vm.xml, then virsh define vm.xml.',
    },
  ];
}

/** Optical, floppy and tape drives, by the kernel's names and udev's links. */
const drives = /^\/dev\/((sr|scd|fd|n?st)\d|cdr|dvd|tape)/;
/** Any number of VMs can open these, and they do the same on every host. */
const commonDevices = /^\/dev\/(null|zero|u?random|net\/tun|vhost-|dri\/|shm|hugepages)/;

/** A trial shows only that the path exists. */
const isOwnToHost = ({ what, path }: { what: string; path: string }): boolean =>
  path.startsWith('/dev/') ? !commonDevices.test(path) : /^(socket|device|persistent memory)/.test(what);

const notProved = (
  what: string,
  cause: string,
  remedy = 'Take that out of its definition. Until then a failover tries the VM, but may fail.',
): Draft => ({
  id: 'vm-not-proved',
  severity: 'warning',
  title: `Not proved for other hosts: ${what}.`,
  cause,
  remedy,
});

function judgeDisk(disk: VmDisk, view: StorageView): Draft[] {
  if (disk.source === undefined) return [];
  const where = describeSource(disk.source);
  const shared = sharing(disk.source, view);
  if (shared === 'yes') return judgeBaseImages(disk, view);
  if (disk.source.kind === 'block' && (['cdrom', 'floppy'].includes(disk.device) || drives.test(where)))
    return [
      notProved(
        `this host's own drive ${where}`,
        'Another host has another medium, or none.',
        `Eject ${disk.target}, or take it out of the VM.`,
      ),
    ];
  if (shared === 'unknown') {
    return [
      {
        id: 'vm-disk-unknown',
        severity: 'warning',
        title: `This host cannot tell whether all hosts reach disk ${disk.target}.`,
        cause: `It is ${where}.`,
        remedy: 'Check that every host sees it under the same name.',
      },
    ];
  }
  if (disk.device === 'cdrom' || disk.device === 'floppy')
    return disk.optional ? [] : [localMedium(disk, where)];
  return [
    {
      id: 'vm-disk-local',
      severity: 'error',
      title: `Disk ${disk.target} is not on shared storage.`,
      cause: `${where} is on a file system that only this host has.`,
      remedy: 'Replicate the VM, or move the disk to shared storage.',
    },
  ];
}

/** Hosts that share nothing each have their own copy of an ISO. */
function judgeMedium(disk: VmDisk, view: StorageView): Draft[] {
  if (disk.device === 'disk') return [];
  return disk.source?.kind === 'file' && !disk.optional
    ? judgeHostThing({ is: 'checked', what: 'medium', path: disk.source.path }, view)
    : judgeDisk(disk, view);
}

/** Any number of hosts can read a medium, whatever locks a dead one has left. */
function judgeLock({ device, source, target }: VmDisk, { mounts, locks = [] }: PortabilityView): Draft[] {
  if (source?.kind !== 'file' || device === 'cdrom') return [];
  const mount = mountOf(source.real ?? source.path, mounts);
  const nfs = locks.find((one) => locksNeverEnd(one) && one.nfs?.folder === mount?.folder)?.nfs;
  if (nfs === undefined) return [];
  return [
    {
      id: 'vm-lock-never-ends',
      severity: 'error',
      title: `The lock on disk ${target} would outlive this host.`,
      cause: `${nfs.folder} is mounted with NFS ${nfs.version}, which keeps the locks of a host until that host has booted.`,
      remedy: locksNeverEndRemedy(nfs),
    },
  ];
}

/** Most definitions do not list them. The trials look at the images themselves. */
function judgeBaseImages({ target, below = [] }: VmDisk, view: StorageView): Draft[] {
  const local = below.find((path) => path.startsWith('/') && !isSharedPath(path, view));
  if (local === undefined) return [];
  return [
    {
      id: 'vm-base-image-local',
      severity: 'error',
      title: `The base image of disk ${target} is not on shared storage.`,
      cause: `${local} is on a file system that only this host has.`,
      remedy: 'Move it to shared storage, or merge the layers: virsh blockpull.',
    },
  ];
}

const localMedium = (disk: VmDisk, where: string): Draft => ({
  id: 'vm-medium-local',
  severity: 'error',
  title: `The medium in drive ${disk.target} is not on shared storage.`,
  cause: `A start on another host would fail without ${where}.`,
  remedy: "Eject it, put it on shared storage, or set startupPolicy='optional' on the drive.",
});

function judgeFile(purpose: string, path: string, view: StorageView): Draft[] {
  if (isSharedPath(path, view)) return [];
  return [
    {
      id: 'vm-file-local',
      severity: 'error',
      title: `The ${purpose} of the VM is not on shared storage.`,
      cause: `${path} is on a file system that only this host has.`,
      remedy: 'Move it to shared storage and change the definition.',
    },
  ];
}

function judgeHostThing(thing: HostThing, view: StorageView): Draft[] {
  switch (thing.is) {
    case 'checked':
      if (isSharedPath(`${thing.path}/`, view)) return [];
      if (isOwnToHost(thing))
        return [
          notProved(
            `the ${thing.what} ${thing.path}`,
            'What another host has at that path may be taken, or lead to something else.',
          ),
        ];
      return [
        {
          id: 'vm-host-thing',
          severity: 'warning',
          title: `The VM needs a ${thing.what} of its host: ${thing.path}.`.replace(/\ba (?=[aeiou])/, 'an '),
          cause: 'It can start only on hosts that have one at the same path.',
          remedy: 'The trial starts show which hosts have it.',
        },
      ];
    case 'adapted':
      return [
        { id: 'vm-adapted', severity: 'info', title: `On another host, ${thing.what} may be different.` },
      ];
    case 'unknown':
      return [
        notProved(thing.what, 'This host cannot tell what that needs, and a trial start cannot show it.'),
      ];
  }
}

const optionalDevice = ({ name }: VmHostDevice): Draft => ({
  id: 'vm-host-device',
  severity: 'warning',
  title: `A device of this host is passed through to the VM: ${name}.`,
  cause: 'On a host that has no such device, the VM starts without it.',
});

const judgeHostDevice = ({ name, replaceable }: VmHostDevice): Draft =>
  replaceable
    ? {
        id: 'vm-host-device',
        severity: 'warning',
        title: `A device of this host is passed through to the VM: ${name}.`,
        cause: 'The VM can start only on hosts that have an equal device free, and cannot be migrated.',
        remedy: 'The trial starts show which hosts have one.',
      }
    : {
        id: 'vm-host-device',
        severity: 'error',
        title: `A device of this host is passed through to the VM: ${name}.`,
        cause: 'Another host does not have this device.',
        remedy: 'Take the device out of the VM, or accept that it stays down when its host fails.',
      };

function judgeTpm({ spec }: Vm): Draft[] {
  if (spec.tpm !== 'passthrough') return [];
  return [
    {
      id: 'vm-tpm-passthrough',
      severity: 'error',
      title: "The VM uses this host's own TPM.",
      cause: 'What is sealed in it is not available on other hosts.',
      remedy: 'Use an emulated TPM; its state is kept with the definition.',
    },
  ];
}

/** An error if no peer has it, a warning if some lack it. */
function judgePeers(peers: ReadonlyMap<string, PeerFacts>, { id, what, isOn }: Requirement): Draft[] {
  const lacking = [...peers].filter(([, facts]) => !isOn(facts)).map(([name]) => name);
  if (lacking.length === 0) return [];
  const nowhere = lacking.length === peers.size;
  return [
    {
      id,
      severity: nowhere ? 'error' : 'warning',
      title: nowhere ? `No other host has the ${what}.` : `Not every other host has the ${what}.`,
      cause: `${lacking.join(', ')} ${lacking.length === 1 ? 'lacks' : 'lack'} it; the VM cannot start there.`,
      remedy: `Set it up on ${lacking.join(', ')}, or change the VM.`,
    },
  ];
}

/**
 * A restart is a cold start, so a different CPU does not prevent it. The guest may notice the difference,
 * though.
 */
function judgeCpu({ spec }: Vm, { peers, own }: PortabilityView): Draft[] {
  if (spec.cpu.mode !== 'host-passthrough' && spec.cpu.mode !== 'host-model') return [];
  if (own === undefined) return [];
  const different = [...peers].flatMap(([name, facts]) => {
    const shortfall = cpuShortfall(own, facts);
    return shortfall === undefined ? [] : [`The CPU of ${name} ${shortfall}.`];
  });
  if (different.length === 0) return [];
  return [
    {
      id: 'vm-cpu-differs',
      severity: 'warning',
      title: `The VM sees the host's own CPU (${spec.cpu.mode}), and it is not the same everywhere.`,
      cause: different.join(' '),
      remedy: 'Choose a named CPU model that all hosts have, if the guest minds a different CPU.',
    },
  ];
}

function judgeAutostart({ autostart }: Vm): Draft[] {
  if (!autostart) return [];
  return [
    {
      id: 'vm-autostart',
      severity: 'warning',
      title: 'libvirt starts the VM automatically when this host boots.',
      cause: 'After a failover or a restore it may by then run on another host, and so run twice.',
      remedy: 'Switch autostart off: virsh autostart --disable VM.',
    },
  ];
}
