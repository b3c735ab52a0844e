import type { BackupsSection, RepositoryView } from '../../contract/backups/backupStatus.ts';
import { parseMachinePlace } from '../../contract/backups/machinePlace.ts';
import type { Acknowledgement } from '../../contract/cluster/acknowledgement.ts';
import type { Vm, VmsSection } from '../../contract/host-api/hostState.ts';
import { storageAt } from '../../contract/host-api/storage.ts';
import { namesOf, type Risk, type RiskItem, risksOf } from './risk.ts';

/** The machine whose loss takes along what `host` has mounted from `source`: `nas:/export`, `//nas/share`, or a device. */
function machineOf(source: string, host: string): string {
  const [, ofNfs, ofSmb] = /^(?:(?:[^/@]+@)?(\[[^\]]+]|[^/:]+):|\/\/([^/]+))/.exec(source) ?? [];
  return shortName(ofNfs ?? ofSmb ?? host, host);
}

function shortName(machine: string, host: string): string {
  const name = (/^(localhost|127\.[\d.]+|\[?::1]?)$/.test(machine) ? host : machine).toLowerCase();
  return /^[\d.]+$|:/.test(name) ? name.replace(/[[\]]/g, '') : name.replace(/\..*/, '');
}

/** Undefined if that is not known, as for a disk of the cluster. */
function machineOfRepository({ folder, source }: RepositoryView, host: string): string | undefined {
  const other = parseMachinePlace(folder);
  if (other !== undefined) return shortName(other.machine, host);
  return source === undefined ? undefined : machineOf(source, host);
}

/** A block device of a host in a cluster may be anywhere. */
const machinesOf = ({ disks, protection }: Vm, { storage = [] }: VmsSection, host: string): string[] =>
  disks.flatMap(({ source = '' }) => {
    if (/\.iso$/i.test(source)) return [];
    if (source.startsWith('/dev/')) return protection.alone ? shortName(host, host) : [];
    const mount = storageAt(source, storage);
    return mount === undefined ? [] : machineOf(mount.source, host);
  });

/** True if the repository shares a file system, a physical disk or a storage server with the VM. */
export function sharesStorage(repository: RepositoryView, vm: Vm, vms: VmsSection, host: string): boolean {
  const machine = machineOfRepository(repository, host);
  if (machine === undefined) return false;
  if (machine !== shortName(host, host)) return machinesOf(vm, vms, host).includes(machine);
  const isOnIt = ({ source = '' }: Vm['disks'][number]): boolean =>
    !/\.iso$/i.test(source) && storageAt(source, vms.storage ?? [])?.source === repository.source;
  return (
    repository.source === undefined || repository.sameDisk?.vms.includes(vm.name) || vm.disks.some(isOnIt)
  );
}

export interface HostStorage {
  host: string;
  vms: VmsSection | undefined;
  backups: BackupsSection | undefined;
}

/** Repositories that hold the only restore points of a VM, and would be lost together with its disks. */
export function besideRisks(hosts: readonly HostStorage[], words: readonly Acknowledgement[]): Risk[] {
  const items = new Map(hosts.flatMap(besideOn).map((item) => [item.key, item]));
  return risksOf([...items.values()], words, (some) => ({
    id: 'backup-beside-vms',
    severity: 'warning',
    title: `Some VMs are backed up only to the machine that holds their disks (${some.length === 1 ? 'repository' : 'repositories'}: ${namesOf(some)})`,
    cause: 'If that machine is lost, the VMs and all their restore points are lost together.',
    remedy:
      'Add a job that copies the restore points to another machine. If you carry the backup disks away or copy them yourself, accept this risk.',
  }));
}

function besideOn({ host, vms, backups }: HostStorage): RiskItem[] {
  if (vms === undefined || backups === undefined) return [];
  return vms.vms.flatMap((vm) => {
    const holding = backups.vms
      .filter(({ uuid, last }) => uuid === vm.uuid && last !== undefined)
      .flatMap(({ repository }) => backups.repositories.find(({ name }) => name === repository) ?? []);
    const isLostWith = (machine: string): boolean =>
      holding.every((one) => machineOfRepository(one, host) === machine);
    return holding.length > 0 && machinesOf(vm, vms, host).some(isLostWith)
      ? holding.map(({ folder, name }) => ({ key: folder, name }))
      : [];
  });
}
