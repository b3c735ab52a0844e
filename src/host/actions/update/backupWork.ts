import type { BackupTask } from '../../../contract/backups/backupStatus.ts';
import type { ErrorInfo } from '../../../contract/errors.ts';
import { unloggedCommands } from '../../../contract/host-api/commandEffects.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import type { RunningCommand } from '../../ports/machine.ts';
import type { Turn } from './turn.ts';

/** The installation restarts libvirt, and a reboot would cut a backup or a restore off. */
export const backupUnderWay = async ({ host, self }: Turn): Promise<ErrorInfo | undefined> =>
  runningTask((await readBackupStatus(host))?.tasks ?? [], self) ??
  runningCommand((await host.machine.runningCommands?.()) ?? [], self);

export function runningTask(tasks: readonly BackupTask[], on: string): ErrorInfo | undefined {
  const task = tasks.find(({ state }) => state === 'running');
  return (
    task && {
      kind: 'busy',
      message: `A ${task.kind === 'restore' ? 'restore' : 'backup task'} of ${task.vm.name} is under way on ${on}.`,
      cause: 'The update would cut it off.',
      remedy: `Let it end, or cancel it: "vmcl backup cancel ${task.id}" on ${on}.`,
    }
  );
}

/** Commands that only read, and the workers of the agent, do not count. A command that is new counts. */
function movesData({ words }: RunningCommand): boolean {
  const isExempt = [2, 3].some((length) => unloggedCommands.has(words.slice(0, length).join(' ')));
  return words[0] === 'import' || (words[0] === 'backup' && !isExempt);
}

/** A command that an admin or cron has begun does its work in its own process, and is no task of the agent. */
export function runningCommand(commands: readonly RunningCommand[], on: string): ErrorInfo | undefined {
  const command = commands.find(movesData);
  if (command === undefined) return undefined;
  // The further words are left out, since they may be long, or name a secret's file.
  const name = command.words.slice(0, command.words[0] === 'backup' ? 2 : 1).join(' ');
  return {
    kind: 'busy',
    message: `The command "vmcl ${name.slice(0, 50)}" is under way on ${on}.`,
    cause: 'The update would cut it off.',
    remedy: `Let it end, or stop it: "kill ${command.pid}" on ${on}.`,
  };
}
