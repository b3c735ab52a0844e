import { resolve } from 'node:path';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { lockText, vaultScheme } from '../../../../contract/backups/vault.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { newSheetKey } from '../../../../vault/keys.ts';
import { vaultModeTexts } from '../../../../vault/setup/vaultPlanText.ts';
import { recoverySheetOf } from '../../../../vault/sheet.ts';
import { viewOfVault } from '../../../backup/targets/vault/catalog/vault.ts';
import { checkVault, type VmInVault } from '../../../backup/targets/vault/checkVault.ts';
import { loginProblem } from '../../../backup/targets/vault/otherLogins.ts';
import {
  noSuchVault,
  openVault,
  readVaultSettings,
  saveVault,
  vaultNames,
} from '../../../backup/targets/vault/settings.ts';
import { FolderStore } from '../../../backup/targets/vault/stores/folderStore.ts';
import { loginsAgain } from '../../../backup/worker/vaultWork.ts';
import { type Host } from '../../../host.ts';
import { exitCodes } from '../exitCodes.ts';
import { answer, type BackupContext, type HostContext, type JsonFlag } from './context.ts';
import { leaveRepository } from './leaveRepository.ts';

export function printSheet(context: HostContext, address: string): void {
  answer(
    context,
    {},
    undefined,
    recoverySheetOf(address.replace(/\s+/g, ' '), newSheetKey()).trimEnd().split('\n'),
  );
}

export async function listVaults(context: HostContext, flags: JsonFlag): Promise<void> {
  const { host } = context;
  const vaults = await Promise.all(
    (await vaultNames(host)).map(async (name) => ({ name, settings: await readVaultSettings(host, name) })),
  );
  const lines = vaults.map(({ name, settings }) => {
    if (settings === undefined) return `${vaultScheme}${name}  unreadable: add it again`;
    const { store, mode, retention, uploadMbit } = settings;
    return `${vaultScheme}${name}  ${shownPlace(store.address)}  ${vaultModeTexts[mode]}  --days ${retention.days} --months ${retention.months} --upload ${uploadMbit}`;
  });
  const views = vaults.map(({ name, settings }) => ({ name, ...(settings && viewOfVault(settings)) }));
  answer(context, flags, views, lines.length === 0 ? 'There is no vault.' : lines);
}

export async function check(
  context: BackupContext & HostContext,
  name: string,
  flags: JsonFlag,
): Promise<void> {
  const found = await checkVault(await openVault(context.platform, name), { probes: true });
  const logins = await loginsAgain(context.host, name);
  found.problems.unshift(...loginProblem(logins));
  if (logins?.untried !== undefined) found.problems.push(`Its lock is not confirmed. ${logins.untried}.`);
  for (const { last } of logins?.flaw === undefined ? [] : found.vms)
    if (last !== undefined) last.isLocked = false;
  if (found.vms.length === 0) found.problems.push('It has no restore point. Add a job that copies to it.');
  const lines = [
    ...found.vms.map((vm) => describe(vm, context.host.clock.now())),
    ...(logins?.refused === undefined ? [] : [`${logins.refused}.`]),
    ...found.problems.map((problem) => `error: ${problem}`),
  ];
  answer(context, flags, found, lines, found.problems.length === 0 ? exitCodes.done : exitCodes.partly);
}

function describe({ uuid, points, unproven, last }: VmInVault, now: number): string {
  if (last === undefined) return `${uuid}  no proven point`;
  const doubt = unproven === 0 ? '' : `, of which ${unproven} may be the intruder's`;
  return `${last.vm}  points: ${points}${doubt}  latest: ${last.name}, ${last.isWhole ? lockText(last, now) : 'damaged'}, fingerprint ${last.fingerprint}`;
}

export async function removeVault(
  context: HostContext,
  name: string,
  { yes = false }: { yes?: boolean },
): Promise<void> {
  const { host } = context;
  if (!(await vaultNames(host)).includes(name)) throw noSuchVault(name);
  const { store } = (await readVaultSettings(host, name).catch(() => undefined)) ?? {};
  await leaveRepository(host, vaultScheme + name, yes ? () => saveVault(host, name, undefined) : undefined);
  answer(context, {}, undefined, [
    `${yes ? 'Removed' : 'Would be removed (do it with --yes)'}: ${vaultScheme}${name}`,
    'Only its recovery sheet opens it then. Its objects stay, and cost money until you delete them.',
    ...(store?.kind === 'machine'
      ? [`The hosts keep their access until "vmcl backup remove-machine ${shownPlace(store.address)}".`]
      : []),
  ]);
}

export async function initVault(context: HostContext, folder: string): Promise<void> {
  await new FolderStore(resolve(folder), context.host.clock).make();
  context.finish(exitCodes.done);
}

export async function mustBeNoVault(host: Host, place: string): Promise<void> {
  for (const name of (await host.config()) === undefined ? [] : await vaultNames(host))
    if (shownPlace((await readVaultSettings(host, name))?.store.address ?? '') === shownPlace(place))
      throw new MinimeError({
        kind: 'conflict',
        message: `That is the vault ${name}.`,
        remedy: `First run "vmcl backup vault remove ${name}".`,
      });
}
