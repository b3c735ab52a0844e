import type { Command } from 'commander';
import { finishRestore } from '../../../backup/restore/kvm/finishRestore.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import { type BackupContext, jsonOption, print, repositoryOption } from './context.ts';

interface FinishFlags {
  repository: string;
  json?: boolean;
}

export function addFinishCommand(backup: Command, context: BackupContext): void {
  const { platform, finish } = context;
  backup
    .command('finish <vm>')
    .description(
      'copy the disks of a running VM that was restored with --at-once, and verify its restore point; in a cluster that happens automatically',
    )
    .requiredOption(...repositoryOption)
    .option(...jsonOption)
    .action(async (vm: string, { repository, json }: FinishFlags) => {
      const result = await untilStopped((signal) =>
        finishRestore(platform, { repository, vm }, { signal, onProgress: () => undefined }),
      );
      const text = result.problems.join('\n') || `${vm} has all its data on its own disks.`;
      print(context, json === true ? JSON.stringify(result) : text);
      finish(result.problems.length === 0 ? exitCodes.done : exitCodes.storage);
    });
}
