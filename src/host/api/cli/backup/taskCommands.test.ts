import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { beforeEach, expect, it } from 'vitest';
import type { BackupTask } from '../../../../contract/backups/backupStatus.ts';
import { Tasks, type TaskWork } from '../../../backup/schedule/tasks.ts';
import { backupStatusFile } from '../../../cluster/run-files/backupStatus.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { exitCodes } from '../exitCodes.ts';
import { runVmcl } from '../run.ts';
import { addBackupTasks } from './taskCommands.ts';

let fake: FakeHost;
let tasks: Tasks;
beforeEach(async () => {
  const folder = await mkdtemp(`${tmpdir()}/minime-tasks-`);
  fake = new FakeHost(folder);
  await mkdir(fake.host.paths.run, { recursive: true });
  const display = backupStatusFile(fake.host);
  const onChange = (): void =>
    void display.show({ repositories: [], vms: [], problems: [], tasks: tasks.all() });
  tasks = new Tasks({ clock: fake.host.clock, onChange }, []);
  fake.host.agent.cancelBackupTask = async (id) => tasks.cancel(id);
  return () => rm(folder, { recursive: true });
});

async function run(...argv: string[]): Promise<{ codes: number[]; said: string }> {
  const output = new PassThrough();
  const terminal = { input: Readable.from([]), output, error: output };
  const codes: number[] = [];
  const finish = (exitCode: number): void => void codes.push(exitCode);
  await runVmcl(fake.host, ['backup', ...argv], terminal, finish, {
    addMore: (program) => addBackupTasks(program.command('backup'), { host: fake.host, finish, terminal }),
  });
  output.end();
  return { codes, said: await text(output) };
}

const untilCancelled: TaskWork = (signal) =>
  new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('cancelled'))));

it('an admin sees the tasks of a host, and cancels a restore', async () => {
  expect((await run('tasks')).said).toBe('There are none.\n');
  const of = { vm: { uuid: 'u', name: 'web' }, repository: 'Main' };
  void tasks.add({ kind: 'restore', ...of }, untilCancelled, 'abcdefgh-1');
  void tasks.add({ kind: 'verify', ...of }, untilCancelled, 'abcdefgh-2');
  const listed = async (): Promise<BackupTask[]> => JSON.parse((await run('tasks', '--json')).said);
  await expect.poll(listed).toHaveLength(2);
  expect((await run('cancel', 'x')).codes).toEqual([exitCodes.notFound]);
  expect((await run('cancel', 'abc')).codes).toEqual([exitCodes.usage]);
  const { codes, said } = await run('cancel', 'abcdefgh-1', '--json');
  expect({ codes, task: JSON.parse(said) }).toMatchObject({
    codes: [exitCodes.done],
    task: { kind: 'restore', state: 'cancelled' },
  });
  expect((await listed()).map(({ state }) => state)).toEqual(['running', 'cancelled']);
  expect((await run('cancel', 'abcdefgh-1')).codes).toEqual([exitCodes.refused]);
});
