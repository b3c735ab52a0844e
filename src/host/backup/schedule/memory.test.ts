import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { BackupMemory } from './memory.ts';

const surveyOf = (at?: number) => {
  const last = at === undefined ? undefined : pointAt(at);
  const vms = last === undefined ? [] : [{ uuid: 'web', name: 'web', points: 1, last }];
  return { id: 'r', size: 1, free: 1, clones: true, perDay: 0, vms, users: [] };
};
const pointAt = (at: number) => ({
  ...{ name: `${new Date(at).toISOString().slice(0, 19).replaceAll(':', '-')}Z`, at, stored: 1 },
  consistency: 'crash' as const,
});

const numbered = (number, points, oldestAt, at = 9000) => ({
  ...surveyOf(),
  vms: [{ uuid: 'web', points, oldestAt, last: { ...pointAt(at), number } }],
});

describe('what a host knows of backups', () => {
  let host: Host;
  let elapsed: number;
  beforeEach(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-memory-'));
    host = new FakeHost(folder).host;
    elapsed = 0;
    host.clock.elapsed = () => elapsed;
    return () => rm(folder, { recursive: true });
  });

  it('is stored, even if several repositories answer at the same time', async () => {
    const warnings: object[] = [];
    host.log.warn = (fields) => void warnings.push(fields);
    const memory = await BackupMemory.read(host);
    const names = Array.from({ length: 20 }, (_, index) => `repository ${index}`);
    await Promise.all(names.map((name) => memory.learn(name, surveyOf(), ['web'], 0)));
    expect(warnings).toEqual([]);
    const read = await BackupMemory.read(host);
    expect(names.filter((name) => read.known(name, 'web').verifiedAt === undefined)).toEqual([]);
  });

  it.each([
    ['the folder of the VM is gone', surveyOf(), ['web']],
    ['that folder is empty', { ...surveyOf(), vms: [{ uuid: 'web', points: 0 }] }, ['web']],
    ['a shell has made a first point since', numbered(1, 1, 9000), ['web']],
    ['a shell has made more than there were', numbered(5, 5, 3000), ['web']],
    ['a shell has made two, and pruned one', numbered(2, 1, 9000), ['web']],
    ['only the newest was deleted before the next', numbered(3, 3, 1000), []],
    ['the retention keeps only two newer ones', numbered(5, 2, 3000), []],
    ['only the first point is left', numbered(1, 1, 1000, 1000), []],
    ['a newer point has replaced it', numbered(4, 1, 9000), []],
    ['an older point is left', surveyOf(1000), []],
    ['the name is now that of another repository', { ...surveyOf(), id: 'other' }, []],
  ])('tells after a reboot whether all points are lost: %s', async (_case, survey, emptied) => {
    await (await BackupMemory.read(host)).learn('Main', numbered(3, 3, 1000, 2000), ['web'], 0);
    const memory = await BackupMemory.read(host);
    await memory.learn('Main', survey, ['web'], 1);
    const found = memory.emptied('Main', survey, [{ uuid: 'web', name: 'web' }]);
    expect(found.map(({ name }) => name)).toEqual(emptied);
  });

  it('does not get older if a backup ended while the repository was read', async () => {
    const memory = await BackupMemory.read(host);
    elapsed = 5;
    await memory.succeeded('Main', 'web', { last: pointAt(2000), points: 2 });
    await memory.learn('Main', surveyOf(1000), ['web'], 4);
    expect(memory.known('Main', 'web')).toMatchObject({ last: { at: 2000 }, points: 2 });
    // The point was deleted since.
    await memory.learn('Main', surveyOf(1000), ['web'], 6);
    expect(memory.known('Main', 'web')).toMatchObject({ last: { at: 1000 }, points: 1 });
  });
});
