import type { Command } from 'commander';
import type { Retention } from '../../../../contract/backups/backup.ts';
import { lockText } from '../../../../contract/backups/vault.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { size } from '../../../../util/words.ts';
import { mergerOf } from '../../../backup/run/merger.ts';
import { storedInVault } from '../../../backup/targets/findPoints.ts';
import { openForReading, openRepository, type Storage } from '../../../backup/targets/openRepository.ts';
import { signingKeys } from '../../../backup/targets/repository/key.ts';
import { readBoot } from '../../../backup/targets/repository/points/bootNotes.ts';
import {
  type Point,
  type Points,
  restorable,
  unfinishedOf,
} from '../../../backup/targets/repository/points/points.ts';
import { trustAll } from '../../../backup/targets/repository/points/trust.ts';
import { disposable, keep, prune } from '../../../backup/targets/repository/prune.ts';
import { writable } from '../../../backup/targets/repository/repository.ts';
import { withExplainedErrors } from '../../../backup/targets/repository/trouble.ts';
import { verify } from '../../../backup/targets/repository/verify.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import {
  answer,
  anyKeyOption,
  type BackupContext,
  jsonOption,
  mergeLines,
  repositoryCommand,
  toNumber,
} from './context.ts';
import { notingDeletions } from './deletions.ts';
import { type FindOptions, findPoint, findPoints } from './findPoints.ts';
import { tellDownload } from './restoreSource.ts';

interface PointFlags extends FindOptions {
  json?: boolean;
}

/** Commands for existing restore points. */
export function addPointCommands(backup: Command, context: BackupContext): void {
  const { platform } = context;
  const { host } = platform;

  repositoryCommand(backup, 'list [vm]', 'restore points of a VM, or of all')
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string | undefined, flags: PointFlags) => {
      const found = (await findPoints(platform, flags, vm)).map(restorable);
      const points = found.flatMap(({ good }) => good);
      const damaged = found.flatMap(({ bad }) => bad);
      const shown = await Promise.all(
        points.map(async (point) => ({
          ...point.manifest,
          kept: point.kept,
          verified: point.verified,
          seal: point.seal,
          boot: flags.json && (await readBoot(point)),
        })),
      );
      const unfinished = found
        .flatMap((each) => unfinishedOf(each).slice(-1))
        .map(({ manifest: { vm: of, name } }) => ({ vm: of, name }));
      const lines = [
        ...describeAll(points),
        ...unfinished.map(
          ({ vm: of, name }) =>
            `${of.name}  ${name}  is no restore point yet: the next backup goes on from it, or "vmcl backup delete" removes it`,
        ),
        ...damaged.map(({ problem }) => `error: ${problem}`),
        ...new Set(damaged.flatMap(({ remedy }) => remedy ?? [])),
      ];
      answer(
        context,
        flags,
        { points: shown, damaged, unfinished: unfinished.length === 0 ? undefined : unfinished },
        lines,
        damaged.length === 0 ? exitCodes.done : exitCodes.partly,
      );
    });

  repositoryCommand(
    backup,
    'verify [vm]',
    'read restore points whole and compare every block with what was backed up',
  )
    .option('--point <name>', 'only this one')
    .option(...anyKeyOption)
    .option(...jsonOption)
    .action(async (vm: string | undefined, flags: PointFlags & { point?: string }) => {
      const found = await findPoints(platform, flags, vm);
      const isWanted = (name: string): boolean => name === (flags.point ?? name);
      tellDownload(context, 'verify', await downloadOf(platform, found, flags));
      const verdicts = await untilStopped(async (signal) => {
        const all = [];
        for (const points of found)
          all.push(...(await verify(host.clock, points, isWanted, { signal, onProgress: () => undefined })));
        return all;
      });
      if (verdicts.length === 0) {
        throw new MinimeError({ kind: 'not-found', message: 'There is no such restore point.' });
      }
      const lines = verdicts.map(
        ({ uuid, name, problems }) =>
          `${uuid} ${name}: ${problems.length === 0 ? 'good' : problems.join(' ')}`,
      );
      const isGood = verdicts.every(({ problems }) => problems.length === 0);
      answer(context, flags, verdicts, lines, isGood ? exitCodes.done : exitCodes.storage);
    });

  repositoryCommand(
    backup,
    'trust',
    'sign restore points that another site has signed, so that they can be restored, and new backups continue from them',
  )
    .option(...jsonOption)
    .action(async (flags: PointFlags) => {
      const there = await openRepository(platform, flags.repository);
      const keys = await signingKeys(host);
      const { trusted } = await withExplainedErrors(there, () =>
        trustAll(there, keys, { shouldContinue: () => true }),
      );
      answer(context, flags, { trusted }, `Signed: ${trusted}`);
    });

  repositoryCommand(backup, 'keep <vm> <point>', 'keep a restore point, even when "prune" deletes others')
    .option('--no-longer', 'it may be deleted again')
    .option(...jsonOption)
    .action(async (vm: string, name: string, flags: PointFlags & { longer: boolean }) => {
      const { point } = await findPoint(platform, flags, vm, name);
      await withExplainedErrors(point.repository, () => keep(point, flags.longer));
      answer(context, flags, { point: name, kept: flags.longer }, describe({ ...point, kept: flags.longer }));
    });

  repositoryCommand(
    backup,
    'prune [vm]',
    'delete restore points of a VM, or of all, but those that are to stay',
  )
    .option('--last <count>', 'keep this many of the latest restore points', toNumber, 0)
    .option(
      '--days <count>',
      'keep the last restore point of each of this many days that have any',
      toNumber,
      0,
    )
    .option('--weeks <count>', 'keep the last restore point of each of this many weeks', toNumber, 0)
    .option('--months <count>', 'keep the last restore point of each of this many months', toNumber, 0)
    .option('--years <count>', 'keep the last restore point of each of this many years', toNumber, 0)
    .option('--yes', 'delete them; without this they are only listed')
    .option(...jsonOption)
    .action(async (vm: string | undefined, flags: PointFlags & Retention & { yes?: boolean }) => {
      const { repository, last, days, weeks, months, years, yes } = flags;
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
        const [there, now] = [writable(first.repository), host.clock.now()];
        const pruning = (signal: AbortSignal): Promise<Point[]> =>
          prune(points, retention, now, {
            merger: mergerOf(host, there, { signal, onProgress: mergeLines(context, flags) }),
          });
        const unwanted = await disposable(points, retention, now, { merges: there.merging !== undefined });
        const doomed = unwanted.map(({ manifest: { vm: of, name } }) => ({
          uuid: of.uuid,
          name,
          vm: of.name,
        }));
        const work = () => withExplainedErrors(there, () => untilStopped(pruning));
        old.push(...(yes === true ? await notingDeletions(host, repository, there, doomed, work) : unwanted));
      }
      const names = old.map(({ manifest }) => ({ vm: manifest.vm, name: manifest.name }));
      const heading = yes === true ? 'Deleted:' : 'Would be deleted (do it with --yes):';
      const text =
        old.length === 0 ? 'There is nothing to delete.' : [heading, ...describeAll(old)].join('\n');
      answer(context, flags, { deleted: yes === true, points: names }, text);
    });
}

