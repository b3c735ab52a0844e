import type { Command } from 'commander';
import type { BackupProgram } from './api/cli/backup/program.ts';
import type { Terminal } from './api/cli/context.ts';
import type { Host } from './host.ts';
import type { Runner } from './ports/runner.ts';

interface CommandContext {
  host: Host;
  runner: Runner;
  terminal: Terminal;
  finish: (exitCode: number) => void;
}

/** Which backup commands to load: those that make backups, those that `src/host` has itself, or all. */
type Wanted = 'run' | 'own' | 'all';

/** Loaded only if needed: this takes longer than all the rest, and Pacemaker waits for `vmcl disk`. */
export const loadBackups = async (context: CommandContext): Promise<BackupProgram> =>
  (await import('./api/cli/backup/program.ts')).backupProgram(context);

export async function addBackupCommands(
  program: Command,
  context: CommandContext,
  wanted: Wanted,
): Promise<void> {
  const { host, terminal, finish } = context;
  const backup = program.command('backup').description('backups of VMs, as plain disk images');
  if (wanted !== 'run') {
    const { addBackupSettings } = await import('./api/cli/backup/settingsCommand.ts');
    const { addBackupTasks } = await import('./api/cli/backup/taskCommands.ts');
    const { addBackupDiskCommands } = await import('./api/cli/backup/diskCommands.ts');
    addBackupSettings(backup, host, finish, terminal);
    addBackupTasks(backup, host, finish, terminal);
    addBackupDiskCommands(backup, context);
  }
  if (wanted !== 'own') await (await loadBackups(context)).addCommands(backup, wanted === 'run');
}

/** Adds the commands that a Linux host has and an embedded one has not. */
export async function addLinuxCommands(
  program: Command,
  context: CommandContext,
  wanted: Wanted,
): Promise<void> {
  await addBackupCommands(program, context, wanted);
  const { addScreenCommand } = await import('./api/cli/screenCommand.ts');
  addScreenCommand(program, { ...context, clock: context.host.clock });
}
