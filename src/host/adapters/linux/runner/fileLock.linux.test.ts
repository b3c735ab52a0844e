import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { ChildRunner } from './childRunner.ts';
import { withFileLock } from './fileLock.ts';
import { startThroughLauncher } from './launcher.ts';
import { startAsChild } from './startTool.ts';

const launcher = join(import.meta.dirname, '../../../../../resources/host/bin/launcher');
const throughLauncher = startThroughLauncher(launcher);
let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-lock-'));
});
afterEach(() => rm(folder, { recursive: true }));

describe.each([
  ['as its child', startAsChild],
  ['through the launcher', throughLauncher],
])('withFileLock, which starts flock %s,', (_, start) => {
  const runner = new ChildRunner(start);
  // The launcher says with its first answer that it can do this.
  beforeAll(() => runner.must(['true']));

  it('admits one holder at a time', async () => {
    const events: string[] = [];
    const enter = (name: string): Promise<void> =>
      withFileLock(runner, join(folder, 'a'), 60, async () => {
        events.push(`${name} in`);
        await new Promise((resolve) => setImmediate(resolve));
        events.push(`${name} out`);
      });
    await Promise.all([enter('one'), enter('two'), enter('three')]);
    expect(events.map((event) => event.split(' ')[1])).toEqual(['in', 'out', 'in', 'out', 'in', 'out']);
  });

  it('gives up if the file stays locked, and releases the lock if the work fails', async () => {
    const path = join(folder, 'b');
    await withFileLock(runner, path, 60, async () => {
      await expect(withFileLock(runner, path, 0, () => Promise.resolve())).rejects.toMatchObject({
        kind: 'busy',
      });
    });
    await expect(withFileLock(runner, path, 0, () => Promise.reject(new Error('work')))).rejects.toThrow(
      'work',
    );
    expect(await withFileLock(runner, path, 0, () => Promise.resolve('free'))).toBe('free');
  });
});

it('withFileLock starts no process through the launcher if the lock is free', async () => {
  const runner = new ChildRunner(throughLauncher);
  await runner.must(['true']);
  const path = join(folder, 'c');
  await withFileLock(runner, path, 0, async () => {
    const { ino } = await stat(path);
    const line = (await readFile('/proc/locks', 'utf8')).split('\n').find((one) => one.includes(`:${ino} `));
    // The process that has taken the lock, see proc_locks(5).
    const taker = line?.split(/\s+/)[4];
    expect(await readFile(`/proc/${taker}/comm`, 'utf8')).toBe('launcher\n');
  });
});
