import type { BackupSettings } from '../../../../contract/backups/backup.ts';
import { isVaultJob } from '../../../../contract/backups/backup.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { isVaultPlace } from '../../../../contract/backups/vault.ts';
import { retentionWord, scheduleWord } from '../backupWords.ts';
import { texts } from '../texts/index.ts';

/** What an admin needs when the host is gone, to print and keep elsewhere. It has no secret. */
export function recoverySheet(
  name: string,
  { repositories, jobs }: BackupSettings,
  vms: readonly string[],
  now: number,
): string {
  const words = texts.recovery;
  const list = (lines: readonly string[]): string => lines.map((line) => `  ${line}`).join('\n');
  return `${[
    words.sheetTitle(name, new Date(now).toISOString().slice(0, 10)),
    `${words.sheetRepositories}\n${list(repositories.map((each) => `${each.name}: ${shownPlace(each.folder)}`))}`,
    `${words.sheetJobs}\n${list(jobs.map((job) => `${job.name}: to ${job.repository}, ${scheduleWord(job.schedule)}; keeps ${isVaultJob({ repositories }, job) ? texts.vaults.onOwnSheet : retentionWord(job.retention)}`))}`,
    `${words.sheetVms}\n${list(vms)}`,
    words.sheetSteps,
    ...(repositories.some(({ folder }) => isVaultPlace(folder)) ? [words.sheetVault] : []),
  ].join('\n\n')}\n`;
}
