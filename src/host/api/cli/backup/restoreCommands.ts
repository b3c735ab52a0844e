import { type Command, Option } from 'commander';
import { type DiskFormat, diskFormats } from '../../../../contract/backups/restoreTarget.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { testBoot } from '../../../backup/restore/kvm/boot/testBoot.ts';
import { finishRestore } from '../../../backup/restore/kvm/finishRestore.ts';
import type { Replacement } from '../../../backup/restore/kvm/replace/replacement.ts';
import { type RestoreTo, restore } from '../../../backup/restore/kvm/restore.ts';
import type { Restored } from '../../../backup/restore/kvm/restorePlan.ts';
import { trialStart } from '../../../backup/restore/kvm/trialStart.ts';
import { restoreToVmware } from '../../../backup/restore/vmware/restoreToVmware.ts';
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
import { type PlaceFlags, placesOf } from './placeFlags.ts';
import { gapLines, pastDamageOption, sourceFor, tellDownload } from './restoreSource.ts';

interface RestoreFlags extends FindOptions, PlaceFlags {
  point?: string;
  as?: string;
  replace?: boolean;
  yes?: boolean;
  disk?: string[];
  atOnce?: boolean;
  pastDamage?: boolean;
  decrypt?: boolean;
  basicHardware?: boolean;
  withNetworks?: boolean;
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
    .option(
      '--pool <[disk=]pool...>',
      'disks go to new volumes of this storage pool of libvirt: vg0, or vdb=vg0 for one disk',
    )
    .option(
      '--device <[disk=]path...>',
      'a disk overwrites this block device, which nothing may use: vda=/dev/vg0/new. Needs --yes',
    )
    .option('--as <name>', 'create a new VM with this name and these disks')
    .option(
      '--replace',
      'roll back the VM itself, or bring it back if it is gone; its present disks are left as they are',
    )
    .option('--yes', 'with --replace or --device: do it; without this it is only shown')
    .option('--disk <target...>', 'only these disks: vda, …')
    .option(
      '--at-once',
      'with --as or --replace: the VM can be started now, and reads from the restore point until its disks are copied',
    )
    .option('--decrypt', 'with --as or --replace: disks that were encrypted come back without encryption')
    .option(
      '--basic-hardware',
      'with --as or --replace: if this host refuses the definition, keep only what the guest needs to find its disks and its network',
    )
    .option(
      '--with-networks',
      "with --as or --replace: create and start the VM's virtual networks, network filters and directory pools, unless this host has them",
    )
    .option(...pastDamageOption)
    .addOption(new Option('--format <format>', 'of the disks').choices(diskFormats).default('qcow2'))
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string, flags: RestoreFlags) => {
      const { found, whileRestoring } = await sourceFor(context, flags, vm);
      const { disk: disks, atOnce: instant } = flags;
      const targets = disks ?? found.point.manifest.disks.map(({ target }) => target);
      const { folder, places } = await placesOf(host, flags, targets);
      const to = targetOf(flags, folder, places.length > 0);
      const destroys = to.kind === 'in-place' || places.some((place) => 'device' in place);
      const preview = destroys && flags.yes !== true;
      const format = instant === true ? 'qcow2' : flags.format;
      const options = {
        disks,
        places,
        instant,
        format,
        preview,
        decrypt: flags.decrypt,
        basicHardware: flags.basicHardware,
        recreate: flags.withNetworks === true ? ('proposed' as const) : undefined,
        onProgress: progressLines(context, flags),
      };
      const { download } = found.point.seal ?? {};
      const readsTwice = places.some((place) => 'device' in place);
      tellDownload(context, readsTwice ? 'restoreTwice' : 'restore', download);
      // A later restore can continue only a file. If the disks may become volumes, this one waits instead.
      const waits = places.length > 0 || folder === undefined;
      const outcome = await whileRestoring({ waits }, async (source): Promise<Outcome> => {
        const { signal } = source;
        const restored = await restore(host, source, to, options);
        const tried =
          preview || restored.vm === undefined ? undefined : await trialStart(host, restored.vm.uuid, signal);
        const ignored =
          flags.format === format
            ? []
            : [`The disks are qcow2, not ${flags.format}: only those can read from a restore point.`];
        const notes = [...restored.notes, ...ignored, ...(tried?.notes ?? [])];
        return {
          point: found.point.manifest.name,
          done: !preview,
          ...restored,
          notes,
          obstacles: tried?.obstacles ?? [],
        };
      });
      answer(
        context,
        flags,
        outcome,
        [describe(outcome), ...gapLines(outcome)],
        outcome.obstacles.length === 0 && outcome.gaps === undefined ? exitCodes.done : exitCodes.partly,
      );
    });

  repositoryCommand(
    backup,
    'restore-to-vmware <vm>',
    'create a VM on a VMware host from a restore point that was made on VMware, and leave it off',
  )
    .requiredOption('--host <name>', 'the VMware host')
    .requiredOption('--datastore <name>', 'it gets a new folder there')
    .option('--point <name>', 'which one; default: the last')
    .option('--as <name>', 'a new VM with this name; default: in place of the original, which must be lost')
    .option(...pastDamageOption)
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(
      async (
        vm: string,
        flags: FindOptions &
          JsonFlag & { host: string; datastore: string; point?: string; as?: string; pastDamage?: boolean },
      ) => {
        const { found, whileRestoring } = await sourceFor(context, flags, vm);
        tellDownload(context, 'restoreTwice', found.point.seal?.download);
        const to = { kind: 'vmware', host: flags.host, datastore: flags.datastore, name: flags.as } as const;
        const show = progressLines(context, flags);
        const restored = await whileRestoring({ waits: true }, (source) =>
          restoreToVmware(host, source, to, {
            onProgress: (progress) => show({ disk: vm, ...progress }),
          }),
        );
        const lines = [
          `${restored.vm.name} is restored on ${to.host}, and off:`,
          ...restored.disks,
          ...(restored.notes ?? []),
          ...gapLines(restored),
        ];
        answer(
          context,
          flags,
          { point: found.point.manifest.name, ...restored },
          lines,
          restored.gaps === undefined ? exitCodes.done : exitCodes.partly,
        );
      },
    );

  repositoryCommand(
    backup,
    'finish <vm>',
    'copy the disks of a running VM that was restored with --at-once, and verify its restore point; the agent does that by itself',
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
      tellDownload(context, 'testBoot', found.point.seal?.download);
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
        { ...report, point: found.point.manifest.name },
        `${found.point.manifest.name}: ${report.text}`,
        report.outcome === 'failed' ? exitCodes.storage : exitCodes.done,
      );
    });
}

