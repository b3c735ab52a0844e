export const texts = {
  title: 'Networks on KVM',
  help: 'Where the cards of each port group are connected.',
  shared: 'This applies to all moves and restores of this cluster.',
  optional: 'Leave a name empty to leave them disconnected.',
  own: 'Leave a name empty to leave its cards unconnected.',
  missing: 'Enter a name such as br0.',
  kinds: { bridge: 'Bridge', network: 'Network of libvirt' },
  kindOf: (group: string) => `Kind of network for ${group}`,
  nameOf: (group: string) => `Network on KVM for ${group}`,
};
