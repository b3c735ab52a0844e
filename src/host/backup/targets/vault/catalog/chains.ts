// Decides from the seals of one VM what is trusted, what is needed, and until when.

import { datesOf, timeOf } from '../../../../../contract/backups/retention.ts';
import type { VaultRetention } from '../../../../../contract/backups/vault.ts';
import { type Exposure, fingerprintLength } from '../../../../../contract/backups/vault.ts';
import { dayMs } from '../../../../../util/units.ts';
import { shortId } from '../../../../../vault/names.ts';
import type { Listed } from '../../../../../vault/objectStore.ts';
import type { Manifest } from '../../repository/points/manifest.ts';
import { listId, sha256 } from '../../repository/points/manifest.ts';
import type { Seal } from '../format/seal.ts';

/** A seal with a valid signature, without what grows with the size of its disks. */
export interface Sealed extends Omit<Seal, 'files' | 'disks'> {
  fingerprint: string;
  period: number;
  object: Listed;
  /** `isWhole`: only in format 1, where it is false if the disk begins as that of `base`. */
  disks: { target: string; isWhole?: boolean }[];
  /** The bytes of the parts that it names, by the random part of the ID below which they lie. */
  uses: Record<string, number>;
}
export type SealedPoint = Sealed & { manifest: Manifest };
/** By fingerprint, oldest first. */
export type Seals = ReadonlyMap<string, Sealed>;

export const pointsIn = (seals: Seals): SealedPoint[] =>
  [...seals.values()].filter((seal): seal is SealedPoint => seal.manifest !== undefined);

/** Drops the lists of parts, which would fill the memory. */
export function sealedOf(seal: Seal, found: Pick<Sealed, 'fingerprint' | 'period' | 'object'>): Sealed {
  if (seal.format === 2) {
    const { files: _files, needs: _needs, disks, ...rest } = seal;
    return { ...rest, ...found, disks: disks.map(({ target }) => ({ target })) };
  }
  const { files: _files, disks, ...rest } = seal;
  const bytes = disks.reduce((sum, { data, hashes }) => sum + bytesIn(data) + bytesIn(hashes), 0);
  const uses = { [shortId(seal.id)]: bytes };
  return { ...rest, ...found, disks: disks.map(({ target, isWhole }) => ({ target, isWhole })), uses };
}

export const bytesIn = (objects: readonly { bytes: number }[]): number =>
  objects.reduce((sum, { bytes }) => sum + bytes, 0);

/** The bytes that these seals need together. Of the parts of one point, a later seal needs no more than an earlier one. */
export function storedFor(seals: Iterable<Sealed>): number {
  const most = new Map<string, number>();
  for (const { uses } of seals)
    for (const [id, bytes] of Object.entries(uses)) most.set(id, Math.max(bytes, most.get(id) ?? 0));
  return [...most.values()].reduce((sum, bytes) => sum + bytes, 0);
}

/**
 * A seal after all that it needs, as far as they are there. Hashes cannot form a loop. No seal needs a later period: with old
 * keys, an intruder could otherwise claim that new points are locked already.
 */
export function chainOf(seals: Seals, last: Sealed | undefined): Sealed[] {
  const chain: Sealed[] = [];
  for (
    let seal = last;
    seal !== undefined && seal.period <= (chain.at(-1) ?? seal).period;
    seal = seals.get(seal.base ?? '')
  )
    chain.push(seal);
  return chain.reverse();
}

/** The date of each seal: its own, or the latest of those that need it. */
export function datesIn(seals: Seals): Map<Sealed, number> {
  const dates = new Map<Sealed, number>();
  for (const seal of seals.values())
    for (const needed of chainOf(seals, seal))
      dates.set(needed, Math.max(dates.get(needed) ?? 0, seal.until));
  return dates;
}

export const shortFingerprint = ({ fingerprint }: Sealed): string => fingerprint.slice(0, fingerprintLength);

export const isExposed = (seal: Pick<Sealed, 'period' | 'object'>, exposed: readonly Exposure[]): boolean =>
  exposed.some(({ period, since }) => seal.period <= period && seal.object.at >= since);

