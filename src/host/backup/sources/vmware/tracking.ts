import { toErrorInfo } from '../../../../contract/errors.ts';
import { hasPassed } from '../../../../contract/vmware/probe.ts';
import type { VmwareDisk, VmwareVm } from '../../../../contract/vmware/vmwareState.ts';
import type { Reached } from '../../../cluster/vmware-access/reach.ts';
import type { Area } from '../../../ports/vmware.ts';
import { diskStamp, stampPrefix } from '../diskStamp.ts';
import { joined } from './areas.ts';

/** What a restore point keeps of a disk's changed block tracking, as its `trackedImage`. */
export const trackedOf = ({ uuid = '', changeId }: VmwareDisk): string | undefined =>
  changeId ? `vmware:${uuid}:${changeId}` : undefined;

/** A disk of a VM that is off, with its `diskStamp` as its change ID if the host can show its files. */
export async function withStamp({ host, vmware, known }: Reached, disk: VmwareDisk): Promise<VmwareDisk> {
  if (known.workstation === undefined || disk.shared) return disk;
  // The disk is read then, which reports what is wrong.
  const files = await vmware.diskFiles?.(disk.file).catch(() => undefined);
  const stamp = files && (await diskStamp(host.clock, files));
  return stamp === undefined ? disk : { ...disk, changeId: stamp };
}

/** A change ID is a number after a `/`. The part before it changes when the tracking is reset. */
const epochOf = (tracked: string): string => tracked.replace(/\/[^/]*$/, '');

/** The changes of a disk since the last point, or why they are not known. */
export async function changesOf(
  { vmware, known }: Reached,
  { vm, snapshot }: { vm: VmwareVm; snapshot: string | undefined },
  disk: VmwareDisk,
  before: string | undefined,
): Promise<Area[] | string> {
  const now = trackedOf(disk);
  if (now === before && disk.changeId?.startsWith(stampPrefix) === true) return [];
  if (known.workstation !== undefined)
    return `Workstation tracks no changes; ${known.name} compares the blocks, and sends only those that differ`;
  if (!hasPassed(known.probe, 'tracking'))
    return `changed block tracking has failed the probe of ${known.name}`;
  if (now === undefined) return 'changed block tracking is off';
  if (before === undefined) return 'changed block tracking was off at the last point';
  if (epochOf(before) !== epochOf(now))
    return 'its changed block tracking was reset, as after a power failure';
  try {
    return joined(
      await vmware.changedAreas(vm.id, snapshot, disk, before.slice(before.lastIndexOf(':') + 1)),
    );
  } catch (error) {
    const { kind, message, cause = '' } = toErrorInfo(error);
    if (kind === 'unreachable' || kind === 'cancelled') throw error;
    return `${known.name} cannot tell its changes: ${message} ${cause}`.trim().slice(0, 500);
  }
}

/** Where that needs no restart. If it fails, the disks are read whole, and the point says so. */
export async function trackIfPossible(
  { host, vmware, known }: Reached,
  vm: VmwareVm,
  isFree: boolean,
): Promise<void> {
  if (vm.tracksChanges || isFree || vm.snapshots.length > 0 || !hasPassed(known.probe, 'tracking')) return;
  await vmware
    .enableTracking(vm.id)
    .catch((error: unknown) =>
      host.log.warn({ error, vm: vm.name }, 'cannot switch changed block tracking on'),
    );
}
