import { isOtherStorage, type LeftOut, leftOutText } from '../../../../contract/backups/leftOut.ts';
import { change, children, element, withAttributes, without, type XmlElement } from '../../../../util/xml.ts';
import { type Disk, disksIn, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';

export interface DiskSituation {
  /** Targets of the disks that get new files. */
  restored: readonly string[];
  /** Targets of the drives whose media are restored. */
  media?: readonly string[];
  leftOut: readonly LeftOut[];
  /** The disks as the VM had them while it was backed up. Empty if it was off. */
  attached: readonly Disk[];
  /** The disks that the VM has now. Empty for a new VM. */
  present: readonly Disk[];
  isNewVm: boolean;
  /** Files and devices that this host lacks. */
  missing: ReadonlySet<string>;
}

const buses: Readonly<Record<string, string>> = { vd: 'virtio', sd: 'scsi', hd: 'ide', xv: 'xen' };

/**
 * Gives a definition an element for every restored disk, and decides about all others. `notes`: what the admin would not
 * expect, in sentences. Pure.
 */
export function fitDisks(
  domain: XmlElement,
  situation: DiskSituation,
): { domain: XmlElement; notes: string[] } {
  const { restored, attached, media = [] } = situation;
  const defined = disksIn(domain);
  const notes: string[] = [];
  const note = (text: string): void => void notes.push(text);
  const kept = defined.map((disk) => {
    if (media.includes(disk.target)) return disk.element;
    if (!restored.includes(disk.target)) return notRestored(disk, situation, note);
    if (disk.isShareable)
      note(`${disk.target} is not shared any more: other VMs keep the disk that they have.`);
    return disk.element;
  });
  const added = restored
    .filter((target) => !defined.some((disk) => disk.target === target))
    .map((target) => {
      note(`${target} is attached for good. The definition did not have it.`);
      const plain = element('disk', {}, [element('target', { dev: target, bus: buses[target.slice(0, 2)] })]);
      // Its address may be taken in the definition.
      return without(
        attached.find((disk) => disk.target === target)?.element ?? plain,
        'address',
        'alias',
        'boot',
      );
    });
  const isThere = (target: string): boolean => defined.some((disk) => disk.target === target);
  for (const each of situation.leftOut)
    if (isOtherStorage(each.target)) note(leftOutText(each));
    else if (!isThere(each.target) && each.kind !== 'medium')
      note(`${leftOutText(each)} The restored VM does not have it.`);
  const devices = (all: XmlElement): XmlElement =>
    element('devices', {}, [...kept, ...added, ...children(all).filter(({ tag }) => tag !== 'disk')]);
  return { domain: change(domain, { devices }), notes };
}

function notRestored(
  old: Disk,
  { leftOut, present, isNewVm, missing }: DiskSituation,
  note: (text: string) => void,
): XmlElement | undefined {
  const { target } = old;
  const isDrive = old.device === 'cdrom' || old.device === 'floppy';
  // The file that it had then may be out of date by now, or lie below a snapshot.
  const disk = (isDrive ? undefined : present.find((each) => each.target === target)) ?? old;
  if (disk.source === undefined) return disk.element;
  const path = pathOf(disk.source);
  const isMissing = path !== undefined && missing.has(path);
  const isWritable = disk.device !== 'cdrom' && !disk.isReadOnly;
  if (isDrive) {
    if (!isMissing && !(isNewVm && isWritable)) return disk.element;
    note(
      `The drive ${target} is empty: ${isMissing ? `${path} is missing` : "its medium is the original's"}.`,
    );
    return withAttributes(without(disk.element, 'source', 'backingStore', 'auth', 'encryption'), {
      type: 'file',
    });
  }
  const why = leftOut.find((each) => each.target === target);
  const lacking = why === undefined ? `${target} is not restored.` : leftOutText(why);
  if (isNewVm && (isWritable || isMissing)) {
    note(`${lacking} The new VM does not have it.`);
    return undefined;
  }
  if (isMissing)
    note(
      `${lacking} Its ${path} is missing, so the VM cannot start until you bring that back or remove the disk.`,
    );
  else note(`${lacking} The VM ${isNewVm ? "reads the original's" : 'keeps it as it is now'}.`);
  return disk.element;
}
