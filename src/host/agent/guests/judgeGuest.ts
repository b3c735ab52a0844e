/* This file decides whether a guest is dead. All its functions are pure, and all times are `clock.elapsed`. */

import type { GuestDeath, GuestWatch } from '../../../contract/vm/guestWatch.ts';
import { minuteMs } from '../../../util/units.ts';
import type { GuestSigns, StorageAnswer } from '../../ports/guests.ts';

export const guestLookMs = 20_000;
/** A guest that has sent nothing for so long is asked. */
const askAfterMs = 40_000;
/** Its disks must then stand still for so long. With the looks before, a panic is found within three minutes. */
const patienceMs = 90_000;
/** A guest that has closed the channel of its agent was alive to do so: it reboots, or installs updates. */
const longPatienceMs = 15 * minuteMs;
/** Time alone proves nothing, since this host may have been too busy to ask. */
const leastMisses = 3;

/** What is known of one run of a guest. */
export interface Watched {
  signs: GuestSigns;
  hasAnswered: boolean;
  /** Its last sign of life, or the last moment at which it could give none. */
  quietSince: number;
  /** The questions that it has not answered since. */
  misses: number;
  /** The count of its disk requests, and since when that is the same. It is read only if the agent is silent. */
  disks?: { requests: number; since: number } | undefined;
  storage?: StorageAnswer | undefined;
  dead?: GuestDeath['why'] | undefined;
  /** True if it was taken for dead and came back without its agent. It is idle, and must not alarm all day. */
  isSleepy?: boolean;
}

/** What a guest that was asked has shown. An absent part could not be found out. */
export interface Probe {
  answers?: boolean | undefined;
  storage?: StorageAnswer | undefined;
  requests?: number | undefined;
}

export const firstSeen = (signs: GuestSigns, now: number): Watched => ({
  signs,
  hasAnswered: false,
  quietSince: now - askAfterMs,
  misses: 0,
});

const excused = (guest: Watched, now: number): Watched => ({
  ...guest,
  quietSince: now,
  misses: 0,
  disks: undefined,
});

const alive = (guest: Watched, now: number): Watched => ({
  ...excused(guest, now),
  storage: undefined,
  dead: undefined,
  isSleepy: guest.isSleepy === true || guest.dead === 'hung',
});

/** `before` must be of the same run. */
export function afterSigns(before: Watched, signs: GuestSigns, now: number): Watched {
  // Its agent has opened the channel on another host. Otherwise a migration would hide a hang, or the one that it causes.
  const hasAnswered = before.hasAnswered || (signs.hasArrived && signs.agent === 'connected');
  const guest = { ...before, signs, hasAnswered };
  if (signs.activity === 'panicked') return { ...guest, dead: 'panic' };
  if (before.dead === 'panic') return alive(guest, now);
  if (signs.activity === 'paused' || signs.activity === 'moving') return excused(guest, now);
  // Until its agent has answered, `quietSince` only spaces the questions.
  if (!guest.hasAnswered || signs.sent === before.signs.sent) return guest;
  const living = alive(guest, now);
  // One that has come back is asked although it sends: only an answer gives it the short patience again.
  return living.isSleepy ? { ...living, quietSince: guest.quietSince } : living;
}

/** `isEarly`: others are asked now, and questions that come together share one connection to the hypervisor. */
export function isToAsk({ signs, hasAnswered, quietSince }: Watched, now: number, isEarly = false): boolean {
  if (signs.activity === 'panicked') return true;
  if (signs.activity === 'paused' || signs.activity === 'moving') return false;
  if (!hasAnswered && signs.agent !== 'connected') return false;
  return now - quietSince >= (isEarly ? guestLookMs : askAfterMs);
}

/**
 * | the agent | the storage | disk requests | the guest |
 * |---|---|---|---|
 * | answers | | | lives |
 * | has never answered | | | is not watched |
 * | is silent | stalls | | is excused: a restart would make it worse |
 * | is silent | | have grown | lives, as during an update of Windows |
 * | is silent | | stand still for long | is dead, but not during a backup, which may hold up its writes |
 */
export function afterProbe(before: Watched, { answers, storage, requests }: Probe, now: number): Watched {
  if (before.signs.activity === 'panicked') return { ...before, storage };
  if (answers === true) return { ...alive(before, now), hasAnswered: true, isSleepy: false };
  if (!before.hasAnswered) return excused(before, now);
  const guest = { ...before, storage };
  if (storage === 'stalls') return excused(guest, now);
  if (answers === undefined || requests === undefined) return guest;
  const { disks = { requests, since: now } } = guest;
  if (disks.requests !== requests) return { ...alive(guest, now), disks: { requests, since: now } };
  const misses = guest.misses + 1;
  const patience = guest.signs.agent !== 'connected' || guest.isSleepy ? longPatienceMs : patienceMs;
  const isDead = misses >= leastMisses && now - disks.since >= patience && guest.signs.activity === 'runs';
  return { ...guest, disks, misses, dead: isDead ? 'hung' : guest.dead };
}

/** True if this very look has shown that the guest is still dead, and nothing else is at work on its VM. */
export const isConfirmedDead = ({ dead, misses, signs }: Watched, { answers, requests }: Probe): boolean =>
  dead === 'panic' ||
  (dead === 'hung' &&
    signs.activity === 'runs' &&
    misses >= leastMisses &&
    answers === false &&
    requests !== undefined);

export function watchState({ signs, hasAnswered, storage }: Watched): GuestWatch['state'] {
  if (signs.activity === 'panicked') return 'watched';
  if (signs.agent === 'none' && !hasAnswered) return 'no-agent';
  if (!hasAnswered) return 'no-answer';
  if (signs.activity !== 'runs') return signs.activity;
  return storage === 'stalls' ? 'storage' : 'watched';
}
