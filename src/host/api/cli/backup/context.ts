import type { Platform } from '../../../backup/worker/platform.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { Terminal } from '../context.ts';

/** What all backup commands get. */
export interface BackupContext {
  platform: Platform;
  runner: Runner;
  terminal: Terminal;
  /** Called with the exit code. */
  finish: (exitCode: number) => void;
}

export const print = ({ terminal }: BackupContext, text: string): void =>
  void terminal.output.write(`${text}\n`);

/** Option of every command that needs a repository. */
export const repositoryOption = [
  '-r, --repository <place>',
  'where the restore points are: a folder, ssh://USER@MACHINE/FOLDER, or disk://NAME for a disk of the cluster',
] as const;
export const jsonOption = ['--json', 'the result, for programs'] as const;
export const anyKeyOption = [
  '--any-key',
  'trust restore points of other clusters and hosts as well',
] as const;
