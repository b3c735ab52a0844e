import { mkdir, mkdtemp, readdir, rm, symlink, utimes } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import type { Files, OpenFile } from '../../../../ports/files.ts';
import { routeFiles, watchFolder } from '../../../../util/files.ts';
import { nofollowFiles } from '../../../../util/unfollowing.ts';
import { endTurn, takeTurn } from './turns.ts';

const atOnce = 2;
const vmOf = (host: number): string => `6f2d3c1a-0b7e-4a51-9d3e-00000000000${host}`;

/** The files of one host. After each step it waits until the scheduler lets it go on; it may die at one. */
function filesOfHost(scheduler: fc.Scheduler, diesAfter: number): Files {
  let steps = 0;
  const step =
    <A extends unknown[], R>(work: (...given: A) => Promise<R>) =>
    async (...given: A): Promise<R> => {
      if (steps++ >= diesAfter) throw new Error('this host has died');
      const [result] = await scheduler.schedule(Promise.allSettled([work(...given)]));
      if (result.status === 'rejected') throw result.reason;
      return result.value;
    };
  const open = step(async (...given: Parameters<Files['open']>): Promise<OpenFile> => {
    const file = await nofollowFiles.open(...given);
    return Object.assign(file, { writeFile: step(file.writeFile.bind(file)) });
  });
  return {
    ...nofollowFiles,
    open,
    readdir: step((path: string) => nofollowFiles.readdir(path)),
    stat: step((path: string) => nofollowFiles.stat(path)),
    rm: step((...given: Parameters<Files['rm']>) => nofollowFiles.rm(...given)),
  };
}

describe('places in the queue of a repository', () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-queue-'));
    return () => rm(folder, { recursive: true });
  });

  it('admit no more backups than allowed, however the steps of the hosts interleave, and even if one dies', async () => {
    let runs = 0;
    let admitted = 0;
    const mortal = fc.oneof(fc.constant(Number.POSITIVE_INFINITY), fc.nat(20));
    await fc.assert(
      fc.property(
        fc.scheduler(),
        fc.array(mortal, { minLength: 4, maxLength: 4 }),
        async (scheduler, lives) => {
          const repository = join(folder, `repository-${runs++}`);
          await mkdir(repository);
          let [writing, most] = [0, 0];
          const host = async (diesAfter: number, number: number): Promise<void> => {
            // Each host has its own path, and so its own files.
            const path = `${repository}-at-${number}`;
            await symlink(repository, path);
            const route = routeFiles(path, { ...filesOfHost(scheduler, diesAfter), watchFolder });
            try {
              for (let tries = 0; tries < 3; tries++) {
                if ((await takeTurn(path, vmOf(number))).ahead >= atOnce) continue;
                most = Math.max(most, ++writing);
                admitted++;
                await takeTurn(path, vmOf(number));
                writing--;
                await endTurn(path, vmOf(number));
                return;
              }
            } finally {
              route.stop();
            }
          };
          await scheduler.waitFor(Promise.allSettled(lives.map(host)));
          expect(most).toBeLessThanOrEqual(atOnce);

          // Minutes later, those that have died are forgotten.
          const queue = join(repository, '.queue');
          const long = new Date(Date.now() - 600_000);
          for (const file of await readdir(queue)) await utimes(join(queue, file), long, long);
          expect(await takeTurn(repository, vmOf(9))).toEqual({ ahead: 0 });
          await endTurn(repository, vmOf(9));
          expect(await readdir(queue)).toEqual([]);
        },
      ),
      { numRuns: 25 },
    );
    expect(admitted).toBeGreaterThan(25);
  });
});
