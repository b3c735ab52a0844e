import { MinimeError } from '../errors.ts';
import { placeForms } from './backup.ts';
import { isDiskPlace, parseDiskPlace } from './backupDisk.ts';
import { isMachinePlace, type MachinePlace, parseMachinePlace, shownPlace } from './machinePlace.ts';
import { isVaultPlace, vaultNameOf } from './vault.ts';

/** Where restore points are. Settings and commands have it as text. */
export type RepositoryPlace =
  | { kind: 'folder'; folder: string }
  | { kind: 'machine'; machine: MachinePlace }
  | { kind: 'disk'; name: string }
  | { kind: 'vault'; name: string };

/** Throws `invalid-input`. */
export function parsePlace(text: string): RepositoryPlace {
  if (isMachinePlace(text)) return { kind: 'machine', machine: machineOf(text) };
  if (isDiskPlace(text)) return { kind: 'disk', name: diskOf(text) };
  if (isVaultPlace(text)) return { kind: 'vault', name: vaultNameOf(text) };
  return { kind: 'folder', folder: mustBeFolder(text) };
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
