import { mkdtemp, readdir, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { type Clock, systemClock } from '../../ports/clock.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { openFolder } from '../targets/repository/folder/folderRepository.ts';
import { makeRepository } from '../targets/repository/folder/place.ts';
import type { Repository } from '../targets/repository/repository.ts';
import { images, signal } from '../testing/sampleRepository.ts';
import { openServed } from '../testing/servingProgram.ts';
import { workers } from '../worker/work.ts';
import { inTurn } from './inTurn.ts';

const vm = (number: number): string => `6f2d3c1a-0b7e-4a51-9d3e-00000000000${number}`;
const [one, other] = ['1'.repeat(32), '2'.repeat(32)] as const;

/** Work that ends when the test calls `end`. */
function held(): { work: () => Promise<void>; end: () => void } {
  let end = (): void => undefined;
  const done = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { work: () => done, end: () => end() };
}

describe.each([
  { where: 'here', open: (folder: string) => openFolder(images, folder) },
  { where: 'on another machine', open: openServed },
])('backups to a repository $where', ({ open }) => {
  let folder: string;
  let repository: Repository;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-turns-'));
    await makeRepository(images, folder, true);
    repository = await open(folder);
    return () => rm(folder, { recursive: true });
  });
  /** Skips the short waits. */
  const hasty: Pick<Clock, 'sleep'> = { sleep: (ms, stop) => systemClock.sleep(ms < 1000 ? 0 : ms, stop) };
  const backUp = (number: number, work = async (): Promise<void> => undefined): Promise<void> =>
    inTurn(repository, vm(number), { clock: hasty, writer: one, signal, maxConcurrent: 2 }, work);
  /** The places in the queue, without the files of those that write. */
  const queue = async (): Promise<string[]> =>
    (await readdir(join(folder, '.queue'))).filter((name) => /^\d+_/.test(name));

  it('take a place that becomes free within seconds, and leave the queue if they are cancelled', async () => {
    await repository.takeTurn(vm(1));
    const options = { clock: hasty, writer: one, signal: AbortSignal.abort(), maxConcurrent: 1 };
    await expect(inTurn(repository, vm(2), options, async () => 'made')).rejects.toThrow('aborted');
    expect(await queue()).toEqual([`1_${vm(1)}`]);
    let waits = 0;
    const sleep: Clock['sleep'] = (ms, stop) =>
      ++waits === 5 ? repository.endTurn(vm(1)) : hasty.sleep(ms, stop);
    expect(
      await inTurn(repository, vm(2), { ...options, clock: { sleep }, signal }, async () => 'made'),
    ).toBe('made');
  });

  it('run a few at a time, and those that wait keep their order', async () => {
    const [first, second] = [held(), held()];
    const running = [backUp(5, first.work)];
    // A backup that is still taking its number has another name there.
    await expect.poll(queue).toEqual([`1_${vm(5)}`]);
    running.push(backUp(4, second.work));
    await expect.poll(async () => (await queue()).sort()).toEqual([`1_${vm(5)}`, `2_${vm(4)}`]);
    await expect(backUp(3)).rejects.toMatchObject({ kind: 'busy' });
    await expect(backUp(1)).rejects.toThrow('3 others come first');
    first.end();
    await running[0];
    await expect(backUp(1)).rejects.toThrow('2 others come first');
    await backUp(3);
    await backUp(1);
    second.end();
    await running[1];
    expect(await queue()).toEqual([]);
  });

  it('do not wait for one whose host has died', async () => {
    await backUp(1);
    // The third one is from before the clock of the repository was set back.
    const times = { 2: Date.now() - 600_000, 3: Date.now() + 600_000 };
    for (const [number, at] of Object.entries(times)) {
      const left = join(folder, '.queue', `${number}_${vm(Number(number))}`);
      await writeFile(left, '.');
      await utimes(left, new Date(at), new Date(at));
    }
    await writeFile(join(folder, '.queue', '1_nobody'), '');
    await backUp(1);
    expect(await queue()).toEqual(['1_nobody']);
  });

  it('of one VM are written one after the other, by whatever host', async () => {
    const clock = { sleep: (ms: number, stop?: AbortSignal) => systemClock.sleep(ms / 1000, stop) };
    const write = (writer: string, work: () => Promise<void>): Promise<void> =>
      inTurn(repository, vm(1), { clock, writer, signal }, work);
    const first = held();
    let begun = false;
    const writing = write(one, () => {
      begun = true;
      return first.work();
    });
    await expect.poll(() => begun).toBe(true);
    const never = () => expect.unreachable();
    await expect(write(other, never)).rejects.toThrow('Another backup or copy of this VM');
    first.end();
    await writing;
    expect(await readdir(join(folder, '.queue'))).toEqual([]);
  });

  it('of one VM continue once the host that wrote the last one gives no sign of life', async () => {
    let watched = 0;
    const sleep: Clock['sleep'] = async (ms, stop) => void (watched += stop === signal ? ms : 0);
    const write = (writer: string): Promise<number> =>
      inTurn(repository, vm(1), { clock: { sleep }, writer, signal }, async () => watched);
    const die = () => repository.takeTurn(vm(1), one);
    await die();
    // Only one process of a host writes under this name.
    expect(await write(one)).toBe(0);
    await die();
    expect(await write(other)).toBe(180_000);
    expect(await readdir(join(folder, '.queue'))).toEqual([]);
  });
});

it('a backup that gives up leaves its place to another one of the same VM', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-turns-'));
  try {
    const { host } = new FakeHost(folder);
    const at = { folder: join(folder, 'repository'), vm: vm(1) };
    await makeRepository(images, at.folder, true);
    const never = () => Promise.reject(new Error('a VM was touched'));
    const work = workers({
      host,
      images,
      source: { vms: never, definition: never, snapshot: never },
      boots: { run: never },
    });
    const options = { signal, onProgress: () => undefined };
    const leave = () => work['leave-queue'](at, options);
    const queue = () => readdir(join(at.folder, '.queue'));
    await work.queue(at, options);
    for (const what of [`backup-${at.vm}`, `backup-copy-${at.vm}`] as const) {
      await host.exclusively(what, leave);
      expect(await queue()).toHaveLength(1);
    }
    await leave();
    expect(await queue()).toEqual([]);
  } finally {
    await rm(folder, { recursive: true });
  }
});
