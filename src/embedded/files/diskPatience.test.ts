import { expect, it } from 'vitest';
import { VirtualClock } from '../testing/virtualClock.ts';
import { newDisk, type Stall } from '../world/sharedStorage.ts';
import { DiskPatience } from './diskPatience.ts';

function stalled(): Stall {
  let end = (): void => undefined;
  const over = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { over, end };
}

it('gives up a disk that hangs, and does what was asked as soon as it answers', async () => {
  const clock = new VirtualClock();
  const patience = new DiskPatience(clock, 10_000);
  const stall = stalled();
  const disk = { ...newDisk('/storage', 'n1'), stall };
  const mustBeOpen = patience.open(disk);
  const log: string[] = [];
  const access = (name: string): void => {
    const work = async (): Promise<void> => void log.push(`${name} is done`);
    const note = (how: string) => (): void => void log.push(`${name} ${how} at ${clock.elapsed() / 1000} s`);
    patience.wait(disk, stall, work).then(note('succeeds'), note('fails'));
  };
  access('first');
  for (const [name, ms] of [
    ['second', 6000],
    ['third', 12_000],
  ] as const)
    clock.after(ms, () => access(name));
  await clock.runUntil(20_000);
  expect(log).toEqual(['first fails at 10 s', 'second fails at 10 s', 'third fails at 12 s']);
  expect(mustBeOpen).toThrow('The process that had this file open has ended.');
  expect(patience.open(disk)).not.toThrow();
  stall.end();
  await clock.runUntil(21_000);
  expect(log.slice(3)).toEqual(['first is done', 'second is done']);
});
