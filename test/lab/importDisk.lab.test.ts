import { afterAll, beforeAll, expect, test } from 'vitest';
import { BackupSite } from './backup/site.ts';
import { sharedMountPoint } from './names.ts';

/** `vmcl import` of a disk image, under real libvirt. */

/** Writes "up" to the start of the disk's second sector with the BIOS, and halts. */
const bootSector = Buffer.alloc(512);
bootSector.write('31c08ed88ec0c706007e7570b80103bb007eb9020030f6cd13f4ebfd', 'hex');
bootSector.write('55aa', 510, 'hex');

let site: BackupSite;
beforeAll(async () => {
  site = await BackupSite.open(process.env.MINIME_LAB ?? 'import');
  await site.shell(`echo ${bootSector.toString('base64')} | base64 -d >/tmp/raw && truncate -s 16M /tmp/raw`);
});
afterAll(() => site?.lab.down());

test.each([
  ['vhdx', 'sata'],
  ['qcow2', 'virtio'],
  ['vdi', 'ide'],
])('a %s image boots from %s', async (format, bus) => {
  const said = await site.shell(`set -e; mkdir /tmp/${bus}; cd /tmp/${bus}
    qemu-img convert -f raw -O ${format} /tmp/raw ${bus}.${format}
    node ${sharedMountPoint}/vmcl.cjs import ${bus}.${format} --memory 128M --vcpus 1 --bus ${bus} --network LAN=vmbr0 2>&1
    virsh start ${bus}`);
  expect(said).toContain(`Imported ${bus}: 1 processor, 128 MiB, BIOS`);
  const disk = `/var/lib/libvirt/images/${bus}-sda.qcow2`;
  await expect.poll(() => site.shell(`qemu-io -rU -c 'read -v 512 2' ${disk}`)).toContain('75 70');
  await site.shell(`virsh destroy ${bus}`);
});
