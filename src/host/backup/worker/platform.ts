import type { MachinePlace } from '../../../contract/backups/machinePlace.ts';
import type { Host } from '../../host.ts';
import type { Runner } from '../../ports/runner.ts';
import { whenNeeded } from '../../util/whenNeeded.ts';
import { type Images, qemuImages } from '../images/images.ts';
import type { Boots } from '../restore/kvm/boot/boots.ts';
import type { ForVms } from '../restore/kvm/forVms.ts';
import { libvirtDisks } from '../sources/libvirt/libvirtSource.ts';
import type { VmDisks } from '../sources/source.ts';
import type { Repository } from '../targets/repository/repository.ts';

/** What backups need from a host. */
export interface Platform {
  host: Host;
  disks: VmDisks;
  images: Images;
  boots: Boots;
  /** Opens a repository on another machine. Undefined if this host cannot. */
  reach?: (place: MachinePlace) => Promise<Repository>;
  /**
   * Opens the repository on a disk of the cluster, by the name of the disk. Undefined if this host has no
   * such disks.
   */
  openDisk?: (name: string) => Promise<Repository>;
}

export function linuxPlatform(host: Host, runner: Runner): Platform {
  // Backups need none of it, and take about as long as loading their program.
  const load = async (): Promise<ForVms> =>
    (await import('../restore/kvm/linuxForVms.ts')).linuxForVms(runner);
  const forVms: ForVms = {
    mustReach: async (xml, folder) => await (await load()).mustReach(xml, folder),
    handOver: async (xml, path) => await (await load()).handOver(xml, path),
    serve: async (xml, socket) => await (await load()).serve(xml, socket),
    lacks: async (xml, made) => await (await load()).lacks(xml, made),
  };
  const images = { ...qemuImages(runner), forVms };
  return {
    ...{ host, images },
    disks: libvirtDisks(host, runner),
    boots: {
      run: whenNeeded(async () => {
        const boots = (await import('../restore/kvm/boot/libvirtBoots.ts')).libvirtBoots(
          host,
          runner,
          images,
        );
        return (vm, options) => boots.run(vm, options);
      }),
    },
    reach: whenNeeded(async () => (await import('../targets/remote/reachOverSsh.ts')).reachOverSsh(host)),
    openDisk: whenNeeded(async () =>
      (await import('../targets/cluster-disk/openDisk.ts')).openDisks(host, images),
    ),
  };
}
