import { limits } from '../../../../contract/limits.ts';
import { type DiskIdentity, ddbUuid, identityIn, withIdentity } from '../../../../vmware/diskIdentity.ts';
import { isOn, type Vmx } from '../../../../vmware/vmx.ts';
import type { VmwareHost } from '../../../ports/vmware.ts';
import { vmwareFiles } from '../../sources/vmware/vmFiles.ts';
import type { ManifestDisk } from '../../targets/repository/points/manifest.ts';

/** What the guest is to see of a restored disk. `files`: those of the point. A copy keeps the UUID of its new disk. */
export function restoredIdentity(
  files: ReadonlyMap<string, Buffer>,
  { target, trackedImage }: Pick<ManifestDisk, 'target' | 'trackedImage'>,
  isNewVm: boolean,
): DiskIdentity {
  const identity = new Map(identityIn(files.get(vmwareFiles.descriptor(target))));
  // Points of 0.3.0 have no file with the UUID.
  const uuid = ddbUuid(
    identity.get('uuid') ??
      files.get(vmwareFiles.diskUuid(target))?.toString() ??
      trackedImage?.split(':')[1],
  );
  if (isNewVm || uuid === undefined) identity.delete('uuid');
  else identity.set('uuid', uuid);
  return identity;
}

export const identityNotes = (vmx: Vmx, identities: readonly DiskIdentity[]): string[] =>
  isOn(vmx, 'disk.EnableUUID') && identities.some((identity) => !identity.has('uuid'))
    ? ['Its disks get new serial numbers. If the guest names them by /dev/disk/by-id, change that there.']
    : [];

/** `descriptor`: of a new disk that nothing has open. */
export async function writeIdentity(
  vmware: VmwareHost,
  descriptor: string,
  identity: DiskIdentity,
): Promise<void> {
  const before = (await vmware.readFile(descriptor, limits.diskDescriptor.value)).toString('latin1');
  const after = withIdentity(before, identity);
  if (after !== before) await vmware.writeFile(descriptor, Buffer.from(after, 'latin1'));
}
