import type { Command } from 'commander';
import { type OpenPoint, serveFiles } from '../../../backup/restore/files/serveFiles.ts';
import { exitCodes } from '../exitCodes.ts';
import type { BackupContext } from './context.ts';

/** `vmcl backup browse`: the console starts it to show the files in a restore point. */
export function addBrowseCommand(
  backup: Command,
  { terminal, finish }: Pick<BackupContext, 'terminal' | 'finish'>,
  open: OpenPoint,
): void {
  const command = backup
    .command('browse', { hidden: true })
    .description('show the files inside a restore point; run by the console');
  command.action(async () => {
    await serveFiles(open, terminal.input, terminal.output);
    finish(exitCodes.done);
  });
}
