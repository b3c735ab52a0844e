import { placeForms } from '../../../contract/backups/backup.ts';
import { folderOfPlace, isDiskPlace, parseDiskPlace } from '../../../contract/backups/backupDisk.ts';
import {
  isMachinePlace,
  type MachinePlace,
  parseMachinePlace,
  shownPlace,
} from '../../../contract/backups/machinePlace.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { type PhysicalDisks } from '../../linux/machine/physicalDisks.ts';
import type { Images } from '../images/images.ts';
import { holdsBackupDisk } from './cluster-disk/holdsDisk.ts';
import { withOwnSignatures } from './ownSignatures.ts';
import { openFolder } from './repository/folder/folderRepository.ts';
import type { Repository } from './repository/repository.ts';

/** How a host gets to its repositories. */
export interface Storage {
  host: Host;
  images: Images;
  /** Opens a repository on another machine. Undefined if this host cannot. */
  reach?: (place: MachinePlace) => Promise<Repository>;
  /** Opens the repository on a disk of the cluster, by the name of the disk. Undefined if this host has no such disks. */
  openDisk?: (name: string) => Promise<Repository>;
  /** Undefined on embedded hosts. */
  physicalDisks?: () => Pick<PhysicalDisks, 'below'>;
}

/**
 * `place`: a folder on this host, `ssh://USER@MACHINE/FOLDER` or `disk://NAME`. Rejects with `not-found` if
 * there is no repository.
 */
export async function openRepository(
  storage: Omit<Storage, 'host'> & Partial<Storage>,
  place: string,
): Promise<Repository> {
  const repository = await openPlace(storage, place);
  return storage.host === undefined
    ? repository
    : await withOwnSignatures(repository, storage.host.paths.state);
}

async function openPlace(
  { images, reach, openDisk }: Omit<Storage, 'host'>,
  place: string,
): Promise<Repository> {
  if (isDiskPlace(place)) {
    if (openDisk === undefined) throw notEmbedded('Embedded hosts have no disks for backups.');
    return { ...(await openDisk(diskOf(place))), address: place };
  }
  if (!isMachinePlace(place)) return await openFolder(images, mustBeFolder(place));
  if (reach === undefined) throw notEmbedded('Embedded hosts cannot reach other machines.');
  return { ...(await reach(machineOf(place))), address: place };
}

/**
 * The local folder where a repository is or can be created. Undefined if it is on another machine, or another
 * host holds its disk.
 */
export async function folderHere(host: Host, place: string): Promise<string | undefined> {
  if (isMachinePlace(place)) return undefined;
  if (isDiskPlace(place) && !(await holdsBackupDisk(host, diskOf(place)))) return undefined;
  return isDiskPlace(place) ? folderOfPlace(place) : mustBeFolder(place);
}

/** `nas:/backup` and `nfs://nas/backup` would be relative paths, but nobody means them as such. */
function mustBeFolder(place: string): string {
  if (!/^[^/\\]{2,}:/.test(place)) return place;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${place} is no place of a repository.`,
    remedy: placeForms,
  });
}

function diskOf(place: string): string {
  const name = parseDiskPlace(place);
  if (name !== undefined) return name;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${place} is no name of a backup disk.`,
    remedy: 'Enter it like disk://san-1: lower-case letters, digits and hyphens, 32 at most.',
  });
}

/** Throws `invalid-input` unless the place is a folder on another machine. */
export function machineOf(place: string): MachinePlace {
  const machine = parseMachinePlace(place);
  if (machine !== undefined) return machine;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${shownPlace(place)} is no folder of another machine.`,
    remedy: 'Enter it like ssh://backup@nas.example/srv/backup, with a port after the name if it is not 22.',
  });
}

const notEmbedded = (message: string): MinimeError =>
  new MinimeError({ kind: 'unsupported', message, remedy: 'Choose a folder below /shared.' });