/** Equal for two copies of one restore point. */
export const contentOf = ({ name, disks, files }: Manifest): string =>
  sha256(
    Buffer.from(
      JSON.stringify([
        name,
        disks.map(({ target, hashes }) => [target, listId(hashes)]),
        files.map((file) => file.sha256),
      ]),
    ),
  );

/** A full copy may be sealed after changes that are later than its point. */
export const latestOf = (points: readonly SealedPoint[]): SealedPoint | undefined =>
  [...points].sort((one, other) => timeOf(one.manifest.name) - timeOf(other.manifest.name)).at(-1);

/** Those that no intruder can have signed: the store dates them earlier, the admin has their fingerprint, or such a one names them. */
export function provenIn(
  seals: Seals,
  { exposed, proofs }: { exposed: readonly Exposure[]; proofs: readonly string[] },
): Set<Sealed> {
  const isDated = (seal: Sealed): boolean => !isExposed(seal, exposed);
  const named = new Map([...seals.values()].map((seal) => [shortFingerprint(seal), seal]));
  const proven = new Set(
    [...seals.values()].filter((seal) => isDated(seal) || proofs.includes(shortFingerprint(seal))),
  );
  // A clean host that was told too late a day has trusted the intruder's points itself.
  const knew = (seal: Sealed, other: Sealed): boolean =>
    isDated(seal) ||
    seal.period === other.period ||
    exposed.every(
      (now) =>
        !isExposed(other, [now]) ||
        seal.exposed.some((then) => then.period >= other.period && then.since <= now.since),
    );
  for (const seal of proven)
    for (const other of seal.earlier.flatMap((name) => named.get(name) ?? []))
      if (knew(seal, other)) proven.add(other);
  return proven;
}

/** An intruder's seal may claim a date that nothing was locked for. */
export const provenDates = (seals: Seals, proven: ReadonlySet<Sealed>): Map<Sealed, number> =>
  datesIn(new Map([...seals].filter(([, seal]) => proven.has(seal))));

/** After a recovery, old points may be the only good ones, whatever their date. */
const recoveryMs = 30 * dayMs;

/** The time by which dates count as passed. */
export function expiryTime(
  seals: Seals,
  { mode, recoveredAt = 0 }: { mode: string; recoveredAt?: number | undefined },
  now: number,
  isFull: boolean,
): number {
  const all = [...seals.values()];
  if (now < recoveredAt + recoveryMs && all.some(({ period }) => period < recoveredAt)) return 0;
  if (mode === 'locked' || isFull) return now;
  // Here no lock stops a clock that has jumped. And a disk that comes back after months may be needed for a restore.
  return Math.min(
    now,
    stepMs + all.reduce((last, { object: { at } }) => (at < now - 3 * dayMs ? Math.max(last, at) : last), 0),
  );
}

/** Latest first, so that a deletion that is cut off leaves only whole points. */
export function expiredIn(seals: Seals, proven: ReadonlySet<Sealed>, now: number): Sealed[] {
  const dates = datesIn(seals);
  const points = pointsIn(seals);
  const newest = [points, points.filter((seal) => proven.has(seal))].flatMap((some) => [
    some.at(-1),
    latestOf(some),
  ]);
  const current = [...seals.values()].filter((seal) => (dates.get(seal) ?? now) >= now);
  // Two hosts that continue one copy seal it under one name.
  const needed = new Set([...current, ...newest.flatMap((seal) => chainOf(seals, seal))].map(({ id }) => id));
  return [...seals.values()].reverse().filter(({ id }) => !needed.has(id));
}

/** Dates are rounded up to this, so that the objects of a chain are not extended every night. */
const stepMs = 10 * dayMs;

export function lockDate({ days, months }: VaultRetention, now: number, isMonthly = false): number {
  const date = new Date(now);
  const monthly = date.setUTCMonth(date.getUTCMonth() + (isMonthly ? months : 0));
  return Math.ceil(Math.max(now + days * dayMs, monthly) / stepMs) * stepMs;
}

export function isFirstOfMonth(name: string, earlier: readonly SealedPoint[], timeZone: string): boolean {
  const monthly = earlier.filter(({ isMonthly }) => isMonthly).map(({ manifest }) => manifest.name);
  const [month = '', ...others] = datesOf([name, ...monthly], timeZone).map((date) => date.slice(0, 7));
  return !others.includes(month);
}
