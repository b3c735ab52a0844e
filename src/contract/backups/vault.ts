import { z } from 'zod';
import { folderSchema } from '../folder.ts';
import { addressProblem } from './bucketAddress.ts';
import { isMachinePlace, parseMachinePlace } from './machinePlace.ts';

export { fingerprintLength, fingerprintsIn, sheetKeyIn } from './typedFromPaper.ts';

/** A vault holds encrypted, locked copies of restore points. Its place is written `vault://NAME`. */

export const vaultScheme = 'vault://';

export const isVaultPlace = (place: string): boolean => place.startsWith(vaultScheme);
export const vaultNameOf = (place: string): string => place.replace(/^vault:\/\/|\/+$/g, '');

export const vaultNameSchema = z
  .string()
  .regex(/^[a-z0-9-]{1,32}$/, 'Name a vault with lower-case letters, digits and hyphens, 32 at most.');

export const bucketSchema = z.object({
  /** `https://SERVER/BUCKET[/FOLDER]` */
  address: z
    .string()
    .trim()
    .max(500)
    .overwrite((text) => text.replace(/\/+$/, ''))
    .refine(
      (text) => /^https?:\/\/[\w.:[\]-]+(\/\w[\w.-]*)+$/i.test(text) && z.url().safeParse(text).success,
      { error: ({ input }) => addressProblem(String(input)) },
    ),
  region: z
    .string()
    .trim()
    .regex(/^[\w-]{1,64}$/, 'Enter a region such as eu-central-1.'),
  accessKey: z
    .string()
    .trim()
    .regex(/^[!-~]{1,256}$/, 'Enter the ID of the access key.'),
  secretKey: z.string().trim().min(1, 'Enter the secret of the access key.').max(1024),
  /** In PEM: that of the server or of its CA, if the hosts do not trust it anyway. */
  certificate: z.string().max(16_384).optional(),
  /** `http://[USER:PASSWORD@]SERVER:PORT` */
  proxy: z
    .string()
    .trim()
    .max(1000)
    .refine(
      (text) => /^http:\/\/[^/\s]+\/?$/i.test(text) && z.url().safeParse(text).success,
      'Enter the proxy like http://proxy.example.com:3128. In a password, write # as %23, / as %2F and ? as %3F.',
    )
    .optional(),
});
export type Bucket = z.infer<typeof bucketSchema>;

/** Capped, since a lock cannot be undone. */
export const vaultRetentionSchema = z.object({
  /** Each point is locked for at least so many days. */
  days: z
    .number()
    .int()
    .min(1, 'Keep points for at least a day.')
    .max(366, 'Keep daily points for 366 days at most.'),
  /** The first point of each month is locked for at least so many months. */
  months: z.number().int().min(0).max(84, 'Keep monthly points for 84 months at most.'),
});
export type VaultRetention = z.infer<typeof vaultRetentionSchema>;

const usbScheme = 'usb://';
/** `usb://UUID,UUID`: the file systems of disks that take turns. */
export const usbAddress = (uuids: readonly string[]): string => usbScheme + uuids.join(',');
export const usbDisksOf = (address: string): string[] =>
  address.startsWith(usbScheme)
    ? address
        .slice(usbScheme.length)
        .split(',')
        .map((uuid) => (uuid.length === 36 ? uuid.toLowerCase() : uuid))
    : [];

export const vaultStoreSchema = z.discriminatedUnion('kind', [
  bucketSchema.extend({ kind: z.literal('s3') }),
  z.object({
    kind: z.literal('machine'),
    address: z
      .string()
      .refine(
        (text) => parseMachinePlace(text) !== undefined,
        'Enter it like ssh://vault@far.example/srv/vault.',
      ),
  }),
  z.object({
    kind: z.literal('usb'),
    address: z
      .string()
      .regex(
        /^usb:\/\/[\da-f-]{8,36}(,[\da-f-]{8,36}){0,30}$/i,
        'Enter it like usb://UUID,UUID, with the UUIDs that "lsblk --fs" shows.',
      ),
  }),
  z.object({ kind: z.literal('folder'), address: folderSchema }),
]);
export type VaultStore = z.infer<typeof vaultStoreSchema>;

export function storeKindOf(address: string): VaultStore['kind'] {
  if (isMachinePlace(address)) return 'machine';
  if (address.startsWith(usbScheme)) return 'usb';
  return address.startsWith('/') ? 'folder' : 's3';
}

/** What hosts get instead of the sheet's key. It opens and signs all periods up to this one, and no later one. */
export const vaultKeysSchema = z.object({
  /** The public half of the sheet's key. */
  sheetRecipient: z.string().regex(/^age1[a-z0-9]{58}$/),
  /** When these keys were made, in Unix milliseconds. */
  period: z
    .number()
    .int()
    .positive()
    .lt(2 ** 44),
  nodes: z.array(z.string().regex(/^[0-9a-f]{64}$/)).max(45),
});
export type VaultKeys = z.infer<typeof vaultKeysSchema>;

/** The settings of a vault that are no secret. */
export const vaultViewSchema = z.object({
  /** `https://SERVER/BUCKET`, `ssh://USER@MACHINE/FOLDER`, `usb://UUID,…` or a folder. */
  address: z.string(),
  /** Of a bucket. */
  region: z.string().optional(),
  /** `locked`: the store has proved its lock. `read-only`: nothing is written, not even a probe. */
  mode: z.enum(['locked', 'unlocked', 'read-only']),
  /** How long points stay. The retention of jobs does not apply. */
  retention: vaultRetentionSchema,
  /** Mbit/s that all hosts together send at most. 0: no limit. */
  uploadMbit: z.number().int().min(0).max(100_000),
});
export type VaultView = z.infer<typeof vaultViewSchema>;

export const sealViewSchema = z.object({
  /** It stays at least until then. */
  until: z.number(),
  /** True if nobody can delete it earlier. */
  isLocked: z.boolean(),
  /** Noted outside the site, it proves after an intrusion that this point and the earlier ones are genuine. */
  fingerprint: z.string(),
  /** The bytes that a restore of all its disks downloads, at most. Absent up to 0.4.1. */
  download: z.number().nonnegative().optional(),
});
export type SealView = z.infer<typeof sealViewSchema>;

/** In UTC. */
export const dayOf = (time: number): string => new Date(time).toISOString().slice(0, 10);
export const lockText = ({ isLocked, until }: Pick<SealView, 'isLocked' | 'until'>, now: number): string => {
  if (until < now) return isLocked ? `its lock ended on ${dayOf(until)}` : 'not locked';
  return `${isLocked ? 'locked' : 'not locked, kept'} until ${dayOf(until)}`;
};

/** An intruder may have had the keys up to this period from that time on. */
export const exposureSchema = z.object({
  period: z.number().int().nonnegative(),
  since: z.number().nonnegative(),
});
export type Exposure = z.infer<typeof exposureSchema>;

/** 2026-12-17, or with a time. By the local time zone, unless it names one. */
export function typedMoment(typed: string): number | undefined {
  const moment = z.iso.date().safeParse(typed.trim()).success
    ? `${typed.trim()}T00:00`
    : typed.trim().replace(' ', 'T');
  const time = Date.parse(moment);
  return z.iso
    .datetime({ local: true, offset: true })
    .safeParse(moment.replace(/(?<=T\d\d:\d\d)(?!:)/, ':00')).success && time >= 0
    ? time
    : undefined;
}
