import type { Command } from 'commander';
import { keepDocuments } from '../../cluster/policy/keptDocuments.ts';
import type { Host } from '../../host.ts';
import { catchUpBeforeRemoval, catchUpWith } from '../../store/catchUp.ts';
import { forgetMirror } from '../../store/mirrors/mirrorFiles.ts';
import { renewLocalCopy } from '../../vmware/keeperState.ts';
import { exitCodes } from './exitCodes.ts';

/** What the console runs on hosts when others leave the cluster, or when they join it. */
export function addRemovalSteps(
  program: Command,
  host: Host,
  finish: (exitCode: number) => void,
  print: (line: string) => void,
): void {
  program
    .command('keep-settings', { hidden: true })
    .description('save the settings of the cluster for when this host is alone; run by the console')
    .action(async () => {
      await keepDocuments(host);
      finish(exitCodes.done);
    });

  program
    .command('keep-copies', { hidden: true })
    .description(
      'fetch the record of copies before other hosts leave, and name those that do not answer; run by the console',
    )
    .option('--without <host>', 'only this host leaves: also fetch the copied quorum disks of the others')
    .action(async ({ without }: { without?: string }) => {
      await catchUpBeforeRemoval(host, without, print);
      finish(exitCodes.done);
    });

  program
    .command('catch-up <hosts...>', { hidden: true })
    .description(
      'fetch the record of copies and the copied quorum disks from these hosts; run by the console',
    )
    .action(async (others: string[]) => {
      await catchUpWith(host, others);
      finish(exitCodes.done);
    });

  program
    .command('keep-vmware-state', { hidden: true })
    .description('fetch the last state of the VMware hosts before other hosts leave; run by the console')
    .action(async () => {
      await renewLocalCopy(host);
      finish(exitCodes.done);
    });

  program
    .command('forget-disk <host>', { hidden: true })
    .description('delete the copied quorum disk of a host that was removed; run by the console')
    .option('--keep-files', 'leave its files in a plain folder')
    .action(async (home: string, { keepFiles = false }: { keepFiles?: boolean }) => {
      await forgetMirror(host, home, keepFiles);
      finish(exitCodes.done);
    });
}
