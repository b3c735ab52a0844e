import { readFile } from 'node:fs/promises';
import { formatMachinePlace, isMachinePlace } from '../../../../contract/backups/machinePlace.ts';
import { machineOf } from '../../../../contract/backups/repositoryPlace.ts';
import { fingerprintsIn, typedMoment, vaultScheme } from '../../../../contract/backups/vault.ts';
import { type WantedVault, wantedVaultSchema } from '../../../../contract/backups/vaultWork.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { keysForHosts, typedSheetKey } from '../../../../vault/keys.ts';
import { vaultPlanText } from '../../../../vault/setup/vaultPlanText.ts';
import { setUpVault } from '../../../backup/schedule/vaultSetUp.ts';
import { findKnownKey } from '../../../backup/targets/remote/knownKey.ts';
import { addMachine } from '../../../backup/targets/remote/machines.ts';
import { readVaultSettings } from '../../../backup/targets/vault/settings.ts';
import { setVaultSettings } from '../../../backup/worker/vaultWork.ts';
import { allTold } from '../../../cluster/history/note.ts';
import { adminHere } from '../admin.ts';
import { answer, type BackupContext, type HostContext } from './context.ts';
import { type BucketFlags, invalidOption, readAccess, readGivenText } from './vaultInput.ts';

export interface AddFlags extends BucketFlags {
  days?: number;
  months?: number;
  upload?: number;
  from?: string;
  intruder?: string;
  proofs?: string;
  readOnly?: boolean;
  yes?: boolean;
}

/** `vmcl backup vault add` */
export async function addVault(
  context: BackupContext & HostContext,
  name: string,
  address: string | undefined,
  flags: AddFlags,
): Promise<void> {
  const { host, platform } = context;
  const place = address ?? (await readVaultSettings(host, name))?.store.address;
  if (place === undefined) throw invalidOption(`There is no vault ${name} yet.`, 'Give its address too.');
  const intruder = intruderOf(flags.intruder);
  const proofs = flags.proofs === undefined ? undefined : fingerprintsIn(await readGivenText(flags.proofs));
  if (proofs?.length === 0)
    throw invalidOption(`${flags.proofs} has no fingerprint.`, 'Save a backup summary as plain text.');
  const { store, sheetKey } = await readAccess(context, place, flags);
  const { data: wanted, error } = wantedVaultSchema.safeParse({
    name,
    store,
    intruder,
    proofs,
    keys: sheetKey === undefined ? undefined : await keysForHosts(typedSheetKey(sheetKey), host.clock.now()),
    retention: { days: flags.days, months: flags.months },
    uploadMbit: flags.upload,
    from: flags.from,
    isReadOnly: flags.readOnly,
    save: flags.yes === true,
  });
  if (wanted === undefined) throw invalidOption(error.issues.map(({ message }) => message).join(' '));
  const plan = await setUpVault(host, wanted, { by: await adminHere(host) }, async () => {
    if (!isMachinePlace(address ?? '')) return await setVaultSettings(platform, wanted);
    const machine = machineOf(place);
    const program = await readFile(process.argv[1] ?? '');
    let refusal: unknown;
    wanted.store.address = await addMachine(context, machine, program, true).catch(async (error: unknown) => {
      // The admin may have deleted the login that an earlier run used, as that run asked. The machine is prepared then.
      const hostKey = machine.hostKey ?? (await findKnownKey(context.runner, machine));
      if (toErrorInfo(error).kind !== 'auth-failed' || hostKey === undefined) throw error;
      refusal = error;
      return formatMachinePlace({ ...machine, hostKey });
    });
    const planned = await setVaultSettings(platform, wanted).catch((error: unknown) => {
      throw toErrorInfo(error).kind === 'auth-failed' ? (refusal ?? error) : error;
    });
    if (refusal !== undefined)
      context.terminal.error.write(
        `You were not logged in to ${machine.machine}, so its program and keys stay as they are.\n`,
      );
    return planned;
  });
  await allTold(host);
  answer(context, flags, { name, saved: wanted.save, ...plan }, [
    ...vaultPlanText(plan),
    wanted.save ? `Saved as ${vaultScheme}${name}.` : 'Nothing is saved yet. Do it with --yes.',
  ]);
}

/** By the time zone of this host, unless it names one. */
function intruderOf(typed: string | undefined): WantedVault['intruder'] {
  if (typed === undefined) return undefined;
  if (/^none$/i.test(typed)) return 'none';
  const time = typedMoment(typed);
  if (time !== undefined) return time;
  throw invalidOption(`${typed} is no date.`, 'Enter it like 2026-12-17 or 2026-12-17T21:30, or "none".');
}
