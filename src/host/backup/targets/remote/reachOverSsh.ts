import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  formatMachinePlace,
  type MachinePlace,
  shownPlace,
} from '../../../../contract/backups/machinePlace.ts';
import { explainedByFips } from '../../../adapters/linux/ssh/fips.ts';
import { forDiskData, type OpenTransport, openProcess, sshCommand } from '../../../adapters/linux/ssh/ssh.ts';
import type { Host } from '../../../host.ts';
import { writeAtomically } from '../../../util/atomicFile.ts';
import { mkdir, rm } from '../../../util/files.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import { signingKeys } from '../repository/key.ts';
import type { Repository } from '../repository/repository.ts';
import { failuresOf, setUpAgain } from './failures.ts';
import { keepOpen } from './keepOpen.ts';
import { alias, knownHostsFiles, typeOf } from './knownKey.ts';
import { openWithin } from './openWithin.ts';
import { sshKeysOf } from './sshKey.ts';

/** Opens repositories on other machines, over one connection to each. */
export const reachOverSsh = (
  host: Host,
  open: OpenTransport = openProcess,
): ((place: MachinePlace) => Promise<Repository>) =>
  keepOpen<MachinePlace>(
    (place, onBroken) =>
      loggingIn(host, place, (argv, name) =>
        openWithin(open(argv, place.machine), { name, failures: failuresOf(name), onBroken }),
      ),
    formatMachinePlace,
  );

/** `connect` gets the command line of ssh, whose keys are there until it ends. */
export async function loggingIn<T>(
  host: Host,
  place: MachinePlace,
  connect: (argv: string[], name: string) => Promise<T>,
): Promise<T> {
  const name = shownPlace(formatMachinePlace(place));
  const folder = await folderFor(host, place);
  try {
    return await connect(await commandTo(host, place, folder), name);
  } catch (error) {
    throw explainedByFips(error, { name, hostKey: place.hostKey, remedy: setUpAgain });
  } finally {
    // By now ssh has logged in, or never will.
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * A folder for the key, which ssh reads only from a file. systemd keeps `/run` in memory. Removes the folders
 * of programs that were killed while they connected.
 */
async function folderFor(host: Host, place: MachinePlace): Promise<string> {
  const all = join(host.paths.run, 'backup-ssh');
  for (const name of await namesIn(all)) {
    if (!existsSync(`/proc/${name.split('-')[0]}`))
      await rm(join(all, name), { recursive: true, force: true });
  }
  const hash = createHash('sha256').update(formatMachinePlace(place)).digest('hex').slice(0, 16);
  const folder = join(all, `${process.pid}-${hash}`);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  return folder;
}

/** Contains no remote command: `authorized_keys` on the machine determines what runs. */
async function commandTo(host: Host, place: MachinePlace, folder: string): Promise<string[]> {
  const { user, machine, port, hostKey } = place;
  const known = join(folder, 'known_hosts');
  const keys = sshKeysOf((await signingKeys(host))[0], place).map((key, index) => ({
    ...key,
    path: join(folder, `key-${index}`),
  }));
  for (const { path, privateKey } of keys) await writeAtomically(path, privateKey);
  if (hostKey !== undefined) await writeAtomically(known, `${alias} ${typeOf(hostKey)} ${hostKey}\n`);
  return sshCommand(
    { login: `${user}@${machine}`, port },
    {
      IdentityFile: keys.map(({ path }) => path),
      ...(hostKey === undefined ? knownHostsFiles : { UserKnownHostsFile: known, HostKeyAlias: alias }),
      ConnectTimeout: '10',
      ...forDiskData,
    },
  );
}