/** What a verification of these VMs downloads. Undefined for a repository. */
async function downloadOf(
  storage: Storage,
  found: readonly Points[],
  { repository: place, point }: FindOptions & { point?: string },
): Promise<number | undefined> {
  const points = found.flatMap(({ good }) =>
    good.filter(({ manifest }) => manifest.name === (point ?? manifest.name)),
  );
  if (points[0]?.seal === undefined) return undefined;
  if (point !== undefined) return points.reduce((sum, { seal }) => sum + (seal?.download ?? 0), 0);
  const uuids = new Set(points.map(({ manifest }) => manifest.vm.uuid));
  if ((await points[0].repository.vms()).length === uuids.size)
    return await storedInVault(points[0].repository);
  // That one has listed the other VMs too.
  const repository = await openForReading(storage, place);
  for (const uuid of uuids) await repository.pointNames(uuid);
  return await storedInVault(repository);
}

/** VMs that share a name get their UUID at the end of the line, so that the other columns stay where they are. */
function describeAll(points: readonly Point[]): string[] {
  const owners = new Map<string, Set<string>>();
  for (const { uuid, name } of points.map(({ manifest }) => manifest.vm))
    owners.set(name, (owners.get(name) ?? new Set<string>()).add(uuid));
  return points.map((point) => {
    const { uuid, name } = point.manifest.vm;
    return owners.get(name)?.size === 1 ? describe(point) : `${describe(point)}  uuid ${uuid}`;
  });
}

const describe = ({
  manifest: { vm, name, disks, consistency, leftOut = [] },
  kept,
  verified,
  seal,
}: Point): string =>
  [
    ...[
      vm.name,
      name,
      disks.map(({ target, stored, takes = stored }) => `${target} +${size(takes)}`).join(', '),
    ],
    consistency === 'clean' ? 'clean file systems' : 'as after a power cut',
    ...(leftOut.length === 0 ? [] : [`without ${leftOut.map(({ target }) => target).join(', ')}`]),
    ...(kept ? ['kept'] : []),
    ...(seal === undefined ? [] : [lockText(seal, Date.now())]),
    ...((verified?.problems.length ?? 0) > 0 ? ['damaged'] : []),
  ].join('  ');
