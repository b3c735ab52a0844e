import { z } from 'zod';
import { typedBucketAddress } from '../../../../contract/backups/bucketAddress.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import {
  fingerprintsIn,
  storeKindOf,
  typedMoment,
  type VaultRetention,
  type VaultStore,
  type VaultView,
  vaultNameSchema,
  vaultStoreSchema,
} from '../../../../contract/backups/vault.ts';
import { type WantedVault } from '../../../../contract/backups/vaultWork.ts';
import { type ProviderId, providerAt, providerNamed } from '../../../../vault/setup/providers.ts';
import { texts } from '../texts/index.ts';

const words = texts.vaultDialog;

export type Purpose = keyof typeof words.titles;
export type AccessForm = Record<'accessKey' | 'secretKey' | 'proxy' | 'certificate', string>;

export interface VaultForm
  extends AccessForm,
    VaultRetention,
    Record<'name' | 'bucket' | 'address' | 'region' | 'sheetKey' | 'intruder' | 'proofs', string> {
  place: ProviderId | keyof typeof words.places;
  /** The host that has a chosen USB disk. */
  node?: string | undefined;
  uploadMbit: number;
  usesSheet: boolean;
  isReadOnly: boolean;
  clearsNetwork: boolean;
}
export type VaultProblems = Partial<Record<keyof VaultForm, string>>;

export interface VaultFieldsProps<Form = VaultForm> {
  form: Form;
  problems: VaultProblems;
  change: (part: Partial<Form>) => void;
}

export const noAccess: AccessForm = { accessKey: '', secretKey: '', proxy: '', certificate: '' };

export function vaultFormOf(purpose: Purpose, name: string, vault?: VaultView): VaultForm {
  const usual = purpose === 'new' ? 'aws' : 's3';
  return {
    ...noAccess,
    name,
    place: vault === undefined ? usual : storeKindOf(vault.address),
    bucket: '',
    address: shownPlace(vault?.address ?? ''),
    region: vault?.region ?? providerNamed(usual)?.server?.region ?? 'us-east-1',
    ...(vault?.retention ?? { days: 30, months: 0 }),
    uploadMbit: vault?.uploadMbit ?? 0,
    usesSheet: purpose === 'open',
    sheetKey: '',
    intruder: '',
    proofs: '',
    isReadOnly: vault?.mode === 'read-only',
    clearsNetwork: false,
  };
}

export const kindOfForm = ({ place }: VaultForm): VaultStore['kind'] =>
  place === 'machine' || place === 'usb' || place === 'folder' ? place : 's3';

export function addressOfForm(form: VaultForm): string {
  const { place, address, region, bucket } = form;
  const server = providerNamed(place)?.server?.name.replace('REGION', region.trim());
  if (server === undefined) return kindOfForm(form) === 's3' ? typedBucketAddress(address) : address.trim();
  // Providers show a bucket as an address or an ARN, and people copy that.
  const pasted = typedBucketAddress(bucket);
  if (providerAt(pasted) !== undefined || /^https?:/i.test(bucket.trim())) return pasted;
  return `https://${server}/${bucket.trim().replace(/^(s3:\/\/|arn:aws:s3:::)/, '')}`;
}

export const problemsByField = (error: z.ZodError | undefined): VaultProblems =>
  Object.fromEntries((error?.issues ?? []).map(({ path, message }) => [String(path.at(-1)), message]));

type Wanted = Omit<WantedVault, 'save' | 'keys'> & {
  node?: string | undefined;
  sheetKey?: string | undefined;
};

/** What the fields ask for, or what is wrong with which. `taken`: names that a new vault cannot have. */
export function readVaultForm(
  form: VaultForm,
  purpose: Purpose,
  taken: readonly string[],
): { value: Wanted } | { problems: VaultProblems } {
  const { days, months, uploadMbit, isReadOnly, node, usesSheet, region } = form;
  const [name, address, kind] = [form.name.trim(), addressOfForm(form), kindOfForm(form)];
  const typed = Object.fromEntries(
    (Object.keys(noAccess) as (keyof AccessForm)[]).flatMap((field) =>
      form[field].trim() === '' ? [] : [[field, form[field]]],
    ),
  );
  const kept = purpose === 'change' ? 'kept' : '';
  const problems = problemsByField(
    vaultStoreSchema.safeParse({ kind, address, region, accessKey: kept, secretKey: kept, ...typed }).error,
  );
  const nameProblem = taken.includes(name)
    ? words.nameTaken
    : vaultNameSchema.safeParse(name).error?.issues[0]?.message;
  const intruder = /^"?none"?$/i.test(form.intruder.trim()) ? ('none' as const) : typedMoment(form.intruder);
  const proofs = fingerprintsIn(form.proofs);
  // The region is a part of such an address.
  if (problems.region !== undefined && providerNamed(form.place)?.server !== undefined)
    delete problems.address;
  if (nameProblem !== undefined) problems.name = nameProblem;
  if (usesSheet && form.sheetKey.trim() === '') problems.sheetKey = words.missing;
  if (usesSheet && intruder === undefined) problems.intruder = words.noIntruderDay;
  if (form.proofs.trim() !== '' && proofs.length === 0) problems.proofs = words.noProofs;
  if (Object.keys(problems).length > 0) return { problems };
  const store = {
    address,
    ...(kind === 's3' && { region, ...(form.clearsNetwork && { proxy: '', certificate: '' }), ...typed }),
  };
  return {
    value: {
      name,
      store,
      retention: { days, months },
      uploadMbit,
      isReadOnly,
      node,
      proofs,
      ...(usesSheet && { sheetKey: form.sheetKey, intruder }),
    },
  };
}
