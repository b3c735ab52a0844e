/** Written to every repository, for someone who has nothing else left. */
export const readme = `Backups of virtual machines, made by Minime
===========================================

You need nothing but qemu-img (Debian: apt-get install qemu-utils) to get a VM back.

  VM-UUID/                        one folder for each VM
    2026-12-17T02-00-00Z/         one restore point: the VM as it was then (UTC)
      manifest.json               name of the VM, its disks, what was read
      domain.xml                  definition of the VM for libvirt
      nvram.fd, tpm/              its UEFI variables and TPM, if it has them
      media/*.gz                  its small CDs and boot files, packed with gzip
      libvirt.json                its virtual networks, network filters and storage pools
      site.json                   all VMs, jobs and priorities of that moment
      vda.raw or vda.qcow2        the disk vda
      part.json                   instead of manifest.json: no restore point, but later ones may need this folder
    .new-*/                       the beginning of the next point, with the VM's data: copies should leave it out
  .fingerprints/                  only speeds up backups: copies can leave it out

1. Find the VM and the point:      grep -H '"name"' */*/manifest.json
2. Copy each of its disks:         qemu-img convert -p -f raw -O qcow2 VM-UUID/POINT/vda.raw /var/lib/libvirt/images/NAME.qcow2
   (-f qcow2 for vda.qcow2: it builds on earlier points, which qemu-img finds if the folders stay side by side.
   Never leave out -f: a guest can write to its disk what qemu-img takes for another format.)
3. Edit a copy of domain.xml:      <source file='…'/> of each disk leads to its copy, <driver type='qcow2'/>
4. If there is an nvram.fd:        copy it to the path that <nvram> in domain.xml names.
   If there is a folder tpm:       copy what is in it to /var/lib/libvirt/swtpm/VM-UUID/
5. Make the VM and start it:       virsh define domain.xml && virsh start NAME

A raw image can be looked into without a copy:
  losetup --find --show --read-only --partscan VM-UUID/POINT/vda.raw

Nothing here may be changed: later points may share blocks with it or build on it. Copies off site keep holes with
"rsync --sparse". With Minime at hand, "vmcl backup verify -r FOLDER" checks every block, "vmcl backup restore"
restores and checks at the same time. The format is described in docs/backup-format.md of Minime.
`;
