import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { CloningAhead } from './cloningAhead.ts';

it('clones one VM at a time, gives way to tasks, and goes on after storage that hangs', async () => {
  const begun: { vm: string; end: () => void }[] = [];
  let [elapsed, isIdle] = [0, false];
  const work = (_name: string, { vm }: { vm: string }, { signal }: { signal: AbortSignal }) =>
    new Promise<void>((end, fail) => {
      begun.push({ vm, end });
      signal.addEventListener('abort', fail);
    });
  const host = {
    backupWork: { do: work },
    clock: { elapsed: () => elapsed },
    log: { info: () => undefined },
  };
  const cloning = new CloningAhead(host as never);
  const settings = { repositories: [{ name: 'Main', folder: '/srv/backup' }], jobs: [] };
  const look = async () => {
    void cloning.advance(() => (isIdle ? settings : undefined));
    await nextTurn();
    return begun.map(({ vm }) => vm).join('');
  };
  cloning.add('Removed', 'x');
  for (const vm of 'abac') cloning.add('Main', vm);
  expect(await look()).toBe('');
  isIdle = true;
  expect([await look(), await look()]).toEqual(['a', 'a']);
  isIdle = false;
  begun[0]?.end();
  expect(await look()).toBe('a');
  isIdle = true;
  expect(await look()).toBe('ab');
  elapsed += 3 * 3_600_000;
  expect(await look()).toBe('abc');
});

it.each(['the clone ends', 'it is cancelled', 'minutes have passed'])(
  'lets the backup of that VM wait until %s',
  async (what) => {
    const stop = new AbortController();
    const happen: Record<string, () => void> = { 'it is cancelled': () => stop.abort() };
    const until = (name: string, signal?: AbortSignal) =>
      new Promise<void>((resolve, reject) => {
        happen[name] = resolve;
        signal?.addEventListener('abort', reject);
      });
    const clock = {
      elapsed: () => 0,
      sleep: (_ms: number, signal: AbortSignal) => until('minutes have passed', signal),
    };
    const cloning = new CloningAhead({ backupWork: { do: () => until('the clone ends') }, clock } as never);
    cloning.add('Main', 'a');
    void cloning.advance(() => ({ repositories: [{ name: 'Main', folder: '/srv/backup' }], jobs: [] }));
    await cloning.untilDone('Main', 'b', stop.signal);
    const waiting = cloning.untilDone('Main', 'a', stop.signal).then(() => 'begins');
    expect(await Promise.race([waiting, nextTurn('waits')])).toBe('waits');
    happen[what]?.();
    expect(await waiting).toBe('begins');
  },
);
