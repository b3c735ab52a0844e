import { expect, it } from 'vitest';
import type { GuestSigns } from '../../ports/guests.ts';
import { afterProbe, afterSigns, firstSeen, guestLookMs, isToAsk, type Probe } from './judgeGuest.ts';

const usual: GuestSigns = {
  uuid: 'u',
  run: '1',
  hasArrived: false,
  agent: 'connected',
  activity: 'runs',
  sent: 0,
};
const dead: Probe = { answers: false, storage: 'answers', requests: 7 };

/** Follows a guest for an hour after its agent has answered. A silent agent delays each look by five seconds. */
function follow(at: (seconds: number) => Partial<GuestSigns> & Probe, hasAnswered = true) {
  let guest = afterProbe(firstSeen(usual, 0), { answers: hasAnswered }, 0);
  let questions = 0;
  for (let now = guestLookMs; now < 3600_000; now += guestLookMs) {
    const seen = { ...usual, ...dead, ...at(now / 1000) };
    guest = afterSigns(guest, seen, now);
    if (isToAsk(guest, now)) {
      questions++;
      now += 5000;
      guest = afterProbe(guest, seen, now);
    }
    if (guest.dead !== undefined) return { deadAfterS: now / 1000, questions };
  }
  return { deadAfterS: undefined, questions };
}

it('finds a panic within three minutes, even if it follows a look at once', () => {
  expect(follow((s) => ({ sent: Math.min(s, 1) })).deadAfterS).toBe(165);
  expect(follow(() => ({ activity: 'panicked' }), false).deadAfterS).toBe(25);
});

it('does not ask a guest that sends, nor one whose agent has never connected', () => {
  expect(follow((s) => ({ sent: s })).questions).toBe(0);
  expect(follow(() => ({ agent: 'disconnected' }), false).questions).toBe(0);
});

it.each<[string, Parameters<typeof follow>[0]]>([
  ['is idle, or frozen', () => ({ answers: true })],
  ['only uses its disks', (s) => ({ requests: Math.floor(s / 80) })],
  ['is paused', () => ({ activity: 'paused' })],
  ['is migrated', () => ({ activity: 'moving' })],
  ['is backed up', () => ({ activity: 'backed-up' })],
  ['waits for its storage', () => ({ storage: 'stalls' })],
  ['cannot be asked', () => ({ answers: undefined })],
  ['has no counters', () => ({ requests: undefined })],
])('does not take a guest for dead that %s', (_, at) => {
  expect(follow(at).deadAfterS).toBeUndefined();
});

it('does not watch a guest whose agent has never answered', () => {
  expect(follow(() => ({}), false).deadAfterS).toBeUndefined();
});

it('finds a guest that arrives dead from another host, unless its agent has never connected', () => {
  expect(follow(() => ({ hasArrived: true }), false).deadAfterS).toBeLessThan(180);
  expect(follow(() => ({ hasArrived: true, agent: 'disconnected' }), false).deadAfterS).toBeUndefined();
});

it('gives a guest its full time after a pause or a stall, and a quarter of an hour while it reboots', () => {
  expect(follow((s) => (s < 600 ? { activity: 'paused' } : {})).deadAfterS).toBeGreaterThan(700);
  expect(follow((s) => (s > 70 && s < 600 ? { activity: 'paused' } : {})).deadAfterS).toBeGreaterThan(700);
  expect(follow((s) => (s < 600 ? { storage: 'stalls' } : {})).deadAfterS).toBeGreaterThan(690);
  expect(follow(() => ({ agent: 'disconnected' })).deadAfterS).toBeGreaterThan(900);
});

it('finds a hang between the passes of a replica', () => {
  expect(follow((s) => (s % 50 < 25 ? { activity: 'backed-up' } : {})).deadAfterS).toBeLessThan(180);
});
