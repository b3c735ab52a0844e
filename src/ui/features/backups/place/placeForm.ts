import { folderSchema } from '../../../../contract/backups/backup.ts';
import type { SharedDisk } from '../../../../contract/backups/backupDisk.ts';
import type { HostAddress } from '../../../../contract/console-api/inventory.ts';
import { type AddressFields, type AddressProblems, readAddress } from '../../host-connection/addressForm.ts';
import { texts } from '../texts/index.ts';
import type { PlaceKind } from '../texts/repositories.ts';

/** Where to create a repository, as typed. */
export interface PlaceForm extends Omit<AddressFields, 'identityFile'> {
  /**
   * `folder`: mounted by all hosts. `disk`: held by one host for all hosts. `machine`: on a machine outside
   * the cluster.
   */
  kind: PlaceKind;
  folder: string;
  disk: SharedDisk | null;
  /** What the admin typed to let Minime use the disk. */
  confirmed: string;
}

export type PlaceProblems = Omit<AddressProblems, 'identityFile'> & {
  folder?: string;
  disk?: string;
  confirmed?: string;
};

export type NewPlace =
  | { kind: 'folder'; folder: string }
  | { kind: 'disk'; device: string }
  | { kind: 'machine'; folder: string; machine: HostAddress };

/** What the admin must type to let Minime use this disk. Null if it already is a backup disk of Minime. */
export const confirmationOf = ({ holds, name }: SharedDisk): string | null =>
  name === undefined ? texts.disk.confirmations[holds] : null;

type Read = { value: NewPlace } | { problems: PlaceProblems };

/** The location described by the fields, or what is wrong with which field. */
export function readPlace({ kind, folder, disk, confirmed, ...address }: PlaceForm): Read {
  if (kind === 'disk') return readDisk(disk, confirmed);
  const path = folderSchema.safeParse(folder);
  const wrong = path.success ? {} : { folder: path.error.issues[0]?.message ?? '' };
  if (kind === 'folder') return path.success ? { value: { kind, folder: path.data } } : { problems: wrong };
  const machine = readAddress({ ...address, identityFile: '' });
  if ('problems' in machine) return { problems: { ...machine.problems, ...wrong } };
  return path.success ? { value: { kind, folder: path.data, machine: machine.value } } : { problems: wrong };
}

function readDisk(disk: SharedDisk | null, confirmed: string): Read {
  if (disk === null) return { problems: { disk: texts.disk.missing } };
  const word = confirmationOf(disk);
  if (word !== null && confirmed.trim().toLowerCase() !== word)
    return { problems: { confirmed: texts.disk.notTyped(word) } };
  return { value: { kind: 'disk', device: disk.device } };
}

/** Derives a name for the disk from the name of the repository. */
export const diskNameFor = (repository: string): string =>
  repository
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .slice(0, 32)
    .replace(/^-+|-+$/g, '') || 'backups';
