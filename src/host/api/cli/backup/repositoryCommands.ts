import type { Command } from 'commander';
import { encryptionText } from '../../../../contract/backups/encryption.ts';
import { timeOf } from '../../../../contract/backups/retention.ts';
import { isVaultPlace } from '../../../../contract/backups/vault.ts';
import { count, size } from '../../../../util/words.ts';
import { mergerOf } from '../../../backup/run/merger.ts';
import { missing } from '../../../backup/targets/findPoints.ts';
import { openRepository } from '../../../backup/targets/openRepository.ts';
import { signingKeys } from '../../../backup/targets/repository/key.ts';
import { unfinishedOf } from '../../../backup/targets/repository/points/points.ts';
import { deletePoint, vmNameOf } from '../../../backup/targets/repository/prune.ts';
import { notInVault } from '../../../backup/targets/repository/repository.ts';
import { survey } from '../../../backup/targets/repository/survey.ts';
import { withExplainedErrors } from '../../../backup/targets/repository/trouble.ts';
import { reasonOf } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import {
  answer,
  anyKeyOption,
  type BackupContext,
  jsonOption,
  mergeLines,
  repositoryCommand,
} from './context.ts';
import { notingDeletions } from './deletions.ts';
import { type FindOptions, findVm } from './findPoints.ts';

interface RepositoryFlags extends FindOptions {
  json?: boolean;
}

/** Commands about a repository as a whole, and to delete single restore points. */
export function addRepositoryCommands(backup: Command, context: BackupContext): void {
  const { platform } = context;
  repositoryCommand(
    backup,
    'status',
    'how full a repository is, how fast it grows, and the last restore point of each VM',
  )
    .option(...jsonOption)
    .action(async (flags: RepositoryFlags) => {
      const repository = await openRepository(platform, flags.repository);
      const found = await survey(repository, await signingKeys(platform.host));
      const { size: all, free, perDay, vms, unwritable, retention, encryption } = found;
      const lines = [
        `${size(free)} of ${size(all)} free; backups add about ${size(perDay)} a day`,
        ...(unwritable === undefined ? [] : [`warning: ${reasonOf(unwritable)}`]),
        ...(encryption === undefined ? [] : [encryptionText(encryption)]),
        ...(retention === undefined
          ? []
          : [
              `Its jobs keep ${Object.entries(retention)
                .map(([rule, count]) => `--${rule} ${count}`)
                .join(' ')}`,
            ]),
        ...vms.map(({ name, points, last }) =>
          points === 0
            ? `${name}  no restore point`
            : `${name}  ${count(points, 'restore point')}, the last one ${last === undefined ? 'unusable' : new Date(last.at).toISOString()}`,
        ),
      ];
      answer(context, flags, found, lines);
    });

  repositoryCommand(backup, 'delete <vm> <point>', 'delete one restore point, even a damaged one')
    .option('--yes', 'delete it; without this it is only checked that it exists')
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string, name: string, flags: RepositoryFlags & { yes?: boolean }) => {
      const points = await findVm(platform, flags, vm);
      const { good, bad } = points;
      const uuid =
        [...good, ...unfinishedOf(points)].find(({ manifest }) => manifest.name === name)?.manifest.vm.uuid ??
        bad.find((point) => point.name === name)?.uuid;
      if (uuid === undefined) throw missing(name, undefined);
      if (isVaultPlace(flags.repository)) throw notInVault(flags.repository);
      if (flags.yes === true) {
        const repository = await openRepository(platform, flags.repository);
        const onProgress = mergeLines(context, flags);
        const deleting = (signal: AbortSignal): Promise<void> =>
          deletePoint(
            repository,
            points,
            { uuid, name },
            mergerOf(platform.host, repository, { signal, onProgress }),
          );
        const work = () => withExplainedErrors(repository, () => untilStopped(deleting));
        const doomed = [{ uuid, name, vm: vmNameOf(points) ?? uuid }];
        await notingDeletions(platform.host, flags.repository, repository, doomed, work);
      }
      const deleted = flags.yes === true;
      const moment = new Date(timeOf(name)).toISOString();
      const text = deleted ? `Deleted: ${moment}` : `Would be deleted (do it with --yes): ${moment}`;
      answer(context, flags, { deleted, vm: uuid, name }, text);
    });
}
