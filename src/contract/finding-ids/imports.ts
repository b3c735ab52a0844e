/** Findings about what an import or a move to KVM changes or leaves behind. */
export type ImportFindingId =
  | 'vmware-card-renamed'
  | 'vmware-card-replaced'
  | 'vmware-card-unconnected'
  | 'vmware-controller-replaced'
  | 'vmware-device-left-out'
  | 'vmware-ovf-properties'
  | 'vmware-snapshots-merged'
  | 'vmware-boot-loader-copied'
  | 'vmware-boot-loader-missing'
  | 'vmware-files-not-checked';
