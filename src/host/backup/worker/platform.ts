import { PhysicalDisks } from '../../adapters/linux/machine/physicalDisks.ts';
import { type OpenTransport, openProcess, type Pace, type Transport } from '../../adapters/linux/ssh/ssh.ts';
import type { Host } from '../../host.ts';
import type { Runner } from '../../ports/runner.ts';
import { qemuImages } from '../images/images.ts';
import { threads } from '../images/jobs/threads.ts';
import { bulkPace, storagePaces } from '../images/paces.ts';
import { type Replication } from '../replication/ports.ts';
import type { Boots } from '../restore/kvm/boot/boots.ts';
import { libvirtBoots } from '../restore/kvm/boot/libvirtBoots.ts';
import { linuxForVms } from '../restore/kvm/linuxForVms.ts';
import { libvirtSource } from '../sources/libvirt/libvirtSource.ts';
import type { BackupSource } from '../sources/source.ts';
import { withVmware } from '../sources/vmware/withVmware.ts';
import type { Storage } from '../targets/openRepository.ts';
import type { Repository } from '../targets/repository/repository.ts';

/** What backups need from a host. */
export interface Platform extends Storage {
  source: BackupSource;
  boots: Boots;
  replication(): Promise<Replication>;
  /** Gives `work` connections of its own. Between two tasks, a backup disk may move, or a machine reboot unnoticed. */
  forOneTask?<T>(work: (platform: Platform) => Promise<T>): Promise<T>;
}

type Open<Place> = (place: Place) => Promise<Repository>;

/** A backup into a folder does not load the protocol between machines. */
function whenNeeded<Place>(load: () => Promise<Open<Place>>): Open<Place> {
  let loading: Promise<Open<Place>> | undefined;
  return async (place) => {
    loading ??= load();
    return (await loading)(place);
  };
}

export function linuxPlatform(
  host: Host,
  runner: Runner,
  openUnpaced: OpenTransport = openProcess,
): Platform {
  const paceTo = (machine: string): Pace => bulkPace(host, runner, machine);
  const open: OpenTransport = (argv, bulkTo) => ({
    ...openUnpaced(argv),
    pace: bulkTo === undefined ? undefined : paceTo(bulkTo),
  });
  const images = {
    ...qemuImages(runner, storagePaces(host, runner)),
    forVms: linuxForVms(runner),
    encryptionOf: async (folder: string) =>
      (await import('../../adapters/linux/machine/storageEncryption.ts')).encryptionOf(runner, folder),
  };
  return {
    host,
    images,
    source: withVmware(host, libvirtSource(host, runner)),
    boots: libvirtBoots(host, runner, images),
    reach: whenNeeded(async () =>
      (await import('../targets/remote/reachOverSsh.ts')).reachOverSsh(host, open),
    ),
    openDisk: whenNeeded(async () =>
      (await import('../targets/cluster-disk/openDisk.ts')).openDisks(host, images, open),
    ),
    openStore: async (...given) =>
      (await import('../targets/vault/openStore.ts')).linuxStores(host, open, paceTo)(...given),
    replication: async () =>
      (await import('../replication/linux/linuxReplication.ts')).linuxReplication(host, runner, open),
    physicalDisks: () => new PhysicalDisks(runner),
    forOneTask: async (work) => {
      const opened: Transport[] = [];
      const own = linuxPlatform(host, runner, (argv) => {
        const transport = openUnpaced(argv);
        opened.push(transport);
        return transport;
      });
      try {
        return await work(own);
      } finally {
        for (const transport of opened) transport.stop();
        threads.endTask();
      }
    },
  };
}
