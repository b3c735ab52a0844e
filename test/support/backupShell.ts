import { PassThrough, Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Command } from 'commander';
import { toErrorInfo } from '../../src/contract/errors.ts';
import { addBackupCommands } from '../../src/host/api/cli/backup/commands.ts';
import { runner } from '../../src/host/backup/testing/sampleRepository.ts';
import type { Host } from '../../src/host/host.ts';

/** Runs `vmcl backup WORDS` in this process. `text`: its output, or its error. `said`: its standard error. */
export async function backupShell(
  host: Host,
  words: string,
  input: object = {},
): Promise<{ code: number; text: string; said: string }> {
  const [output, error] = [new PassThrough({ encoding: 'utf8' }), new PassThrough({ encoding: 'utf8' })];
  const ended = { code: 0, text: '', said: '' };
  output.on('data', (chunk: string) => (ended.text += chunk));
  error.on('data', (chunk: string) => (ended.said += chunk));
  const terminal = { input: Readable.from([JSON.stringify(input)]), output, error };
  const program = new Command().exitOverride();
  addBackupCommands(program, { host, runner, terminal, finish: (code) => (ended.code = code) });
  await program.parseAsync(words.split(' '), { from: 'user' }).catch((failure: unknown) => {
    const { message, cause, remedy } = toErrorInfo(failure);
    Object.assign(ended, { code: -1, text: [message, cause, remedy].filter(Boolean).join(' ') });
  });
  await nextTurn();
  return ended;
}
