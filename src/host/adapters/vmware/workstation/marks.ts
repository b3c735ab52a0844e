import { createHash } from 'node:crypto';

/*
 * Workstation has no register of VMs, and hosts that share a folder all see the same files. So each folder gets a hidden
 * one with empty files, whose names say who has what:
 *
 *   id-UUID@HOST       HOST uses this folder. All hosts that see the same UUID share it.
 *   vm-HASH            A host has had this .vmx. So none takes it unasked, as after its move to KVM.
 *   vm-HASH@HOST       It is registered on HOST.
 *   machine-HASH@HOST  The locks of HOST have this machine ID.
 */

export const marksFolder = (ownPrefix: string): string => `.${ownPrefix}hosts`;

export const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 32);

/** `vmx`: its path within the folder. */
export const vmMark = (vmx: string): string => `vm-${hashOf(vmx)}`;
export const machineMark = (machine: string): string => `machine-${hashOf(machine)}`;

export const hostsWith = (marks: readonly string[], mark: string): string[] =>
  marks.flatMap((each) => (each.startsWith(`${mark}@`) ? each.slice(mark.length + 1) : []));

/** Of this host, or without `host` of any. */
export const idMark = (marks: readonly string[], host?: string): string | undefined =>
  marks
    .filter((mark) => mark.startsWith('id-') && (host === undefined || mark.endsWith(`@${host}`)))
    .sort()[0]
    ?.replace(/@.*/, '');

export interface Sighting {
  /** Within the folder. */
  vmx: string;
  runsHere: boolean;
  /** The machine IDs in the locks of its `.vmx`. */
  lockedBy: readonly string[];
}

export interface Entry {
  isListed: boolean;
  /** Nobody has it yet. It becomes this host's if that can create `vmMark`. */
  mayAdopt: boolean;
  add: string[];
  remove: string[];
}

/** Whether a host has a VM that it sees, and how the marks must change. */
export function entryOf(
  marks: readonly string[],
  host: string,
  sighting: Sighting,
  ownPrefix: string,
): Entry {
  const { vmx, runsHere, lockedBy } = sighting;
  const mark = vmMark(vmx);
  const hosts = hostsWith(marks, mark);
  const isOurs = hosts.includes(host);
  if (runsHere) {
    const wanted = [mark, `${mark}@${host}`, ...lockedBy.map((machine) => `${machineMark(machine)}@${host}`)];
    // Someone has started it here by hand, so it has left the others.
    const remove = isOurs ? [] : hosts.map((other) => `${mark}@${other}`);
    return { isListed: true, mayAdopt: false, add: wanted.filter((one) => !marks.includes(one)), remove };
  }
  const isNew = !isOurs && !marks.includes(mark) && !vmx.startsWith(ownPrefix);
  // One that is locked may run on a host that has not looked yet.
  return { isListed: isOurs || isNew, mayAdopt: isNew && lockedBy.length === 0, add: [], remove: [] };
}

/** True only if the lock is known to be one of these hosts, and of no other: cloned machines can have one ID. */
export function isHeldBy(marks: readonly string[], machine: string, fenced: readonly string[]): boolean {
  const hosts = hostsWith(marks, machineMark(machine));
  return hosts.length > 0 && hosts.every((host) => fenced.includes(host));
}

/** What goes when a host is removed. The VMs that only it had are new to the others. */
export function marksOf(marks: readonly string[], host: string): string[] {
  const own = marks.filter((mark) => mark.endsWith(`@${host}`));
  const alone = own
    .map((mark) => mark.replace(/@.*/, ''))
    .filter((mark) => hostsWith(marks, mark).length === 1);
  return [...alone.filter((mark) => marks.includes(mark)), ...own];
}
