import { regionIn, typedBucketAddress } from '../../../../contract/backups/bucketAddress.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import {
  type Exposure,
  storeKindOf,
  type VaultKeys,
  type VaultStore,
  vaultStoreSchema,
} from '../../../../contract/backups/vault.ts';
import { type VaultPlan, type WantedVault } from '../../../../contract/backups/vaultWork.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { certificatesIn } from '../../../../network/certificates.ts';
import { hourMs } from '../../../../util/units.ts';
import { sealsFolder } from '../../../../vault/names.ts';
import { type ObjectStore } from '../../../../vault/objectStore.ts';
import { vaultModeTexts } from '../../../../vault/setup/vaultPlanText.ts';
import { vmsIn } from './catalog/catalog.ts';
import { isExposed, lockDate, pointsIn, provenIn, type Seals, shortFingerprint } from './catalog/chains.ts';
import { cachedCatalog } from './catalog/knownSeals.ts';
import { type Vault, type VaultSettings, viewOfVault } from './catalog/vault.ts';
import { periodOf } from './format/signed.ts';
import { probeLock } from './stores/probeLock.ts';

const usualRetention = { days: 30, months: 0 };

/** The store that an admin means. Secrets are kept only for the server that they were given for. */
export function wantedStore({ store: typed }: Pick<WantedVault, 'store'>, before?: VaultStore): VaultStore {
  const kind = storeKindOf(typed.address);
  const isKept = kind !== 's3' || typed.address === before?.address;
  const given = isKept ? typed : { ...typed, address: typedBucketAddress(typed.address) };
  const isSame = before !== undefined && shownPlace(before.address) === given.address.replace(/\/+$/, '');
  const changes = Object.entries(given).flatMap(([field, value]) =>
    value === undefined ? [] : [[field, value || undefined]],
  );
  const read = vaultStoreSchema.safeParse({
    region: regionIn(given.address) ?? 'us-east-1',
    accessKey: '',
    secretKey: '',
    ...(isSame && before),
    ...Object.fromEntries(changes),
    ...(isSame && { address: before.address }),
    kind,
  });
  if (!read.success) throw refused(read.error.issues.map(({ message }) => message).join(' '));
  if (read.data.kind !== 's3' || read.data.certificate === undefined) return read.data;
  return { ...read.data, certificate: onlyCertificates(read.data.certificate) };
}

/** Drops a private key that came with them. */
function onlyCertificates(pem: string): string {
  try {
    const found = certificatesIn(pem);
    if (found.length > 0) return found.join('');
  } catch {
    // One of them is damaged.
  }
  throw refused('The certificate cannot be read.', 'Give it in PEM, with the line BEGIN CERTIFICATE.');
}

/** The settings for a new vault, for one after the loss of its hosts, or after a change. Writes nothing but a probe. */
export async function planVault(
  { store, notesOf }: { store: ObjectStore; notesOf: (keys: VaultKeys) => string },
  wanted: WantedVault,
  before?: VaultSettings,
  otherFlaw?: () => Promise<string | undefined>,
): Promise<{ settings: VaultSettings; plan: VaultPlan }> {
  const now = await store.now();
  const keys = keysOf(wanted, before, now);
  const hasNewKeys = wanted.keys !== undefined;
  // Keys of the past would not open the latest points.
  if (hasNewKeys && keys.period < now - hourMs)
    for await (const { key } of store.list(sealsFolder)) if (periodOf(key) > keys.period) throw wrongClock();
  const { intruder, isReadOnly = !hasNewKeys && before?.mode === 'read-only' } = wanted;
  const all = await sealsOfAll({ store, keys, notes: notesOf(keys) });
  if (all.length > 0 && hasNewKeys && intruder === undefined)
    throw refused(
      'This vault has restore points. Since when may an intruder have been on a host?',
      'Answer with --intruder DATE or --intruder none. Points that may be later are marked.',
    );
  if (all.length === 0 && before === undefined && intruder !== undefined)
    throw refused(
      `${shownPlace(wanted.store.address)} has no restore point.`,
      'Compare the address with the sheet, and check that it is mounted. A new vault needs no answer about intruders.',
    );
  const flaw = isReadOnly
    ? undefined
    : await probeLock(store)
        .then(async (found) => found ?? (await otherFlaw?.()))
        .catch((error: unknown) => {
          const info = toErrorInfo(error);
          throw all.length === 0
            ? error
            : new MinimeError({
                ...info,
                remedy: `${info.remedy ?? ''} To restore meanwhile, open it only for reading.`.trim(),
              });
        });
  const mode = isReadOnly ? 'read-only' : flaw === undefined ? 'locked' : 'unlocked';
  // The seals of a period tell which locks need no extension.
  if (!hasNewKeys && mode !== before?.mode)
    throw needsSheet(
      `The vault would be ${vaultModeTexts[mode]}${flaw === undefined ? '' : `, since ${flaw}`}.`,
    );

  const told = [
    ...(before?.exposed ?? []),
    ...(typeof intruder === 'number' ? [{ period: keys.period - 1, since: intruder }] : []),
  ];
  const { days, months } = before?.retention ?? usualRetention;
  const retention = { days: wanted.retention?.days ?? days, months: wanted.retention?.months ?? months };
  const settings: VaultSettings = {
    store: wantedStore(wanted, before?.store),
    mode,
    retention,
    keys,
    recoveredAt: before === undefined || typeof intruder === 'number' ? keys.period : before.recoveredAt,
    uploadMbit: wanted.uploadMbit ?? before?.uploadMbit ?? 0,
    exposed: hasNewKeys ? withRecorded(told, all) : told,
    proofs: [...new Set([...(before?.proofs ?? []), ...(wanted.proofs ?? [])])],
  };
  const unproven = all.flatMap((seals) => {
    const proven = provenIn(seals, settings);
    return pointsIn(seals).filter((seal) => !proven.has(seal));
  });
  const given = new Set(wanted.proofs);
  const matched = all.flatMap((seals) =>
    [...seals.values()].filter((seal) => given.has(shortFingerprint(seal))),
  );
  const plan = {
    ...viewOfVault(settings),
    flaw,
    leaves:
      settings.store.kind === 'usb' ||
      shownPlace(before?.store.address ?? '') === shownPlace(settings.store.address)
        ? undefined
        : before?.store.address,
    hasNewKeys,
    points: all.flatMap(pointsIn).length,
    unproven: unproven.length,
    ...(given.size > 0 && { fingerprints: { given: given.size, matched: matched.length } }),
    until: lockDate(retention, now),
    monthlyUntil: lockDate(retention, now, true),
    keepsLonger: before !== undefined && (retention.days > days || retention.months > months),
  };
  return { settings, plan };
}

