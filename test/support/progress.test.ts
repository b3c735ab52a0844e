import { afterEach, beforeEach, expect, test, vi } from 'vitest';

let progress: typeof import('./progress.ts');
let copies = 0;
beforeEach(async () => {
  vi.useFakeTimers();
  // Its clock starts when it is loaded.
  progress = await import(`${import.meta.dirname}/progress.ts?copy=${++copies}`);
});
afterEach(() => {
  vi.useRealTimers();
});

const pause = () => new Promise((resolve) => setTimeout(resolve, 1000));
const never = () => new Promise<never>(() => undefined);

/** The second in which the work ended, and its error. */
async function endOf(work: Promise<void>) {
  const started = Date.now();
  const end = (error?: Error) => ({ seconds: (Date.now() - started) / 1000, error: error?.message });
  const ended = work.then(() => end(), end);
  await vi.advanceTimersByTimeAsync(1000_000);
  return await ended;
}

test('a wait fails after 90 s in which nothing changes, and says what it waited for', async () => {
  const { seconds, error } = await endOf(progress.waitUntil('n1 is up', () => false, { pause }));
  expect(seconds).toBe(90);
  expect(error).toContain('No progress for 90 s while waiting until n1 is up.');
});

test('a wait fails if its question hangs', async () => {
  expect((await endOf(progress.waitUntil('n1 is up', never))).seconds).toBe(90);
});

test('a wait lasts as long as new states appear', async () => {
  let asked = 0;
  const state = () => String(Math.floor(asked / 50));
  const ended = await endOf(progress.waitUntil('done', () => ++asked > 500, { pause, state }));
  expect(ended).toEqual({ seconds: 500, error: undefined });
});

test('states that only alternate are no progress', async () => {
  let asked = 0;
  const state = () => String(asked++ % 2);
  expect((await endOf(progress.waitUntil('done', () => false, { pause, state }))).seconds).toBe(91);
});

test('a timer of the product is added to the limit', async () => {
  expect((await endOf(progress.waitUntil('synced', () => false, { pause, timerS: 120 }))).seconds).toBe(210);
});

test('a test that hangs outside of a wait fails with the last thing that happened', async () => {
  progress.noteProgress('began virsh start web');
  const { error } = await endOf(progress.failOnStall(never(), () => 'the test "starts"'));
  expect(error).toContain('in the test "starts". The last thing that happened: began virsh start web.');
});

test('times, loads and counters in sentences are no new state; names and shares are', () => {
  const { stateOf } = progress;
  const report = (at: number, host: string, share: number) =>
    stateOf({ at, load: { cpu: String(at) }, text: `${host} is silent for ${at} s`, share });
  expect(report(1, 'n1', 0.5)).toBe(report(2, 'n1', 0.5));
  expect(report(1, 'n1', 0.5)).not.toBe(report(1, 'n2', 0.5));
  expect(report(1, 'n1', 0.5)).not.toBe(report(1, 'n1', 0.6));
});
