import {
  type BackupWorkParams,
  type BackupWorkResult,
  type RepositorySurvey,
  type WorkProgress,
} from '../../../contract/backups/backupWork.ts';
import { shownPlace } from '../../../contract/backups/machinePlace.ts';
import { usbDisksOf } from '../../../contract/backups/vault.ts';
import { type VaultPlan, type WantedVault } from '../../../contract/backups/vaultWork.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { type Host } from '../../host.ts';
import { openForReading, type Storage } from '../targets/openRepository.ts';
import { signingKeys } from '../targets/repository/key.ts';
import { survey } from '../targets/repository/survey.ts';
import { isBadObject } from '../targets/vault/catalog/catalog.ts';
import { checkVault } from '../targets/vault/checkVault.ts';
import { estimateCopies } from '../targets/vault/estimate.ts';
import {
  flawAtSetUp,
  type LoginVerdict,
  loginProblem,
  loginsFromSite,
} from '../targets/vault/otherLogins.ts';
import { planVault, wantedStore } from '../targets/vault/planVault.ts';
import { vaultRepository } from '../targets/vault/read/vaultRepository.ts';
import { sampleParts } from '../targets/vault/sampleParts.ts';
import { Sealing } from '../targets/vault/send/sealing.ts';
import {
  notesOf,
  openStoreOf,
  openVault,
  readVaultSettings,
  saveVault,
  vaultNames,
} from '../targets/vault/settings.ts';
import { trialCopy } from '../targets/vault/trialCopy.ts';

// Loaded only for work on a vault, since backups need no ciphers.

export async function setVaultSettings(
  storage: Storage,
  wanted: WantedVault,
  signal?: AbortSignal,
): Promise<VaultPlan> {
  const { host } = storage;
  const { name } = wanted;
  const before = await readVaultSettings(host, name);
  const place = wantedStore(wanted, before?.store);
  for (const other of (await vaultNames(host)).filter((each) => each !== name)) {
    const { address = '' } = (await readVaultSettings(host, other))?.store ?? {};
    if (
      shownPlace(address) === shownPlace(place.address) ||
      usbDisksOf(address).some((disk) => usbDisksOf(place.address).includes(disk))
    )
      throw new MinimeError({
        kind: 'conflict',
        message: `The vault ${other} is there already.`,
        remedy: `Let your jobs copy to ${other}, and remove ${name} if it is listed. Or choose another place.`,
      });
  }
  const store = await openStoreOf(
    storage,
    { name, store: place },
    {
      signal,
      isSetUp: true,
      makes:
        wanted.isReadOnly !== true &&
        ((place.address !== before?.store.address && wanted.intruder === undefined) || place.kind === 'usb'),
    },
  );
  const isSamePlace = shownPlace(before?.store.address ?? '') === shownPlace(place.address);
  let logins: LoginVerdict | undefined;
  const otherFlaw = async (): Promise<string | undefined> => {
    logins = await loginsFromSite(host, place);
    return flawAtSetUp(logins, {
      isNew: !isSamePlace && wanted.intruder === undefined,
      wasLocked: isSamePlace && before?.mode === 'locked',
    });
  };
  const { settings, plan } = await planVault(
    { store, notesOf: (keys) => notesOf(host, keys, store.disk ?? place.address) },
    wanted,
    before,
    otherFlaw,
  );
  plan.logins = logins?.refused ?? logins?.untried;
  if (plan.mode !== 'read-only')
    await trialCopy({ ...settings, place: shownPlace(place.address), store }, host, signal);
  if (wanted.from !== undefined && plan.mode !== 'read-only')
    plan.estimate = await estimateCopies(await openForReading(storage, wanted.from), host, store, plan);
  if (plan.estimate !== undefined) plan.estimate.free = await store.free?.();
  if (wanted.save) await saveVault(host, name, settings);
  return plan;
}

export async function surveyVault(
  storage: Storage,
  name: string,
  recent?: number,
): Promise<RepositorySurvey> {
  const vault = await openVault(storage, name);
  const keys = await signingKeys(storage.host);
  const found = await survey(vaultRepository(vault, keys), keys, recent);
  return { ...found, retention: undefined, disk: vault.store.disk };
}

export const sampleVault = async (
  storage: Storage,
  name: string,
  vm: string,
  { signal, onProgress }: { signal: AbortSignal; onProgress: (progress: WorkProgress) => void },
): Promise<BackupWorkResult<'verify'>> =>
  await sampleParts(await openVault(storage, name, signal), vm, (progress) => {
    signal.throwIfAborted();
    onProgress(progress);
  });

/** Trouble with one VM must not let the locks of the others end. */
export async function tendVault(
  storage: Storage,
  { name, renew, checks, probes }: BackupWorkParams<'tend-vault'>,
  signal: AbortSignal,
): Promise<BackupWorkResult<'tend-vault'>> {
  const vault = await openVault(storage, name, signal);
  const failures = new Set<string>();
  const attempt = async (work: () => Promise<unknown>): Promise<void> => {
    signal.throwIfAborted();
    try {
      if (vault.mode !== 'read-only') await work();
    } catch (error) {
      if (!isBadObject(error)) throw error;
      failures.add([error.info.message, error.info.cause, error.info.remedy].filter(Boolean).join(' '));
    }
  };
  for (const uuid of renew)
    await attempt(async () => (await Sealing.read(vault, uuid, vault.store.isBilled)).renew());
  const found = checks ? (await checkVault(vault, { probes, tidies: attempt })).problems : [];
  const logins = checks && probes ? await loginsAgain(storage.host, name) : undefined;
  return {
    problems: [...loginProblem(logins), ...found, ...failures],
    untried: logins?.untried,
    isBypassed: logins?.flaw === undefined ? undefined : true,
  };
}

/** Undefined unless the vault is on a machine over SSH, and counts as locked. */
export async function loginsAgain(host: Host, name: string): Promise<LoginVerdict | undefined> {
  const settings = await readVaultSettings(host, name);
  return settings?.mode === 'locked' ? await loginsFromSite(host, settings.store) : undefined;
}