function targetOf(
  { as: name, replace, atOnce }: RestoreFlags,
  folder: string | undefined,
  hasPlaces: boolean,
): RestoreTo {
  if (replace === true && name === undefined) return { kind: 'in-place', folder };
  const isNowhere = folder === undefined && !hasPlaces;
  if (isNowhere || replace === true || (name === undefined && atOnce === true)) throw unclear();
  return name === undefined ? { kind: 'images', folder } : { kind: 'new-vm', folder, name };
}

type Outcome = { point: string; done: boolean; obstacles: string[] } & Restored & Partial<Replacement>;

function describe({ point, done, disks, vm, replaced, notes, obstacles }: Outcome): string {
  const lines = [
    done ? `Restored from ${point}:` : `Would restore from ${point} (do it with --yes):`,
    ...disks.map(({ target, path }) => `${target}: ${path}`),
    ...notes,
  ];
  if (obstacles.length > 0) lines.push('The VM cannot start:', ...obstacles);
  else if (done && vm !== undefined) lines.push(`Start the VM: virsh start ${vm.uuid}`);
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
      'Disks only: --into FOLDER. A new VM: --into FOLDER --as NAME. The VM itself, rolled back to this point: --replace. In place of a folder: --pool POOL, or --device DISK=DEVICE.',
  });
