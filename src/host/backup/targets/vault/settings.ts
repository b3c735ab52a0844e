import { join } from 'node:path';
import { z } from 'zod';
import { type VaultKeys, vaultScheme } from '../../../../contract/backups/vault.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { NewerError, readStored } from '../../../../contract/stored/stored.ts';
import { type ObjectStore } from '../../../../vault/objectStore.ts';
import { seal, unseal } from '../../../cluster/notify/seal.ts';
import type { Host } from '../../../host.ts';
import { parseJson } from '../../../util/json.ts';
import { SharedDocument } from '../../../util/sharedDocument.ts';
import { nextText } from '../../../util/storedFile.ts';
import { sha256 } from '../repository/points/manifest.ts';
import { type OpenStore, type Vault, type VaultSettings, vaultSettingsSchema } from './catalog/vault.ts';

/** Settings are encrypted as a whole: whoever can only edit the CIB must not redirect the copies. */
const documentSchema = z.object({ vaults: z.array(z.object({ name: z.string(), sealed: z.string() })) });
const document = new SharedDocument('vaults', documentSchema, { vaults: [] }, 'The list of vaults');

async function stored(host: Host): Promise<z.infer<typeof documentSchema>['vaults']> {
  if ((await host.config()) !== undefined) return (await document.read(host.engine)).vaults;
  throw new MinimeError({
    kind: 'not-found',
    message: 'This host is not set up, so it has no vaults.',
    remedy: 'Set it up in the console, as a single host or in a cluster.',
  });
}

export const vaultNames = async (host: Host): Promise<string[]> =>
  (await stored(host)).map(({ name }) => name);

/** Undefined if there is no such vault, or its settings were encrypted by another cluster. */
export async function readVaultSettings(host: Host, name: string): Promise<VaultSettings | undefined> {
  const { sealed = '' } = (await stored(host)).find((each) => each.name === name) ?? {};
  const found = readStored(parseJson(unseal(sealed, await host.clusterKey()) ?? ''), vaultSettingsSchema);
  if (found.state === 'newer') throw new NewerError(`The vault ${name}`, found.cause);
  return found.state === 'good' ? found.value : undefined;
}

/** Without `settings`, the cluster forgets the vault. */
export async function saveVault(
  host: Host,
  name: string,
  settings: VaultSettings | undefined,
): Promise<void> {
  const key = await host.clusterKey();
  await document.change(host.engine, ({ vaults }) => {
    const others = vaults.filter((each) => each.name !== name);
    if (settings === undefined) return { vaults: others };
    const before = unseal(vaults.find((each) => each.name === name)?.sealed ?? '', key);
    const sealed = seal(nextText(before, vaultSettingsSchema, settings, `The vault ${name}`), key);
    return { vaults: [...others, { name, sealed }] };
  });
}

export const noSuchVault = (name: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `This host has no keys for a vault ${name}.`,
    remedy:
      'Compare the name with "vmcl backup vault list". If it is not there, open it with its recovery sheet: under Backups, or with "vmcl backup vault add".',
  });

export interface VaultAccess {
  host: Host;
  openStore?: OpenStore;
}

export async function openStoreOf(
  { openStore }: VaultAccess,
  ...given: Parameters<OpenStore>
): Promise<ObjectStore> {
  if (openStore === undefined)
    throw new MinimeError({ kind: 'unsupported', message: 'This program cannot reach a vault.' });
  return await openStore(...given);
}

/** By sheet and store, so that no seal counts as checked for other keys, or as gone from another disk. */
export const notesOf = (host: Host, { sheetRecipient }: VaultKeys, store: string): string =>
  join(host.paths.state, 'vaults', sha256(Buffer.from(`${sheetRecipient} ${store}`)).slice(0, 24));

export async function openVault(access: VaultAccess, name: string, signal?: AbortSignal): Promise<Vault> {
  const settings = await readVaultSettings(access.host, name);
  if (settings === undefined) throw noSuchVault(name);
  const makes = settings.store.kind === 'usb' && settings.mode !== 'read-only';
  const store = await openStoreOf(access, { name, store: settings.store }, { signal, makes });
  return {
    ...settings,
    place: vaultScheme + name,
    store,
    notes: notesOf(access.host, settings.keys, store.disk ?? settings.store.address),
  };
}
