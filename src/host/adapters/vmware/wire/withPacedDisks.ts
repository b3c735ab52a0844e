import type { DiskReader, DiskWriter, VmwareHosts } from '../../../ports/vmware.ts';
import type { Pace } from '../../linux/ssh/ssh.ts';

const reading = <Disk extends Pick<DiskReader, 'read'>>(disk: Disk, pace: Pace): Disk => ({
  ...disk,
  read: async (offset: number, length: number, into?: Buffer) => {
    const bytes = await disk.read(offset, length, into);
    await pace(length);
    return bytes;
  },
});

const writing = <Disk extends DiskWriter>(disk: Disk, pace: Pace): Disk => ({
  ...disk,
  write: async (offset: number, bytes: Buffer) => {
    await disk.write(offset, bytes);
    await pace(bytes.length);
  },
});

/** Keeps the disks of VMware hosts to the rule for bulk traffic. Each call waits afterwards, so all keep their order. */
export const withPacedDisks = (hosts: VmwareHosts, paceTo: (machine: string) => Pace): VmwareHosts => ({
  ...hosts,
  open: (address, login) => {
    const host = hosts.open(address, login);
    const pace = paceTo(address.address);
    return {
      ...host,
      openDisk: async (vm, file) => reading(await host.openDisk(vm, file), pace),
      openFlatDisk: async (file) => reading(await host.openFlatDisk(file), pace),
      createDisk: async (file, size) => writing(await host.createDisk(file, size), pace),
      changeDisk: async (file) => reading(writing(await host.changeDisk(file), pace), pace),
    };
  },
});
