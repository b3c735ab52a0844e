import { type Command, InvalidArgumentError } from 'commander';
import { size } from '../../../../util/words.ts';
import type { Progress } from '../../../backup/progress.ts';
import type { Platform } from '../../../backup/worker/platform.ts';
import type { Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { Terminal } from '../context.ts';
import { exitCodes } from '../exitCodes.ts';

/** What the commands about the cluster's settings and tasks get. */
export interface HostContext {
  host: Host;
  terminal: Terminal;
  /** Called with the exit code. */
  finish: (exitCode: number) => void;
}

/** What those get that read or write repositories. */
export interface BackupContext extends Omit<HostContext, 'host'> {
  platform: Platform;
  runner: Runner;
}

export interface JsonFlag {
  json?: boolean;
}

/** Ends a command: prints `value` with `--json`, otherwise the lines. */
export function answer(
  { terminal, finish }: Pick<BackupContext, 'terminal' | 'finish'>,
  { json }: JsonFlag,
  value: unknown,
  lines: string | readonly string[],
  exitCode: number = exitCodes.done,
): void {
  for (const line of json === true ? [JSON.stringify(value)] : [lines].flat())
    terminal.output.write(`${line}\n`);
  finish(exitCode);
}

/** A command about one repository. */
export const repositoryCommand = (backup: Command, usage: string, description: string): Command =>
  backup
    .command(usage)
    .description(description)
    .requiredOption(
      '-r, --repository <place>',
      'where the restore points are: a folder, ssh://USER@MACHINE/FOLDER, disk://NAME for a shared disk, or vault://NAME',
    );

export const jsonOption = ['--json', 'print the result as JSON'] as const;
export const anyKeyOption = ['--any-key', 'trust restore points of other sites as well'] as const;

/** Parses a whole number given as an option. */
export function toNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('A whole number is expected.');
  return Number(text);
}

const everyMs = 5000;

/** Turns progress into a line every few seconds: share done, rate, and remaining time at this rate. */
export function progressLines({ terminal }: BackupContext, { json }: JsonFlag): (progress: Progress) => void {
  const start = performance.now();
  let last = { at: start, read: 0 };
  return ({ disk, share, read }) => {
    const now = performance.now();
    if (json === true || now - last.at < everyMs || share === 0) return;
    const rate = size((read - last.read) / ((now - last.at) / 1000));
    last = { at: now, read };
    const secondsLeft = Math.ceil(((now - start) / 1000) * (1 / share - 1));
    terminal.error.write(`${disk}: ${Math.floor(100 * share)} %, ${rate}/s, about ${secondsLeft} s left\n`);
  };
}

/** Like `progressLines`, for merges of restore points. */
export function mergeLines({ terminal }: BackupContext, { json }: JsonFlag): (share: number) => void {
  let last = performance.now();
  return (share) => {
    if (json === true || performance.now() - last < everyMs) return;
    last = performance.now();
    terminal.error.write(`Merging restore points: ${Math.floor(100 * share)} %\n`);
  };
}
