import { z } from 'zod';
import { type BackupSettings, backupSettingsSchema, noBackups } from '../../../contract/backups/backup.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { isSamePlace, mustHaveNoJobs } from '../../../provision/unused.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import type { Host } from '../../host.ts';
import { Revisions } from '../../util/revisions.ts';
import { nextText } from '../../util/storedFile.ts';
import { validJson } from '../../util/validJson.ts';

const revisions = new Revisions('backups');

const keptSchema = z.object({
  settings: backupSettingsSchema,
  editedAt: z.number(),
  editedBy: z.string(),
});

export interface SettingsInForce {
  /** Counts edits. 0 if there are no settings yet. */
  revision: number;
  settings: BackupSettings;
  editedAt?: number;
  editedBy?: string;
  /** True if the settings exist but cannot be parsed, because a newer Minime wrote them. */
  unreadable: boolean;
}

/** The backup settings of the cluster. Rejects with `unreachable` while the cluster engine is down. */
export async function readBackupSettings(host: Host): Promise<SettingsInForce> {
  const { revision, text } = await revisions.read(host.engine);
  if (text === undefined) return { revision, settings: noBackups, unreadable: false };
  const kept = validJson(text, keptSchema);
  return kept === undefined
    ? { revision, settings: noBackups, unreadable: true }
    : { revision, ...kept, unreadable: false };
}

/** Rejects with `conflict`, and names the jobs, if any uses the repository at this place. */
export async function mustBeWithoutJobs(host: Host, place: string): Promise<SettingsInForce> {
  const found = await readBackupSettings(host);
  if (found.unreadable) throw tooNew();
  mustHaveNoJobs(found.settings, place);
  return found;
}

/**
 * Removes the repository at this place from the settings, if it is there: the hosts will lose it. Rejects like
 * `mustBeWithoutJobs`.
 */
export async function forgetRepository(host: Host, place: string, by: string): Promise<void> {
  const { settings, revision } = await mustBeWithoutJobs(host, place);
  const repositories = settings.repositories.filter(({ folder }) => !isSamePlace(folder, place));
  if (repositories.length < settings.repositories.length)
    await setBackupSettings(host, { ...settings, repositories }, { revision, by });
}

/** Rejects with `conflict` if another edit came first. Resolves with the new revision. */
export async function setBackupSettings(
  host: Host,
  settings: BackupSettings,
  { revision, by }: { revision: number; by: string },
): Promise<number> {
  const { jobs: before } = (await readBackupSettings(host)).settings;
  // A new job asks before it deletes what it finds, also if an earlier console or a script has made it.
  const jobs = settings.jobs.map((job) => {
    const same = before.find(({ name, repository }) => name === job.name && repository === job.repository);
    return { ...job, prunesOthers: job.prunesOthers ?? (same === undefined ? false : same.prunesOthers) };
  });
  const kept = { settings: { ...settings, jobs }, editedAt: host.clock.now(), editedBy: by };
  const text = nextText(
    (await revisions.read(host.engine)).text,
    keptSchema,
    kept,
    'The document with the backup settings',
  );
  const next = await revisions.replace(host.engine, revision, text);
  if (next === undefined) throw overtaken((await readBackupSettings(host)).editedBy);
  await noteEvent(host, {
    kind: 'backups-changed',
    severity: 'info',
    by,
    text: `The backup settings were changed: ${wordsOf(settings)}.`,
  });
  return next;
}

function wordsOf({ jobs }: BackupSettings): string {
  if (jobs.length === 0) return 'no scheduled backups';
  return jobs.map(({ name, repository }) => `${name} to ${repository}`).join('; ');
}

export const tooNew = (): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: 'The backup settings cannot be read: a newer version of Minime wrote them.',
    remedy: 'Update this host.',
  });

const overtaken = (by: string | undefined): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The backup settings were changed${by === undefined ? '' : ` by ${by}`} in the meantime.`,
    remedy: 'Check the current settings, then edit again.',
  });
