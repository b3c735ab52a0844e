import type { Command } from 'commander';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { size } from '../../../../util/words.ts';
import { copyLatest } from '../../../backup/run/copy.ts';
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

interface CopyFlags {
  repository: string;
  to: string;
  limit: number;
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
    .requiredOption('--to <place>', 'the other repository')
    .option('--limit <MiB>', 'read at most so much per second; 0: no limit', toNumber, 0)
    .option(...jsonOption)
    .action(async (vm: string | undefined, flags: CopyFlags) => {
      const { repository, to, limit, json } = flags;
      const onProgress = progressLines(context, flags);
      const found = await findPoints(platform, { repository }, vm);
      const copied: object[] = [];
      let exitCode: number = exitCodes.done;
      const note = (result: object, text: string): void => {
        copied.push(result);
        if (json !== true) terminal.output.write(`${text}\n`);
      };
      await untilStopped(async (signal) => {
        const options = { from: repository, to, limit, signal, onProgress };
        for (const { good } of found) {
          const of = good[0]?.manifest.vm;
          if (of === undefined) continue;
          try {
            const { point, read, made } = await copyLatest(platform, of.uuid, options);
            const { vm: copy, name } = point.manifest;
            const text = made ? `copied, ${size(read)} read` : 'is there already';
            note({ vm: copy, name, read, made }, `${copy.name} ${name}: ${text}`);
          } catch (error) {
            // One damaged restore point must not prevent the copies of all other VMs, night after night.
            if (found.length === 1 || signal.aborted) throw error;
            const info = toErrorInfo(error);
            note({ vm: of, error: info }, `${of.name}: ${info.message}`);
            exitCode = exitCodes.partly;
          }
        }
      });
      answer(context, flags, copied, [], exitCode);
    });
}
