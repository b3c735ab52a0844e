import type { Command } from 'commander';
import type { Retention } from '../../../../contract/backups/backup.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { size } from '../../../../util/words.ts';
import { openRepository } from '../../../backup/targets/openRepository.ts';
import { signingKeys } from '../../../backup/targets/repository/key.ts';
import { readBoot } from '../../../backup/targets/repository/points/bootNotes.ts';
import type { Point } from '../../../backup/targets/repository/points/points.ts';
import { trustAll } from '../../../backup/targets/repository/points/trust.ts';
import { disposable, keep, prune } from '../../../backup/targets/repository/prune.ts';
import { withExplainedErrors } from '../../../backup/targets/repository/trouble.ts';
import { verify } from '../../../backup/targets/repository/verify.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import { anyKeyOption, type BackupContext, jsonOption, print, repositoryOption } from './context.ts';
import { type FindOptions, findPoint, findPoints } from './findPoints.ts';
import { toNumber } from './words.ts';

interface PointFlags extends FindOptions {
  json?: boolean;
}

/** Commands for existing restore points. */
export function addPointCommands(backup: Command, context: BackupContext): void {
  const { platform, finish } = context;
  const { host } = platform;

  backup
    .command('list [vm]')
    .description('restore points of a VM, or of all')
    .requiredOption(...repositoryOption)
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string | undefined, { json, ...options }: PointFlags) => {
      const found = await findPoints(platform, options, vm);
      const points = found.flatMap(({ good }) => good);
      const damaged = found.flatMap(({ bad }) => bad);
      if (json === true) {
        print(
          context,
          JSON.stringify({
            points: await Promise.all(
              points.map(async (point) => {
                const { manifest, kept, verified } = point;
                return { ...manifest, kept, verified, boot: await readBoot(point) };
              }),
            ),
            damaged,
          }),
        );
      } else {
        for (const point of points) print(context, describe(point));
        for (const { problem } of damaged) print(context, `error: ${problem}`);
      }
      finish(damaged.length === 0 ? exitCodes.done : exitCodes.partly);
    });

  backup
    .command('verify [vm]')
    .description('read restore points whole and compare every block with what was backed up')
    .requiredOption(...repositoryOption)
    .option('--point <name>', 'only this one')
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string | undefined, { json, point, ...options }: PointFlags & { point?: string }) => {
      const found = await findPoints(platform, options, vm);
      const verdicts = await untilStopped(async (signal) => {
        const all = [];
        for (const points of found) {
          all.push(
            ...(await verify(host.clock, points, (name) => point === undefined || point === name, {
              signal,
              onProgress: () => undefined,
            })),
          );
        }
        return all;
      });
      if (verdicts.length === 0) {
        throw new MinimeError({ kind: 'not-found', message: 'There is no such restore point.' });
      }
      const lines = verdicts.map(
        ({ uuid, name, problems }) =>
          `${uuid} ${name}: ${problems.length === 0 ? 'good' : problems.join(' ')}`,
      );
      print(context, json === true ? JSON.stringify(verdicts) : lines.join('\n'));
      finish(verdicts.every(({ problems }) => problems.length === 0) ? exitCodes.done : exitCodes.storage);
    });

  backup
    .command('trust')
    .description(
      'sign restore points that another cluster or host has signed, so that they can be restored, and new backups continue from them',
    )
    .requiredOption(...repositoryOption)
    .option(...jsonOption)
    .action(async ({ repository, json }: PointFlags) => {
      const there = await openRepository(platform, repository);
      const keys = await signingKeys(host);
      const { trusted } = await withExplainedErrors(there, () =>
        trustAll(there, keys, { shouldContinue: () => true }),
      );
      print(context, json === true ? JSON.stringify({ trusted }) : `Signed: ${trusted}`);
      finish(exitCodes.done);
    });

  backup
    .command('keep <vm> <point>')
    .description('keep a restore point, even when "prune" deletes others')
    .requiredOption(...repositoryOption)
    .option('--no-longer', 'it may be deleted again')
    .option(...jsonOption)
    .action(async (vm: string, name: string, flags: PointFlags & { longer: boolean }) => {
      const { point } = await findPoint(platform, flags, vm, name);
      await withExplainedErrors(point.repository, () => keep(point, flags.longer));
      print(
        context,
        flags.json === true
          ? JSON.stringify({ point: name, kept: flags.longer })
          : describe({ ...point, kept: flags.longer }),
      );
      finish(exitCodes.done);
    });

  backup
    .command('prune [vm]')
    .description('delete restore points of a VM, or of all, but those that are to stay')
    .requiredOption(...repositoryOption)
    .option('--last <count>', 'the last ones stay', toNumber, 0)
    .option('--days <count>', 'the last one of each of so many days that have any', toNumber, 0)
    .option('--weeks <count>', 'the same of weeks', toNumber, 0)
    .option('--months <count>', 'of months', toNumber, 0)
    .option('--years <count>', 'of years', toNumber, 0)
    .option('--yes', 'delete them; without this they are only listed')
    .option(...jsonOption)
    .action(async (vm: string | undefined, flags: PointFlags & Retention & { yes?: boolean }) => {
      const { repository, last, days, weeks, months, years, yes, json } = flags;
      const retention = { last, days, weeks, months, years };
      if (Object.values(retention).every((count) => count === 0)) {
        throw new MinimeError({
          kind: 'invalid-input',
          message: 'Nothing says which restore points are to stay.',
          remedy: 'For example: --last 3 --days 7 --weeks 4 --months 12',
        });
      }
      const old: Point[] = [];
      for (const points of await findPoints(platform, { repository }, vm)) {
        const [first] = points.good;
        if (first === undefined) continue;
        old.push(
          ...(yes === true
            ? await withExplainedErrors(first.repository, () => prune(points, retention, host.clock.now()))
            : await disposable(points, retention, host.clock.now())),
        );
      }
      const names = old.map(({ manifest }) => ({ vm: manifest.vm, name: manifest.name }));
      const heading = yes === true ? 'Deleted:' : 'Would be deleted (do it with --yes):';
      const text =
        old.length === 0 ? 'There is nothing to delete.' : [heading, ...old.map(describe)].join('\n');
      print(context, json === true ? JSON.stringify({ deleted: yes === true, points: names }) : text);
      finish(exitCodes.done);
    });
}

const describe = ({ manifest: { vm, name, disks, consistency }, kept, verified }: Point): string =>
  [
    ...[vm.name, name, disks.map(({ target, stored }) => `${target} +${size(stored)}`).join(', ')],
    consistency === 'clean' ? 'clean file systems' : 'as after a power cut',
    ...(kept ? ['kept'] : []),
    ...((verified?.problems.length ?? 0) > 0 ? ['damaged'] : []),
  ].join('  ');
