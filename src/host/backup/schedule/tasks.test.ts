import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { BackupTask } from '../../../contract/backups/backupStatus.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { systemClock } from '../../ports/clock.ts';
import { Tasks, type TaskWork } from './tasks.ts';

const vm = (name: string) => ({ uuid: name, name });
const backup = (name: string) => ({ kind: 'back-up' as const, vm: vm(name), repository: 'Main' });
const begin = (left: BackupTask[] = []): Tasks =>
  new Tasks({ clock: systemClock, onChange: () => undefined, admit: () => 'next' }, left);
const states = (tasks: Tasks): string[] => tasks.all().map((task) => `${task.vm.name} ${task.state}`);

/** Work that ends when the test calls `end`. */
function held(): { work: TaskWork; end: (result: string) => void } {
  let end = (_result: string): void => undefined;
  const done = new Promise<string>((resolve) => {
    end = resolve;
  });
  const work: TaskWork = (signal) =>
    Promise.race([
      done,
      new Promise<never>((_resolve, reject) =>
        signal.addEventListener('abort', () => reject(new Error('it was called off'))),
      ),
    ]);
  return { work, end: (result) => end(result) };
}

describe('backup tasks', () => {
  it('run one at a time, but a restore does not wait for backups', async () => {
    const tasks = begin();
    const [first, second, restore] = [held(), held(), held()];
    const ended = [tasks.add(backup('db'), first.work), tasks.add(backup('web'), second.work)];
    void tasks.add({ ...backup('wiki'), kind: 'restore' }, restore.work);
    expect(states(tasks)).toEqual(['wiki running', 'web waiting', 'db running']);
    expect(tasks.has(backup('web'))).toBe(true);
    first.end('good');
    await ended[0];
    expect(states(tasks)).toEqual(['wiki running', 'web running', 'db done']);
    second.end('good');
    await ended[1];
    expect(tasks.has(backup('web'))).toBe(false);
  });

  /** Waits for its turn in a busy repository, then does the rest. */
  const inQueue =
    (turn: TaskWork, rest: TaskWork): TaskWork =>
    async (signal, onProgress, stepAside) => {
      await stepAside(async () => void (await turn(signal, onProgress, stepAside)));
      return await rest(signal, onProgress, stepAside);
    };
  const elsewhere = (name: string) => ({ ...backup(name), repository: 'Offsite' });

  it('for other repositories run while one waits for a busy one, which then continues first', async () => {
    const tasks = begin();
    const stateOf = (): object =>
      Object.fromEntries(tasks.all().map(({ vm: { name }, state }) => [name, state]));
    const [turn, rest, other] = [held(), held(), held()];
    const ended = tasks.add(backup('db'), inQueue(turn.work, rest.work));
    void tasks.add(backup('web'), held().work);
    const otherEnded = tasks.add(elsewhere('wiki'), other.work);
    void tasks.add(elsewhere('mail'), held().work);
    expect(stateOf()).toEqual({ db: 'running', web: 'waiting', wiki: 'running', mail: 'waiting' });
    turn.end('');
    await setImmediate();
    other.end('good');
    await otherEnded;
    expect(stateOf()).toEqual({ db: 'running', web: 'waiting', wiki: 'done', mail: 'waiting' });
    rest.end('good');
    await ended;
    expect(stateOf()).toEqual({ db: 'done', web: 'running', wiki: 'done', mail: 'waiting' });
  });

  it('can be cancelled while they wait for a busy repository, or for one that overtook them', async () => {
    const tasks = begin();
    const turn = held();
    const ended = [
      tasks.add(backup('db'), inQueue(turn.work, held().work), 'db'),
      tasks.add(elsewhere('wiki'), inQueue(held().work, held().work), 'wiki'),
    ];
    void tasks.add({ ...backup('mail'), repository: 'Third' }, held().work);
    turn.end('');
    await setImmediate();
    tasks.cancel('db');
    tasks.cancel('wiki');
    await Promise.all(ended);
    expect(states(tasks)).toEqual(['mail running', 'wiki cancelled', 'db cancelled']);
  });

  it('include restores, which do not wait for the weekly verification', () => {
    const tasks = begin();
    void tasks.add({ ...backup('db'), kind: 'verify' }, held().work);
    void tasks.add({ ...backup('web'), kind: 'restore' }, held().work);
    expect(states(tasks)).toEqual(['web running', 'db running']);
  });

  it('can be cancelled while waiting and while running', async () => {
    const tasks = begin();
    const ended = [
      tasks.add(backup('db'), held().work, 'db-task'),
      tasks.add(backup('web'), held().work, 'web-task'),
    ];
    tasks.cancel('web-task');
    tasks.cancel('db-task');
    await Promise.all(ended);
    expect(states(tasks)).toEqual(['db cancelled', 'web cancelled']);
  });

  it('keep the error of a restore that was cancelled too late', async () => {
    const tasks = begin();
    const error = {
      kind: 'tool-failed' as const,
      message: 'web has its restored disks, but does not start.',
    };
    const work: TaskWork = (signal) =>
      new Promise((_resolve, reject) =>
        signal.addEventListener('abort', () => reject(new MinimeError(error))),
      );
    void tasks.add({ ...backup('web'), kind: 'restore' }, work);
    await tasks.stop();
    expect(tasks.all()).toMatchObject([{ state: 'cancelled', error }]);
  });

  it('report why they failed, and do not hold up others', async () => {
    const tasks = begin();
    const error = { kind: 'storage' as const, message: 'The repository is full.' };
    await tasks.add(backup('db'), () => Promise.reject(new MinimeError(error)));
    await tasks.add(backup('web'), () => Promise.resolve('good'));
    expect(tasks.all()).toMatchObject([
      { state: 'done', result: 'good' },
      { state: 'failed', error },
    ]);
  });

  it('of a previous agent do not count as running', () => {
    const left: BackupTask = { ...backup('db'), id: 'x', state: 'running', askedAt: 1, startedAt: 2 };
    const [task] = begin([{ ...left, share: 0.5, waitsFor: '4 others come first.' }]).all();
    expect(task).toMatchObject({
      state: 'failed',
      error: { message: expect.stringContaining('interrupted') as string },
    });
    expect(task).not.toHaveProperty('waitsFor');
  });
});
