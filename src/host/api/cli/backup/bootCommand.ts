import type { Command } from 'commander';
import { testBoot } from '../../../backup/restore/kvm/boot/testBoot.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import { anyKeyOption, type BackupContext, jsonOption, print, repositoryOption } from './context.ts';
import { type FindOptions, findPoint } from './findPoints.ts';
import { toNumber } from './words.ts';

interface BootFlags extends FindOptions {
  point?: string;
  wait?: number;
  json?: boolean;
}

export function addBootCommand(backup: Command, context: BackupContext): void {
  const { platform, finish } = context;
  backup
    .command('test-boot <vm>')
    .description(
      'start a restore point without a network to see whether it boots; its screen is kept beside it (screen.png)',
    )
    .requiredOption(...repositoryOption)
    .option('--point <name>', 'which one; default: the last')
    .option('--wait <seconds>', 'how long the VM gets at most; default: some minutes', toNumber)
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string, flags: BootFlags) => {
      const found = await findPoint(platform, flags, vm, flags.point);
      const report = await untilStopped((signal) =>
        testBoot(
          platform,
          { images: platform.images, ...found },
          {
            ...{ signal, onProgress: () => undefined },
            ...(flags.wait === undefined ? {} : { seconds: flags.wait }),
          },
        ),
      );
      print(context, flags.json === true ? JSON.stringify(report) : report.text);
      finish(report.outcome === 'failed' ? exitCodes.storage : exitCodes.done);
    });
}
