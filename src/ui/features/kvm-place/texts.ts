export const texts = {
  title: 'Networks on KVM',
  help: 'Where the cards of each port group are connected.',
  shared: 'This applies to all moves and restores.',
  optional: 'Leave a name empty to leave them disconnected.',
  own: 'Leave a name empty to leave its cards unconnected.',
  missing: 'Choose one, or enter a name such as br0.',
  kinds: { bridge: 'Choose, or name a bridge…', network: 'Network of libvirt named…' },
  known: ({ kind, name }: { kind: string; name: string }) => `${name} (${kind})`,
  kindOf: (group: string) => `Kind of network for ${group}`,
  nameOf: (group: string) => `Network on KVM for ${group}`,
};

export const folders = {
  title: 'Mounts and pools',
  asking: 'Asking the host for its mounts and pools',
  unknown: (why: string) => `Its mounts and pools are not known. ${why}`,
  needed: (size: string) => `The disks take ${size}.`,
  kept: (disks: string, size: string) =>
    `The disks take ${disks}. If 1 % changes a day, the default retention keeps about ${size}, and less if the data compresses.`,
  onlySystemDisk:
    'Only the system disk is mounted, and Minime puts no backups there. Mount other storage first.',
  silent: 'does not answer',
  free: (size: string, isTooLittle: boolean) => `${isTooLittle ? 'only ' : ''}${size} free`,
  beside: { vms: 'on the same storage as VMs', system: 'on the system disk' },
  repository: 'holds a repository',
};
