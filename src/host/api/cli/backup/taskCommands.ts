import type { Command } from 'commander';
import type { BackupTask } from '../../../../contract/backups/backupStatus.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { readBackupStatus } from '../../../cluster/run-files/backupStatus.ts';
import { answer, type HostContext, type JsonFlag, jsonOption } from './context.ts';

/** A task ends its tools first, which may wait for storage. */
const endMs = 30_000;
const lookMs = 200;
/** Enough to tell the tasks of a host apart. */
const shownId = 8;

/** `vmcl backup tasks` and `vmcl backup cancel`: the tasks that the console shows under Backups. */
export function addBackupTasks(backup: Command, context: HostContext): void {
  const { host } = context;
  const tasksHere = async (): Promise<readonly BackupTask[]> => (await readBackupStatus(host))?.tasks ?? [];

  backup
    .command('tasks')
    .description(
      'backups, copies, restores and verifications of this host: those in progress, and the last ones',
    )
    .option(...jsonOption)
    .action(async (flags: JsonFlag) => {
      const tasks = await tasksHere();
      answer(context, flags, tasks, tasks.length === 0 ? 'There are none.' : tasks.map(describe));
    });

  backup
    .command('cancel <task>')
    .description('cancel a task of this host, given by its ID or the beginning of it: see "tasks"')
    .option(...jsonOption)
    .action(async (wanted: string, flags: JsonFlag) => {
      const { id } = theOne(await tasksHere(), wanted);
      await host.agent.cancelBackupTask(id);
      let task: BackupTask | undefined;
      for (
        const end = host.clock.elapsed() + endMs;
        host.clock.elapsed() < end;
        await host.clock.sleep(lookMs)
      ) {
        task = (await tasksHere()).find((each) => each.id === id);
        if (task?.endedAt !== undefined) break;
      }
      if (task?.endedAt === undefined) throw stillEnding(id);
      answer(context, flags, task, describe(task));
    });
}

/** The task with this ID. Throws `conflict` if it has ended. */
function theOne(tasks: readonly BackupTask[], wanted: string): BackupTask {
  const [task, ...others] = tasks.filter(({ id }) => id.startsWith(wanted));
  if (task === undefined || others.length > 0 || wanted === '') {
    throw new MinimeError({
      kind: task === undefined ? 'not-found' : 'invalid-input',
      message: `${task === undefined ? 'No task' : 'More than one task'} of this host has an ID that begins with ${wanted}.`,
      remedy: 'See "vmcl backup tasks". Each host has its own.',
    });
  }
  if (task.endedAt === undefined) return task;
  throw new MinimeError({ kind: 'conflict', message: `This task has ended already. ${describe(task)}` });
}

const titles: Readonly<Record<BackupTask['kind'], string>> = {
  'back-up': 'backup',
  copy: 'copy',
  restore: 'restore',
  'finish-restore': 'copying the disks of a restored VM',
  verify: 'verification',
  'test-boot': 'test boot',
};

function describe(task: BackupTask): string {
  const { id, kind, isImport, vm, repository, state, share, waitsFor, result, error, warnings = [] } = task;
  const progress = share === undefined ? '' : ` (${Math.floor(100 * share)} %)`;
  const text = [
    `${id.slice(0, shownId)}  ${vm.name}: ${isImport === true ? 'import' : titles[kind]}, ${repository}: ${state}${progress}`,
    ...[waitsFor, result, error?.message].filter((part) => part !== undefined),
  ].join('. ');
  return [text, ...warnings].join(' ');
}

const stillEnding = (id: string): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `The task ${id.slice(0, shownId)} is being cancelled, but has not ended yet.`,
    remedy: 'Storage may not answer. Look at "vmcl backup tasks".',
  });
