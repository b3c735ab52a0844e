import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { type BackupSettings, noBackups } from '../../../contract/backups/backup.ts';
import type { ErrorKind } from '../../../contract/errors.ts';
import { GiB, MiB } from '../../../util/units.ts';
import { systemClock } from '../../ports/clock.ts';
import { admission, type Capacity } from './admission.ts';
import type { Known } from './due.ts';
import { Tasks } from './tasks.ts';

type Given = Partial<Capacity & BackupSettings> & { failed?: Record<string, ErrorKind>; long?: string };

/** `backups`: each as `VM`, or `VM>REPOSITORY`. They run until they are cancelled. */
function night(backups: string, given: Given = {}): { tasks: Tasks; begun: string[] } {
  const capacity = { cores: 64, freeMemory: 8 * GiB, hosts: 1, onVmware: new Map(), ...given };
  const known = (_repository: string, uuid: string): Known => {
    const kind = given.failed?.[uuid];
    const read = given.long?.includes(uuid) ? 200 * GiB : GiB;
    return { read, points: 1, failures: kind === undefined ? 0 : 1, error: kind && { kind, message: '' } };
  };
  const situation = { settings: { ...noBackups, ...given }, capacity, known };
  const tasks = new Tasks(
    {
      clock: systemClock,
      onChange: () => undefined,
      admit: (task, running) => admission(task, running, situation),
    },
    [],
  );
  const begun: string[] = [];
  for (const id of backups.split(' ')) {
    const [name = '', repository = 'Main'] = id.split('>');
    const work = (signal: AbortSignal): Promise<string> => {
      begun.push(id);
      return new Promise((resolve) => signal.addEventListener('abort', () => resolve('')));
    };
    void tasks.add({ kind: 'back-up', vm: { uuid: name, name }, repository }, work, id);
  }
  return { tasks, begun };
}

const wide = [{ name: 'Main', folder: '/srv/backup', atOnce: 20 }];
const onVmware = new Map(
  Object.entries({ a: ['esx1', 'san'], b: ['esx1', 'local1'], c: ['esx2', 'san'], d: ['esx2', 'local2'] }),
);

it.each<[string, Given, string, string]>([
  ['two on few cores', { cores: 1 }, 'a b c', 'a b'],
  ['three on six cores', { cores: 6 }, 'a b c d', 'a b c'],
  ['four on many cores', { repositories: wide }, 'a b c d e', 'a b c d'],
  ['as many as the admin says', { cores: 2, perHost: 5, repositories: wide }, 'a b c d e f', 'a b c d e'],
  ['one if it is short of memory', { freeMemory: 100 * MiB }, 'a b', 'a'],
  ['one of those that read much', { long: 'a b d' }, 'a b c d e', 'a c e'],
  ['several of those if the admin says so', { long: 'a b', perHost: 2 }, 'a b c', 'a b'],
  ['one of each VM', {}, 'a a>Far b', 'a b'],
  ['its share of the places of a repository', { hosts: 3 }, 'a b c d>Far', 'a b d>Far'],
  ['one for each VMware host and datastore', { onVmware }, 'a b c d e', 'a d e'],
  ['one that only gave way beside others', { failed: { a: 'busy' } }, 'a b', 'a b'],
])('of its backups, a host runs %s', (_what, given, backups, expected) => {
  expect(night(backups, given).begun.join(' ')).toBe(expected);
});

it('repeats a failed backup alone, in its turn', async () => {
  const { tasks, begun } = night('a b c d', { failed: { b: 'storage' } });
  const seen = [begun.join(' ')];
  for (const id of ['a', 'b']) {
    tasks.cancel(id);
    await setImmediate();
    seen.push(begun.join(' '));
  }
  expect(seen).toEqual(['a', 'a b', 'a b c d']);
});

it('ends all that run when the agent stops, and begins no other', async () => {
  const { tasks, begun } = night('a a>Far b c', { cores: 2 });
  await tasks.stop();
  expect([begun, tasks.openBackups]).toEqual([['a', 'b'], 0]);
});
