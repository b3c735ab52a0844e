/** Where libvirt keeps its own files in the builds of the distributions. */
export const libvirtPaths = {
  definitions: '/etc/libvirt/qemu',
  /** Owned by the user that QEMU runs as: libvirt ensures that when it starts. */
  state: '/var/lib/libvirt/qemu',
  /** Only root can write there. Holds `NAME.pid` for each running VM, and is empty after a boot. */
  running: '/run/libvirt/qemu',
  /** Holds `NAME.xml` for each active virtual network. */
  activeNetworks: '/run/libvirt/network',
  nvram: '/var/lib/libvirt/qemu/nvram',
  /** Where disks are unless an admin chooses another folder. */
  images: '/var/lib/libvirt/images',
  secrets: '/etc/libvirt/secrets',
  /** Definitions of storage pools. */
  pools: '/etc/libvirt/storage',
  /** Definitions of virtual networks. */
  networks: '/etc/libvirt/qemu/networks',
  /** Logs of QEMU and its helpers, by the name of the VM. */
  logs: '/var/log/libvirt/qemu',
  /** The state of emulated TPMs, one folder per VM. */
  tpm: '/var/lib/libvirt/swtpm',
  config: '/etc/libvirt/qemu.conf',
  /** Not libvirt's own: admins can mount a disk there for what VMs overwrite during backups. */
  backupScratch: '/var/lib/libvirt/minime-scratch',
} as const;
