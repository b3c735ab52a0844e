import type { Command } from 'commander';
import { z } from 'zod';
import { type BackupSettings, backupSettingsSchema } from '../../../../contract/backups/backup.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits, shownLimit } from '../../../../contract/limits.ts';
import { readBackupSettings, setBackupSettings, tooNew } from '../../../backup/schedule/settings.ts';
import { allTold } from '../../../history/note.ts';
import { parseJson } from '../../../util/json.ts';
import { adminHere } from '../admin.ts';
import type { Terminal } from '../context.ts';
import { answer, type HostContext, type JsonFlag, jsonOption } from './context.ts';

const editSchema = z.object({
  /** That of the settings which were edited. */
  revision: z.number().int().nonnegative(),
  settings: backupSettingsSchema,
});

/** `vmcl backup settings`: the jobs and repositories that the console shows under Backups. */
export function addBackupSettings(backup: Command, context: HostContext): void {
  const { host, terminal } = context;
  backup
    .command('settings')
    .description('the backup jobs and repositories of the cluster')
    .option('--set', 'replace them with what is on standard input: the output of --json, edited')
    .option(...jsonOption)
    .action(async (flags: JsonFlag & { set?: boolean }) => {
      if (flags.set === true) {
        const { settings, revision } = readEdit(await readInput(terminal.input));
        await setBackupSettings(host, settings, { revision, by: await adminHere(host) });
        await allTold(host);
      }
      const { revision, settings, unreadable } = await readBackupSettings(host);
      if (unreadable) throw tooNew();
      answer(context, flags, { revision, settings }, describe(settings));
    });
}

async function readInput(input: Terminal['input']): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of input as AsyncIterable<Buffer | string>) {
    chunks.push(Buffer.from(chunk));
    size += Buffer.byteLength(chunk);
    if (size <= limits.backupSettingsInput.value) continue;
    throw new MinimeError({
      kind: 'invalid-input',
      message: `The input has more than ${shownLimit(limits.backupSettingsInput)}. Nothing was changed.`,
      remedy: 'Edit the output of "vmcl backup settings --json".',
    });
  }
  return Buffer.concat(chunks).toString();
}

function readEdit(edited: string): z.infer<typeof editSchema> {
  const read = editSchema.safeParse(parseJson(edited));
  if (read.success) return read.data;
  const [issue] = read.error.issues;
  throw new MinimeError({
    kind: 'invalid-input',
    message: 'These are no backup settings. Nothing was changed.',
    ...(issue === undefined ? {} : { cause: `${issue.path.join('.') || 'Input'}: ${issue.message}` }),
    remedy: 'Edit the output of "vmcl backup settings --json".',
  });
}

function describe({ repositories, jobs }: BackupSettings): string {
  if (repositories.length === 0) return 'Backups are not set up.';
  return [
    ...repositories.map(({ name, folder }) => `repository ${name}: ${shownPlace(folder)}`),
    ...jobs.map(
      ({ name, repository, schedule: { days, times } }) =>
        `job ${name}: to ${repository}, on ${days.length} of 7 days, at ${times.join(', ')}`,
    ),
  ].join('\n');
}
