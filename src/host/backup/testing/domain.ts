/** A VM with a disk on a block device, one in a file, a CD-ROM and a network card. */
export const domain = `<domain type='kvm'>
  <name>web</name>
  <uuid>6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e</uuid>
  <os><type arch='x86_64'>hvm</type><nvram template='/t'>/var/lib/libvirt/qemu/nvram/web_VARS.fd</nvram></os>
  <devices>
    <disk type='block' device='disk'>
      <driver name='qemu' type='raw' cache='none'/><source dev='/dev/vg/web'/><target dev='vda' bus='virtio'/>
    </disk>
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2'/><source file='/srv/a &amp; b.qcow2'/><target dev='vdb' bus='virtio'/>
    </disk>
    <disk type='file' device='cdrom'>
      <driver name='qemu' type='raw'/><source file='/srv/debian.iso'/><target dev='sda' bus='sata'/><readonly/>
    </disk>
    <interface type='bridge'><mac address='52:54:00:11:22:33'/><source bridge='vmbr0'/></interface>
  </devices>
</domain>`;
