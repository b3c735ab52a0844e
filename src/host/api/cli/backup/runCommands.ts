import { resolve } from 'node:path';
import type { Command } from 'commander';
import { backupDefaults } from '../../../../contract/backups/defaults.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { MiB } from '../../../../util/units.ts';
import { size } from '../../../../util/words.ts';
import { backUp } from '../../../backup/run/backUp.ts';
import { libvirtSource } from '../../../backup/sources/libvirt/libvirtSource.ts';
import { stopBackups } from '../../../backup/sources/libvirt/stop.ts';
import { folderHere } from '../../../backup/targets/openRepository.ts';
import { makeRepository } from '../../../backup/targets/repository/folder/place.ts';
import type { Manifest } from '../../../backup/targets/repository/points/manifest.ts';
import { untilStopped } from '../untilStopped.ts';
import {
  answer,
  type BackupContext,
  type JsonFlag,
  jsonOption,
  progressLines,
  repositoryCommand,
  toNumber,
} from './context.ts';

interface RunFlags {
  repository: string;
  full?: boolean;
  freeze: boolean;
  limit: number;
  scratch?: string;
  reserve: number;
  json?: boolean;
}

/** Commands that make backups. */
export function addRunCommands(backup: Command, context: BackupContext): void {
  const { platform, runner } = context;
  const { host } = platform;

  backup
    .command('init <place>')
    .description(
      'make a repository for backups in an empty folder, or on disk://NAME if this host holds that disk',
    )
    .option('--on-system-disk', 'also where nothing is mounted')
    .option(...jsonOption)
    .action(async (place: string, flags: JsonFlag & { onSystemDisk?: boolean }) => {
      const folder = await folderHere(host, place);
      if (folder === undefined) throw notHere(place);
      const made = await makeRepository(platform.images, resolve(folder), flags.onSystemDisk === true);
      const kind = made.clones
        ? 'Each restore point is a whole image, takes only the room of what changed, and can be deleted at any time.'
        : 'Restore points build on each other, so old ones stay until nothing needs them. On XFS or btrfs each would be whole.';
      answer(context, flags, made, [`${folder}: ${size(made.free)} free.`, kind]);
    });

  repositoryCommand(
    backup,
    'run <vm>',
    'back up a VM (name or uuid): reads what changed since its last restore point',
  )
    .option('--full', 'reuse nothing from earlier restore points')
    .option('--no-freeze', 'do not have the guest agent freeze the file systems')
    .option(
      '--limit <MiB>',
      "read at most so much of the VM's disks per second; 0: no limit",
      toNumber,
      backupDefaults.limit,
    )
    .option('--scratch <folder>', 'where QEMU keeps what the VM overwrites meanwhile; on a local disk')
    .option(
      '--reserve <MiB>',
      'end the backup before less than this is free there',
      toNumber,
      backupDefaults.reserve,
    )
    .option(...jsonOption)
    .action(async (vm: string, flags: RunFlags) => {
      const source = libvirtSource(host, runner, { folder: flags.scratch, reserve: flags.reserve * MiB });
      const { point, read, stored, milliseconds } = await untilStopped((signal) =>
        backUp({ ...platform, source }, vm, { ...flags, signal, onProgress: progressLines(context, flags) }),
      );
      const { manifest, folder } = point;
      const summary = `${manifest.vm.name}: restore point ${manifest.name}, ${size(read)} read, ${size(stored)} stored`;
      const lines = [
        `${summary}, ${(milliseconds / 1000).toFixed(1)} s`,
        ...manifest.disks.map(describeReading),
      ];
      answer(context, flags, { ...manifest, folder, read, stored, milliseconds }, lines);
    });

  backup
    .command('stop [vm]')
    .description(
      'end the backup of a VM that runs on this host, or of all, also what a crash has left of one',
    )
    .option(...jsonOption)
    .action(async (vm: string | undefined, flags: JsonFlag) => {
      const stopped = await stopBackups(host, runner, vm);
      const text = stopped.length === 0 ? 'No backup is running.' : `Ended: ${stopped.join(', ')}`;
      answer(context, flags, { stopped }, text);
    });
}

const notHere = (place: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `${place} is not mounted on this host.`,
    remedy: 'Make the repository on the machine that has it.',
  });

const describeReading = ({ target, read }: Manifest['disks'][number]): string =>
  read.what === 'changes'
    ? `  ${target}: changes only`
    : `  ${target}: read whole, because ${read.why ?? 'its changes are not known'}`;
