import { type Command, Option } from 'commander';
import { type DiskFormat, diskFormats } from '../../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { testBoot } from '../../../backup/restore/kvm/boot/testBoot.ts';
import { finishRestore } from '../../../backup/restore/kvm/finishRestore.ts';
import {
  type Replacement,
  type Restored,
  type RestoreTo,
  restore,
} from '../../../backup/restore/kvm/restore.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import {
  answer,
  anyKeyOption,
  type BackupContext,
  type JsonFlag,
  jsonOption,
  progressLines,
  repositoryCommand,
  toNumber,
} from './context.ts';
import { type FindOptions, findPoint } from './findPoints.ts';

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

export function addRestoreCommands(backup: Command, context: BackupContext): void {
  const { platform } = context;
  const { host, images } = platform;
  repositoryCommand(
    backup,
    'restore <vm>',
    'put the disks of a restore point into a folder, create a new VM from them, or roll back the VM',
  )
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
      const to = targetOf(flags);
      const { disk: disks, atOnce: instant } = flags;
      const preview = to.kind === 'in-place' && flags.yes !== true;
      const format = instant === true ? 'qcow2' : flags.format;
      const options = { disks, instant, format, preview, onProgress: progressLines(context, flags) };
      const restored = await untilStopped((signal) =>
        restore(host, { images, ...found, signal }, to, options),
      );
      const outcome = { point: found.point.manifest.name, done: !preview, ...restored };
      answer(context, flags, outcome, describe(outcome));
    });

  repositoryCommand(
    backup,
    'finish <vm>',
    'copy the disks of a running VM that was restored with --at-once, and verify its restore point; in a cluster that happens automatically',
  )
    .option(...jsonOption)
    .action(async (vm: string, flags: FindOptions & JsonFlag) => {
      const result = await untilStopped((signal) =>
        finishRestore(
          platform,
          { repository: flags.repository, vm },
          { signal, onProgress: () => undefined },
        ),
      );
      const text = result.problems.join('\n') || `${vm} has all its data on its own disks.`;
      answer(context, flags, result, text, result.problems.length === 0 ? exitCodes.done : exitCodes.storage);
    });

  repositoryCommand(
    backup,
    'test-boot <vm>',
    'start a restore point without a network to see whether it boots; its screen is kept beside it (screen.png)',
  )
    .option('--point <name>', 'which one; default: the last')
    .option('--wait <seconds>', 'how long the VM gets at most; default: some minutes', toNumber)
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string, flags: FindOptions & JsonFlag & { point?: string; wait?: number }) => {
      const found = await findPoint(platform, flags, vm, flags.point);
      const report = await untilStopped((signal) =>
        testBoot(
          platform,
          { images, ...found },
          { signal, seconds: flags.wait, onProgress: () => undefined },
        ),
      );
      answer(
        context,
        flags,
        report,
        report.text,
        report.outcome === 'failed' ? exitCodes.storage : exitCodes.done,
      );
    });
}

function targetOf({ into: folder, as: name, replace, atOnce }: RestoreFlags): RestoreTo {
  if (replace === true && name === undefined) return { kind: 'in-place', folder };
  if (folder === undefined || replace === true || (name === undefined && atOnce === true)) throw unclear();
  return name === undefined ? { kind: 'images', folder } : { kind: 'new-vm', folder, name };
}

type Outcome = { done: boolean } & Restored & Partial<Replacement>;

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