function keysOf({ keys, intruder }: WantedVault, before: VaultSettings | undefined, now: number): VaultKeys {
  if (keys === undefined) {
    if (before === undefined || typeof intruder === 'number') throw needsSheet('The hosts need new keys.');
    return before.keys;
  }
  // These may be the only keys left of the other one.
  if (before !== undefined && before.keys.sheetRecipient !== keys.sheetRecipient)
    throw refused(
      'The vault of this name has another recovery sheet.',
      'Take that sheet. For a new vault, choose another name.',
    );
  if (keys.period > now + hourMs || keys.period <= (before?.keys.period ?? 0)) throw wrongClock();
  if (typeof intruder === 'number' && intruder > keys.period)
    throw refused(
      'The date of the intrusion is in the future.',
      'Enter the earliest day on which someone may have been in.',
    );
  return keys;
}

/** Leaves out what the seals say of their disks, which would fill the memory. */
async function sealsOfAll(vault: Pick<Vault, 'store' | 'keys' | 'notes'>): Promise<Seals[]> {
  const all: Seals[] = [];
  let trouble: MinimeError | undefined;
  for (const uuid of await vmsIn(vault.store)) {
    const { seals, unusable } = await cachedCatalog(vault, uuid);
    for (const seal of seals.values())
      Object.assign(seal, {
        disks: [],
        uses: {},
        manifest: seal.manifest && { ...seal.manifest, disks: [] },
      });
    if (seals.size > 0) all.push(seals);
    trouble ??= [...unusable.values()][0];
  }
  if (all.length > 0 || trouble === undefined) return all;
  if (trouble.info.remedy !== undefined) throw trouble;
  throw refused(
    'There are restore points, and this recovery sheet opens none of them.',
    'Open that vault with its own sheet. For a new vault, choose an empty folder.',
  );
}

/** Adds the earlier intrusions that seals tell of, unless an intruder may have written these to cast doubt on good points. */
function withRecorded(told: readonly Exposure[], all: readonly Seals[]): Exposure[] {
  const exposed = [...told];
  for (const seal of all
    .flatMap((seals) => [...seals.values()])
    .sort((one, other) => other.period - one.period)) {
    const isNews = ({ period, since }: Exposure): boolean =>
      period < seal.period && !exposed.some((known) => known.period >= period && known.since <= since);
    if (!isExposed(seal, exposed)) exposed.push(...seal.exposed.filter(isNews));
  }
  return exposed;
}

const refused = (message: string, remedy?: string): MinimeError =>
  new MinimeError({ kind: 'invalid-input', message, remedy });
const needsSheet = (message: string): MinimeError =>
  refused(message, 'Enter the key of its recovery sheet too.');
const wrongClock = (): MinimeError =>
  refused(
    'The computer at which you entered the sheet has another time than the vault.',
    'Set its clock: keys are made for their time.',
  );
