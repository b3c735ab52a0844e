import { z } from 'zod';
import { failoverSummarySchema } from '../../../contract/cluster/failover.ts';
import { notificationKinds } from '../../../contract/cluster/notifications.ts';
import { dayMs, hourMs, minuteMs } from '../../../util/units.ts';
import type { Failure } from './attempt.ts';

const letterSchema = z.object({
  id: z.string(),
  /** When it happened. */
  at: z.number(),
  message: z.object({
    kind: z.enum(notificationKinds),
    title: z.string(),
    lines: z.array(z.string()),
    failover: failoverSummarySchema.optional().catch(undefined),
  }),
  /** Recipients who have it already. */
  reached: z.array(z.string()).optional(),
  /** True if it is sent again only after the settings have changed, or another message has passed. */
  isRefused: z.boolean().optional(),
  /** True if another message has passed since it was refused. */
  isLastTry: z.boolean().optional(),
});
export type Letter = z.infer<typeof letterSchema>;

/** What one channel has not delivered, and why. The functions that change it are pure. */
export const backlogSchema = z.object({
  /** Oldest first. */
  letters: z.array(letterSchema),
  trouble: z
    .object({
      /** A fingerprint of the settings that have failed. */
      settings: z.string(),
      reason: z.string(),
      isFinal: z.boolean(),
      since: z.number(),
      /** The first attempt after this host was off, or its clock has jumped. */
      resumedAt: z.number().optional(),
      triedAt: z.number(),
      nextAt: z.number(),
      /** True if the server has asked us to wait until `nextAt`. */
      isAsked: z.boolean(),
    })
    .optional(),
});
export type Backlog = z.infer<typeof backlogSchema>;

export const mostLetters = 200;
/** Time for a mail server to restart on another host, and for greylisting to end. */
export const patienceMs = 15 * minuteMs;

/** The first messages of an outage say how it began and the last how it stands, so one between them makes room. */
export function withLetter({ letters, trouble }: Backlog, letter: Letter): Backlog {
  const kept =
    letters.length < mostLetters ? letters : letters.filter((_, index) => index !== mostLetters / 2);
  return {
    letters: [...kept, letter],
    trouble: trouble?.isAsked === false ? { ...trouble, nextAt: letter.at } : trouble,
  };
}

/** An attempt in the future was before the clock was set back. */
export const isDue = ({ trouble }: Backlog, now: number): boolean =>
  trouble === undefined || now >= trouble.nextAt || now < trouble.triedAt;

export const without = ({ letters, trouble }: Backlog, gone: readonly Letter[]): Backlog => ({
  letters: letters.filter(({ id }) => !gone.some((letter) => letter.id === id)),
  trouble,
});

/** After the admin has changed the channel. */
export const released = ({ letters }: Backlog): Backlog => ({
  letters: letters.map((letter) => ({ ...letter, isRefused: undefined, isLastTry: undefined })),
});

/** After a message or a test has passed. A server also refuses while its directory of users is down. */
export const proved = ({ letters }: Backlog): Backlog => ({
  letters: letters.map(({ isRefused, ...letter }) =>
    isRefused === true ? { ...letter, isLastTry: true } : letter,
  ),
});

/** True if the channel works, but not for this message. */
export const isHopeless = ({ isLastTry }: Letter, { isFinal, isOfChannel }: Failure): boolean =>
  isLastTry === true && isFinal && !isOfChannel;

/** Counts a day of attempts: a host that was off for long is up before the VM with the mail server. */
export const isExpired = ({ at, isRefused }: Letter, { trouble }: Backlog, now: number): boolean =>
  isRefused === true
    ? now - at >= dayMs
    : trouble !== undefined && trouble.triedAt - Math.max(at, trouble.resumedAt ?? trouble.since) >= dayMs;

interface Attempt {
  /** Of the letter. A ping has none. */
  id?: string;
  settings: string;
  now: number;
}

export function afterFailure(
  { letters, trouble }: Backlog,
  failure: Failure,
  { id, settings, now }: Attempt,
): Backlog {
  const { reason, isFinal, isOfChannel, reached, retryAfterMs, mayPass } = failure;
  const isRefused = isFinal && mayPass !== true;
  const since = Math.min(trouble?.since ?? now, now);
  const usualMs = now - since < patienceMs ? Math.min(now - since + 2000, minuteMs) : 5 * minuteMs;
  const pauseMs = retryAfterMs === undefined ? (isRefused ? 0 : usualMs) : Math.min(retryAfterMs, dayMs);
  return {
    letters: letters.map((letter) => ({
      ...letter,
      ...(isRefused && (isOfChannel || letter.id === id) ? { isRefused: true } : {}),
      ...(reached !== undefined && letter.id === id
        ? { reached: [...(letter.reached ?? []), ...reached] }
        : {}),
    })),
    trouble: {
      // A refusal is not mended by a server that is down.
      ...(trouble?.isFinal === true && !isFinal ? trouble : { reason, isFinal }),
      settings,
      since,
      resumedAt: trouble && resumedAt(trouble, now),
      triedAt: now,
      nextAt: now + pauseMs,
      isAsked: retryAfterMs !== undefined,
    },
  };
}

function resumedAt(trouble: NonNullable<Backlog['trouble']>, now: number): number | undefined {
  const idleMs = now - (trouble.isAsked ? trouble.nextAt : trouble.triedAt);
  return idleMs > hourMs || now < trouble.triedAt ? now : trouble.resumedAt;
}

/** True if later messages wait for this one. They pass one that a single recipient defers, or that a server chokes on. */
export const holdsUp = (letter: Letter, failure: Failure, now: number): boolean =>
  failure.isOfChannel ||
  !(failure.isFinal || (failure.reached ?? letter.reached) !== undefined || now - letter.at >= patienceMs);
