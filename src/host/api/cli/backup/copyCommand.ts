import type { Command } from 'commander';
import { parsePlace } from '../../../../contract/backups/repositoryPlace.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { size } from '../../../../util/words.ts';
import { type CopyTaskOptions, copyLatest } from '../../../backup/run/copyPoint.ts';
import { sentText } from '../../../backup/schedule/words.ts';
import { type Storage } from '../../../backup/targets/openRepository.ts';
import { recordPoints } from '../../../backup/targets/recordedPoints.ts';
import { type Manifest } from '../../../backup/targets/repository/points/manifest.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import {
  answer,
  type BackupContext,
  jsonOption,
  progressLines,
  repositoryCommand,
  toNumber,
} from './context.ts';
import { findPoints } from './findPoints.ts';

interface CopyTaskFlags {
  repository: string;
  to: string;
  limit: number;
  compress: boolean;
  json?: boolean;
}

/** `vmcl backup copy`: copies the latest restore point to another repository. */
export function addCopyCommand(backup: Command, context: BackupContext): void {
  const { platform, terminal } = context;
  repositoryCommand(
    backup,
    'copy [vm]',
    'copy the latest restore point of a VM, or of each, to another repository',
  )
    .requiredOption('--to <place>', 'the other repository, or vault://NAME')
    .option(
      '--limit <MiB>',
      'read at most so much per second, or send so much to a vault; 0: no limit',
      toNumber,
      0,
    )
    .option('--no-compress', 'do not compress what is stored in the other repository')
    .option(...jsonOption)
    .action(async (vm: string | undefined, flags: CopyTaskFlags) => {
      const { repository, to, limit, compress, json } = flags;
      const onProgress = progressLines(context, flags);
      const found = await findPoints(platform, { repository }, vm);
      const copied: object[] = [];
      let exitCode: number = exitCodes.done;
      const note = (result: object, text: string): void => {
        copied.push(result);
        if (json !== true) terminal.output.write(`${text}\n`);
      };
      await untilStopped(async (signal) => {
        const options = { from: repository, to, limit, compress, signal, onProgress };
        for (const { good } of found) {
          const of = good.at(-1)?.manifest.vm;
          if (of === undefined) continue;
          try {
            const { result, text, isPartly } = await copyOne(platform, of, options);
            note(result, text);
            if (isPartly) exitCode = exitCodes.partly;
          } catch (error) {
            // One damaged restore point must not prevent the copies of all other VMs, night after night.
            if (found.length === 1 || signal.aborted) throw error;
            const info = toErrorInfo(error);
            note({ vm: of, error: info }, `${of.name}: ${info.message} ${info.remedy ?? ''}`.trimEnd());
            exitCode = exitCodes.partly;
          }
        }
      });
      answer(context, flags, copied, [], exitCode);
    });
}

async function copyOne(
  storage: Storage,
  of: Manifest['vm'],
  options: CopyTaskOptions,
): Promise<{ result: object; text: string; isPartly?: boolean }> {
  const to = parsePlace(options.to);
  if (to.kind !== 'vault') {
    const { point, read, made } = await copyLatest(storage, of.uuid, options);
    await recordPoints(storage.host, [point]);
    const { vm, name } = point.manifest;
    return {
      result: { vm, name, read, made },
      text: `${vm.name} ${name}: ${made ? `copied, ${size(read)} read` : 'is there already'}`,
    };
  }
  const { copyToVault } = await import('../../../backup/run/copyToVault.ts');
  const copy = await copyToVault(
    storage,
    { folder: options.from, vm: of.uuid, name: to.name, limit: options.limit },
    options,
  );
  const { point, ...totals } = copy;
  return {
    result: { vm: of, name: point?.name, seal: point?.seal, ...totals },
    text: `${of.name} ${point?.name}: ${sentText(copy, storage.host.clock.now())}`,
    isPartly: copy.notDeleted !== undefined,
  };
}
