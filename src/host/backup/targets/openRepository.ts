import { backupDiskFolder } from '../../../contract/backups/backupDisk.ts';
import { type MachinePlace } from '../../../contract/backups/machinePlace.ts';
import { parsePlace } from '../../../contract/backups/repositoryPlace.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { type PhysicalDisks } from '../../adapters/linux/machine/physicalDisks.ts';
import type { Host } from '../../host.ts';
import type { Images } from '../images/images.ts';
import { holdsBackupDisk } from './cluster-disk/holdsDisk.ts';
import { withOwnSignatures } from './ownSignatures.ts';
import { withRecordedDeletions } from './recordedPoints.ts';
import { openFolder } from './repository/folder/folderRepository.ts';
import { signingKeys } from './repository/key.ts';
import { notInVault, type ReadableRepository, type Repository } from './repository/repository.ts';
import { type OpenStore } from './vault/catalog/vault.ts';

/** How a host gets to its repositories. */
export interface Storage {
  host: Host;
  images: Images;
  /** Opens a repository on another machine. Undefined if this host cannot. */
  reach?: (place: MachinePlace) => Promise<Repository>;
  /** Opens the repository on a disk of the cluster, by the name of the disk. Undefined if this host has no such disks. */
  openDisk?: (name: string) => Promise<Repository>;
  /** Reaches the store of a vault. */
  openStore?: OpenStore;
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
    : withRecordedDeletions(await withOwnSignatures(repository, storage.host.paths.state), storage.host);
}

/** Like `openRepository`, and also opens `vault://NAME`. */
export async function openForReading(storage: Storage, address: string): Promise<ReadableRepository> {
  const place = parsePlace(address);
  if (place.kind !== 'vault') return await openRepository(storage, address);
  // Backups do not load the ciphers.
  const { openVault } = await import('./vault/settings.ts');
  const { vaultRepository } = await import('./vault/read/vaultRepository.ts');
  return vaultRepository(await openVault(storage, place.name), await signingKeys(storage.host));
}

async function openPlace(
  { images, reach, openDisk }: Omit<Storage, 'host'>,
  address: string,
): Promise<Repository> {
  const place = parsePlace(address);
  switch (place.kind) {
    case 'folder':
      return await openFolder(images, place.folder);
    case 'machine':
      if (reach === undefined) throw notEmbedded('Embedded hosts cannot reach other machines.');
      return { ...(await reach(place.machine)), address };
    case 'disk':
      if (openDisk === undefined) throw notEmbedded('Embedded hosts have no disks for backups.');
      return { ...(await openDisk(place.name)), address };
    case 'vault':
      throw notInVault(address);
  }
}

/**
 * The local folder where a repository is or can be created. Undefined if it is on another machine, or another
 * host holds its disk.
 */
export async function folderHere(host: Host, address: string): Promise<string | undefined> {
  const place = parsePlace(address);
  if (place.kind === 'folder') return place.folder;
  return place.kind === 'disk' && (await holdsBackupDisk(host, place.name))
    ? backupDiskFolder(place.name)
    : undefined;
}

const notEmbedded = (message: string): MinimeError =>
  new MinimeError({ kind: 'unsupported', message, remedy: 'Choose a folder below /shared.' });
