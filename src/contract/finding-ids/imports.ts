/** Findings about what an import or a move to KVM changes or leaves behind. */
export type ImportFindingId =
  | 'vmware-card-renamed'
  | 'vmware-card-replaced'
  | 'vmware-card-unconnected'
  | 'vmware-controller-replaced'
  | 'vmware-device-left-out'
  | 'vmware-files-left-out'
  | 'vmware-medium-left-out'
  | 'vmware-settings-left-out'
  | 'vmware-firmware-from-disk'
  | 'vmware-firmware-mismatch'
  | 'vmware-ovf-properties'
  | 'vmware-ovf-size'
  | 'vmware-snapshots-merged'
  | 'vmware-boot-loader-copied'
  | 'vmware-boot-loader-missing'
  | 'vmware-files-not-checked';
