import type { Command } from 'commander';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { MiB } from '../../../../util/units.ts';
import { size } from '../../../../util/words.ts';
import { copyLatest } from '../../../backup/run/copy.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import { type BackupContext, jsonOption, print, repositoryOption } from './context.ts';
import { findPoints } from './findPoints.ts';
import { progressLines } from './progressLines.ts';
import { toNumber } from './words.ts';

interface CopyFlags {
  repository: string;
  to: string;
  limit: number;
  json?: boolean;
}

/** `vmcl backup copy`: copies the latest restore point to another repository. */
export function addCopyCommand(backup: Command, context: BackupContext): void {
  const { platform, terminal, finish } = context;
  backup
    .command('copy [vm]')
    .description('copy the latest restore point of a VM, or of each, to another repository')
    .requiredOption(...repositoryOption)
    .requiredOption('--to <place>', 'the other repository')
    .option('--limit <MiB>', 'read at most so much per second; 0: no limit', toNumber, 0)
    .option(...jsonOption)
    .action(async (vm: string | undefined, { repository, to, limit, json }: CopyFlags) => {
      const report = progressLines((line) => terminal.error.write(`${line}\n`));
      const onProgress = json === true ? () => undefined : report;
      const found = await findPoints(platform, { repository }, vm);
      const copied: object[] = [];
      let exitCode: number = exitCodes.done;
      const note = (result: object, text: string): void => {
        copied.push(result);
        if (json !== true) print(context, text);
      };
      await untilStopped(async (signal) => {
        const options = { from: repository, to, limit: limit * MiB, signal, onProgress };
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
      if (json === true) print(context, JSON.stringify(copied));
      finish(exitCode);
    });
}
