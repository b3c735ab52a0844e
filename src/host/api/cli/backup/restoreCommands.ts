import { type Command, Option } from 'commander';
import { type DiskFormat, diskFormats } from '../../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import {
  planReplacement,
  type Replacement,
  type Restored,
  type RestoreOptions,
  restoreAsNew,
  restoreDisks,
} from '../../../backup/restore/kvm/restore.ts';
import type { Source } from '../../../backup/targets/repository/images/readChecked.ts';
import { keepForRestore } from '../../../backup/targets/repository/prune.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import { anyKeyOption, type BackupContext, jsonOption, print, repositoryOption } from './context.ts';
import { type FindOptions, findPoint } from './findPoints.ts';
import { progressLines } from './progressLines.ts';

interface RestoreFlags extends FindOptions {
  point?: string;
  into?: string;
  as?: string;
  replace?: boolean;
  yes?: boolean;
  disk?: string[];
  atOnce?: boolean;
  format: DiskFormat;
  json?: boolean;
}

export function addRestoreCommand(backup: Command, context: BackupContext): void {
  const { platform, terminal, finish } = context;
  const { host, images } = platform;
  backup
    .command('restore <vm>')
    .description(
      'put the disks of a restore point into a folder, create a new VM from them, or roll back the VM',
    )
    .requiredOption(...repositoryOption)
    .option('--point <name>', 'which one; default: the last')
    .option('--into <folder>', 'where the disks go; nothing there is overwritten')
    .option('--as <name>', 'create a new VM with this name and these disks')
    .option(
      '--replace',
      'roll back the VM itself, or bring it back if it is gone; its present disks are left as they are',
    )
    .option('--yes', 'with --replace: do it; without this it is only shown')
    .option('--disk <target...>', 'only these disks: vda, …')
    .option(
      '--at-once',
      'with --as or --replace: the VM can be started now, and reads from the restore point until its disks are copied',
    )
    .addOption(new Option('--format <format>', 'of the disks').choices(diskFormats).default('qcow2'))
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string, flags: RestoreFlags) => {
      const found = await findPoint(platform, flags, vm, flags.point);
      const report = progressLines((line) => terminal.error.write(`${line}\n`));
      const options: RestoreOptions = {
        ...(flags.atOnce === true ? { format: 'qcow2', atOnce: true } : { format: flags.format }),
        onProgress: flags.json === true ? () => undefined : report,
        ...(flags.disk === undefined ? {} : { disks: flags.disk }),
      };
      const restored = await untilStopped((signal) => restore({ images, ...found, signal }, flags, options));
      const point = found.point.manifest.name;
      print(context, flags.json === true ? JSON.stringify({ point, ...restored }) : describe(restored));
      finish(exitCodes.done);
    });

  /** `done`: false if it only shows what it would do. */
  const restore = async (
    source: Source,
    { into, as, replace, yes }: RestoreFlags,
    options: RestoreOptions,
  ): Promise<Outcome> => {
    if (yes === true || replace !== true) await keepForRestore(source.point, host.clock.now());
    if (replace === true && as === undefined) {
      const { result, carryOut } = await planReplacement(host, source, into, options);
      if (yes === true) await carryOut();
      return { done: yes === true, ...result };
    }
    if (into === undefined || replace === true) throw unclear();
    if (as === undefined && options.atOnce === true) throw unclear();
    if (as === undefined) return { done: true, ...(await restoreDisks(source, into, options)) };
    return { done: true, ...(await restoreAsNew(host, source, { into, name: as }, options)) };
  };
}

type Outcome = { done: boolean } & Restored & Partial<Pick<Replacement, 'replaced'>>;

function describe({ done, disks, vm, replaced }: Outcome): string {
  const lines = disks.map(({ target, path }) => `${target}: ${path}`);
  if (!done) lines.unshift('Would restore (do it with --yes):');
  else if (vm !== undefined) lines.push(`Start the VM: virsh start ${vm.uuid}`);
  if (replaced !== undefined && replaced.length > 0) {
    lines.push(`${done ? 'No longer used' : 'No longer used then'}, and left as they are:`, ...replaced);
  }
  return lines.join('\n');
}

const unclear = (): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: 'It is not clear what is to be restored.',
    remedy:
      'Disks only: --into FOLDER. A new VM: --into FOLDER --as NAME. The VM itself, rolled back to this point: --replace.',
  });
