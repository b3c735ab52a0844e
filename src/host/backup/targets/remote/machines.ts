import { formatMachinePlace, type MachinePlace } from '../../../../contract/backups/machinePlace.ts';
import { fipsHostKey, isEd25519 } from '../../../../provision/fips.ts';
import { leaveMachine, prepareMachine } from '../../../../provision/prepareMachine.ts';
import { isFipsMode } from '../../../adapters/linux/ssh/fips.ts';
import type { Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import { signingKeys } from '../repository/key.ts';
import { asAdmin } from './adminLogin.ts';
import { publicKeysOf } from './sshKey.ts';

interface Deps {
  host: Host;
  runner: Runner;
}

const keysFor = async (host: Host, place: MachinePlace) => publicKeysOf((await signingKeys(host))[0], place);

/**
 * Makes a folder on a machine outside the cluster a repository, as the console does. Safe to repeat. Resolves with
 * its place, which contains the machine's host key, so that every host of the cluster can use it.
 */
export const addMachine = (
  { host, runner }: Deps,
  place: MachinePlace,
  program: Buffer,
  isVault = false,
): Promise<string> =>
  asAdmin(runner, place, async ({ machine, hostKey }) => {
    await prepareMachine(machine, {
      folder: place.folder,
      ...(await keysFor(host, place)),
      program,
      isVault,
    });
    const known = await hostKey();
    const usable = isFipsMode() && isEd25519(known) ? (await fipsHostKey(machine)).key : known;
    return formatMachinePlace({ ...place, hostKey: usable });
  });

/** Resolves like `leaveMachine`. */
export const removeMachine = ({ host, runner }: Deps, place: MachinePlace): Promise<boolean> =>
  asAdmin(runner, place, async ({ machine }) => await leaveMachine(machine, await keysFor(host, place)));
