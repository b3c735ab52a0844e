import { biosUuid } from '../../../../vmware/uuid.ts';
import { editVmx, parseVmx } from '../../../../vmware/vmx.ts';

export interface VmxChange {
  /** Of its files, without an ending. */
  base: string;
  /** The file of each disk by its slot. Undefined for one that is not restored. */
  disks: ReadonlyMap<string, string | undefined>;
  /** Set for a new VM beside the original. */
  copy: { name: string; uuid: string } | undefined;
}

/** These name files of the old folder, or belong to the run that was backed up. */
const ofOldFolder =
  /^(sched\.swap\.|migrate\.|checkpoint\.|vmotion\.|extendedConfigFile$|workingDir$|log\.fileName$|suspend\.directory$|cleanShutdown$|uuid\.location$)/i;
/** What the copy gets anew, or must not share with the original. */
const ofOriginal =
  /^(vc\.uuid$|vm\.genid|ethernet\d+\.(generatedAddress|address$|addressType$|externalId$)|pciPassthru\d+\.)/i;

/** The `.vmx` of a restored VM, in a folder of its own. It names no disk of the original. */
export function restoredVmx(bytes: Uint8Array, { base, disks, copy }: VmxChange): Uint8Array {
  const vmx = parseVmx(bytes);
  const changes: Record<string, string | undefined> = {};
  for (const key of vmx.keys) {
    const slot = key.toLowerCase().replace(/\..*/, '');
    const isGone =
      disks.has(slot) && (disks.get(slot) === undefined || /\.(fileName|redo|sharing)$/i.test(key));
    if (isGone || ofOldFolder.test(key) || (copy !== undefined && ofOriginal.test(key)))
      changes[key.toLowerCase()] = undefined;
    // It has the same addresses in the guest.
    if (copy !== undefined && /^ethernet\d+\.present$/i.test(key))
      changes[`${slot}.startConnected`] = 'FALSE';
    // As KVM's copies: these would write to the original's files or ports.
    if (copy !== undefined && /^(serial|parallel)\d+\.present$/i.test(key)) changes[key] = 'FALSE';
  }
  for (const [slot, file] of disks) {
    if (file === undefined) continue;
    delete changes[`${slot}.filename`];
    changes[`${slot}.fileName`] = file;
  }
  const identity = copy && {
    displayName: copy.name.replaceAll('%', '%25'),
    'uuid.bios': biosUuid(copy.uuid),
  };
  // Without `keep`, the first start asks whether it was moved, and the default answer changes its UUID.
  return editVmx(bytes, { ...changes, ...identity, nvram: `${base}.nvram`, 'uuid.action': 'keep' });
}
