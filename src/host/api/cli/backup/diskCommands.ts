import type { Command } from 'commander';
import {
  backupDiskNameSchema,
  formatDiskPlace,
  type SharedDisk,
} from '../../../../contract/backups/backupDisk.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { mustBeUnused } from '../../../../provision/unused.ts';
import { GiB } from '../../../../util/units.ts';
import {
  listBackupDisks,
  makeBackupDisk,
  mustHaveNoReaders,
  planBackupDisk,
  removeBackupDisk,
} from '../../../backup/schedule/clusterDisks.ts';
import { allTold } from '../../../cluster/history/note.ts';
import { adminHere } from '../admin.ts';
import { answer, type HostContext, type JsonFlag, jsonOption } from './context.ts';
import { leaveRepository, placeInSettings } from './leaveRepository.ts';

/** Commands for backup disks: one host at a time mounts such a disk, for the whole cluster. */
export function addBackupDiskCommands(backup: Command, context: HostContext): void {
  const { host } = context;

  backup
    .command('disks')
    .description(
      'disks that all hosts see and that can hold backups: empty ones, and those with Minime backups',
    )
    .option(...jsonOption)
    .action(async (flags: JsonFlag) => {
      const disks = await listBackupDisks(host);
      answer(context, flags, disks, disks.length === 0 ? 'There is no such disk.' : disks.map(describe));
    });

  backup
    .command('add-disk <name> <device>')
    .description('make the repository disk://NAME on a shared disk, which is formatted if it is empty')
    .option('--yes', 'do it; without this it is only shown')
    .option(...jsonOption)
    .action(async (wanted: string, device: string, flags: JsonFlag & { yes?: boolean }) => {
      const disk = await planBackupDisk(host, device, nameFrom(wanted));
      const [folder, done] = [formatDiskPlace(disk.name), flags.yes === true];
      if (done) {
        await makeBackupDisk(host, { device, name: disk.name, by: await adminHere(host) });
        await allTold(host);
      }
      answer(
        context,
        flags,
        { ...disk, folder, done },
        done ? `Made: ${folder}` : `${plan(disk, folder)} Do it with --yes.`,
      );
    });

  backup
    .command('remove-disk <name>')
    .description('release a shared backup disk; what is on it stays')
    .option('--yes', 'do it; without this it is only shown')
    .option(...jsonOption)
    .action(async (wanted: string, flags: JsonFlag & { yes?: boolean }) => {
      const name = nameFrom(wanted);
      const folder = formatDiskPlace(name);
      const disk = (await host.engine.state({ fresh: true })).backupDisks.find((each) => each.name === name);
      // An earlier attempt may have been cut short before it removed the repository from the settings.
      if (disk === undefined && (await placeInSettings(host, folder)) === undefined)
        throw new MinimeError({ kind: 'not-found', message: `This cluster has no backup disk ${name}.` });
      const done = flags.yes === true;
      if ((disk?.on ?? null) === null) await mustHaveNoReaders(host, name);
      else await mustBeUnused(folder, () => host.backupWork.do('survey', { folder }));
      const remove = async (): Promise<void> =>
        await removeBackupDisk(host, { name, by: await adminHere(host) });
      await leaveRepository(host, folder, done ? remove : undefined);
      const text = done
        ? `Released: ${folder}`
        : `Would release ${folder}. Its restore points stay on it. Do it with --yes.`;
      answer(context, flags, { name, folder, done }, text);
    });
}

function nameFrom(text: string): string {
  const name = backupDiskNameSchema.safeParse(text);
  if (name.success) return name.data;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${text} cannot be the name of a backup disk.`,
    remedy: name.error.issues[0]?.message ?? '',
  });
}

const sizeOf = ({ size }: SharedDisk): string => `${(size / GiB).toFixed(1)} GiB`;

const describe = (disk: SharedDisk): string => {
  const use = disk.name === undefined ? '' : `, used as ${formatDiskPlace(disk.name)}`;
  return `${disk.device}  ${sizeOf(disk)}  ${disk.holds === 'nothing' ? 'empty' : 'holds backups'}${use}`;
};

const plan = (disk: SharedDisk, folder: string): string =>
  disk.holds === 'nothing'
    ? `Would format ${disk.device} (${sizeOf(disk)}), which erases it, and make the repository ${folder} there.`
    : `Would use the backups on ${disk.device} (${sizeOf(disk)}) as ${folder}. No other cluster may use that disk any more: two hosts that write to it destroy it.`;
