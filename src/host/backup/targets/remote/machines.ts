import { formatMachinePlace, type MachinePlace } from '../../../../contract/backups/machinePlace.ts';
import { leaveMachine, prepareMachine } from '../../../../provision/prepareMachine.ts';
import type { Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import { signingKeys } from '../repository/key.ts';
import { asAdmin } from './adminLogin.ts';
import { sshKeyOf } from './sshKey.ts';

interface Deps {
  host: Host;
  runner: Runner;
}

const publicKeyFor = async (host: Host, place: MachinePlace): Promise<string> =>
  sshKeyOf((await signingKeys(host))[0], place).publicKey;

/**
 * Makes a folder on a machine outside the cluster a repository, as the console does. Safe to repeat. Resolves with
 * its place, which contains the machine's host key, so that every host of the cluster can use it.
 */
export const addMachine = ({ host, runner }: Deps, place: MachinePlace, program: Buffer): Promise<string> =>
  asAdmin(runner, place, async ({ machine, hostKey }) => {
    const publicKey = await publicKeyFor(host, place);
    await prepareMachine(machine, { folder: place.folder, publicKey, program });
    return formatMachinePlace({ ...place, hostKey: await hostKey() });
  });

/** Resolves like `leaveMachine`. */
export const removeMachine = ({ host, runner }: Deps, place: MachinePlace): Promise<boolean> =>
  asAdmin(runner, place, async ({ machine }) => await leaveMachine(machine, await publicKeyFor(host, place)));
