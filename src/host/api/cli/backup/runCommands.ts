import { resolve } from 'node:path';
import type { Command } from 'commander';
import { backupDefaults } from '../../../../contract/backups/defaults.ts';
import { encryptionText } from '../../../../contract/backups/encryption.ts';
import { inClearText, leftOutText } from '../../../../contract/backups/leftOut.ts';
import { sameDiskWarnings } from '../../../../contract/backups/sameDisk.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { MiB } from '../../../../util/units.ts';
import { asClause, firstOf, size } from '../../../../util/words.ts';
import { backUp } from '../../../backup/run/backUp.ts';
import { mergeParts } from '../../../backup/run/merger.ts';
import { libvirtSource } from '../../../backup/sources/libvirt/libvirtSource.ts';
import { stopBackups } from '../../../backup/sources/libvirt/stop.ts';
import { withVmware } from '../../../backup/sources/vmware/withVmware.ts';
import { onSameDisk } from '../../../backup/targets/onSameDisk.ts';
import { folderHere } from '../../../backup/targets/openRepository.ts';
import { recordPoints } from '../../../backup/targets/recordedPoints.ts';
import { makeRepository } from '../../../backup/targets/repository/folder/place.ts';
import type { Manifest } from '../../../backup/targets/repository/points/manifest.ts';
import { writable } from '../../../backup/targets/repository/repository.ts';
import { vmsBeside } from '../../../backup/targets/vmsBeside.ts';
import { ownPath } from '../../../util/ownPath.ts';
import { exitCodes, reasonOf } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import {
  answer,
  type BackupContext,
  type JsonFlag,
  jsonOption,
  mergeLines,
  progressLines,
  repositoryCommand,
  toNumber,
} from './context.ts';

interface RunFlags {
  repository: string;
  full?: boolean;
  compress: boolean;
  freeze: boolean;
  trackInMemory: boolean;
  exclude?: string[];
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
        : 'Restore points are compressed and build on each other. One that is deleted is merged into the next.';
      const beside = await vmsBeside(platform, folder);
      const encryption = await platform.images.encryptionOf?.(resolve(folder));
      const found = {
        ...made,
        encryption,
        besideVms: beside,
        sameDisk: await onSameDisk(platform, resolve(folder)),
      };
      const warnings = [
        ...(made.unwritable === undefined ? [] : [reasonOf(made.unwritable)]),
        ...(beside.length === 0
          ? []
          : [
              `The disks of ${firstOf(beside, 5)} are on the same file system: their backups would be lost with them.`,
            ]),
        ...sameDiskWarnings(found).map(({ title, meaning }) => `${title}. ${meaning}`),
      ];
      answer(context, flags, found, [
        `${folder}: ${size(made.free)} free.`,
        kind,
        ...(encryption === undefined ? [] : [encryptionText(encryption)]),
        ...warnings.map((text) => `warning: ${text}`),
      ]);
    });

  repositoryCommand(
    backup,
    'run <vm>',
    'back up a VM (name or uuid): reads what changed since its last restore point',
  )
    .option('--full', 'reuse nothing from earlier restore points')
    .option('--no-compress', 'do not compress what is stored')
    .option('--no-freeze', 'do not have the guest agent freeze the file systems')
    .option('--no-track-in-memory', 'do not taint the VM: read raw disks and VMs with snapshots whole')
    .option('--exclude <target...>', 'do not back up these disks: vdb, …')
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
      const source = libvirtSource(host, runner, {
        folder: flags.scratch && ownPath(flags.scratch),
        reserve: flags.reserve * MiB,
      });
      const { point, read, checked, stored, milliseconds } = await untilStopped((signal) =>
        backUp({ ...platform, source: withVmware(host, source) }, vm, {
          ...flags,
          exclude: flags.exclude?.map((disk) => ({ disk })),
          signal,
          onProgress: progressLines(context, flags),
        }),
      );
      await recordPoints(host, [point]);
      const unmerged = await untilStopped((signal) =>
        mergeParts(host, point, { signal, onProgress: mergeLines(context, flags) }),
      );
      const { manifest, folder } = point;
      const summary = `${manifest.vm.name}: restore point ${manifest.name}, ${size(read)} read, ${size(manifest.takes ?? stored)} stored`;
      const { leftOut = [], disks, whyCrash, warnings = [] } = manifest;
      const encrypted = disks.flatMap((disk) => (disk.encrypted === true ? disk.target : []));
      const storage =
        encrypted.length === 0
          ? undefined
          : await writable(point.repository)
              .encryption?.()
              .catch(() => undefined);
      const strangers = (flags.exclude ?? []).filter(
        (name) => !leftOut.some(({ target }) => target === name),
      );
      const lines = [
        `${summary}, ${(milliseconds / 1000).toFixed(1)} s`,
        ...disks.map(describeReading),
        ...leftOut.map((each) => `  ${leftOutText(each)}`),
        ...(encrypted.length === 0 ? [] : [inClearText(encrypted)]),
        ...(storage === undefined
          ? []
          : [`${storage.state === 'not-encrypted' ? 'warning: ' : ''}${encryptionText(storage)}`]),
        ...(whyCrash === undefined
          ? []
          : [`The point is as after a power cut, because ${asClause(whyCrash)}.`]),
        ...[
          ...warnings,
          ...unmerged,
          ...strangers.map((name) => `The VM has no disk ${name} to exclude.`),
        ].map((text) => `warning: ${text}`),
      ];
      const exitCode = leftOut.some(({ kind }) => kind === 'unreadable') ? exitCodes.partly : exitCodes.done;
      answer(context, flags, { ...manifest, folder, read, checked, stored, milliseconds }, lines, exitCode);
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

const describeReading = ({ target, read, via }: Manifest['disks'][number]): string =>
  `  ${target}${via === undefined ? '' : ` (${via})`}: ${read.what === 'changes' ? 'changes only' : `read whole, because ${asClause(read.why ?? 'its changes are not known')}`}`;
