import { MinimeError } from '../../../contract/errors.ts';
import {
  datastoreOf,
  type VmwareDisk,
  type VmwareState,
  type VmwareVm,
} from '../../../contract/vmware/vmwareState.ts';

/** Why no backup can hold this VM. Undefined if one can. */
export function obstacleOf(state: VmwareState, vm: VmwareVm): MinimeError | undefined {
  const refuse = (cause: string, remedy: string): MinimeError =>
    new MinimeError({ kind: 'unsupported', message: `${vm.name} cannot be backed up.`, cause, remedy });
  const stores = [vm.vmx, ...vm.disks.map(({ file }) => file)].map((file) => datastoreOf(state, file));
  if (vm.encrypted)
    return refuse(
      'It is encrypted, and Minime has no key.',
      'Decrypt it, or back it up from within the guest.',
    );
  if (stores.some((datastore) => datastore?.type === 'vsan'))
    return refuse('It is on vSAN, which has no plain files.', 'Move it to a VMFS or NFS datastore.');
  const why = whyNoSnapshot(state, vm);
  if (why === undefined) return undefined;
  return refuse(
    `${why}, so VMware takes no snapshot of it.`,
    'Back it up while it is off, or from within the guest.',
  );
}

/** The limits of snapshots in the manuals of vSphere and Workstation. A VM that is off needs none. */
function whyNoSnapshot(
  { product }: VmwareState,
  { power, disks, passedDevices }: VmwareVm,
): string | undefined {
  if (power === 'off') return undefined;
  if (disks.some(({ shared }) => shared)) return 'It shares a disk with other VMs';
  const device = passedDevices.find((name) => name.includes('PCI'));
  if (device !== undefined) return `It uses a device of its host (${device})`;
  const isWorkstation = product.includes('Workstation');
  const physical = disks.find(({ kind }) => kind !== 'file');
  if (isWorkstation && physical !== undefined) return `Its disk ${physical.slot} is a physical disk`;
  // These snapshots would hold its memory.
  const independent = disks.find((disk) => disk.independent);
  if ((isWorkstation || power === 'suspended') && independent !== undefined)
    return `Its disk ${independent.slot} is independent`;
  return undefined;
}

/** Why a backup cannot hold this disk now, to follow "because". Undefined if it can. */
export function whyLeftOut(
  { power }: Pick<VmwareVm, 'power'>,
  { kind, independent }: VmwareDisk,
): string | undefined {
  if (kind === 'physical-rdm')
    return 'it is a LUN that the guest drives itself (a physical RDM); back it up from within the guest';
  if (kind === 'other') return 'VMware does not keep it as a file; back it up from within the guest';
  return independent && power !== 'off'
    ? 'it is independent, so snapshots leave it out; make it dependent, or back the VM up while it is off'
    : undefined;
}
