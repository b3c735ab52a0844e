import type { PointSummary } from '../../../contract/backups/backupStatus.ts';
import type { PointView } from '../../../contract/backups/backupWork.ts';
import { isGap } from '../../../contract/backups/leftOut.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { type KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { KvmFallback } from '../../../contract/vmware/vmwareSettings.ts';
import { readBackupSettings } from '../../backup/schedule/settings.ts';
import { hasAutostart } from '../../cluster/vmware-access/autostart.ts';
import { kvmMoves } from '../../cluster/vmware-access/settings.ts';
import { utcTime } from '../../copies/words.ts';
import type { Host } from '../../host.ts';
import { isPointOf, kvmCopyId, standingOf } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { type Arriving, placeOnKvm, surveyLinux } from './kvmRoom.ts';
import type { Observation } from './observation.ts';
import type { PendingVm } from './state.ts';

/**
 * For each of these UUIDs: the last restore point of the copy that is the VM, if it has every disk. `isForStart`: also passes
 * over those that are known to be damaged, which takes a process for each VM.
 */
export async function lastPoints(
  host: Host,
  repository: string,
  uuids: readonly string[],
  { isForStart = false } = {},
): Promise<Map<string, { name: string; at: number }>> {
  const found = (await readBackupSettings(host)).settings.repositories.find(
    ({ name }) => name === repository,
  );
  if (found === undefined) return new Map();
  const { vms } = await host.backupWork.do('survey', { folder: found.folder }, {});
  const record = await knownCopies(host);
  const usable = new Map<string, PointSummary>();
  for (const { uuid, last } of vms.filter((vm) => uuids.includes(vm.uuid))) {
    const current = record.get(uuid)?.current;
    // An earlier one may have the very data that a restore or a way back has discarded.
    const isGood = ({ at, name, verified }: PointView): boolean =>
      (isPointOf(current, { at }) || name === current?.point) && (verified?.problems.length ?? 0) === 0;
    const point =
      last === undefined || (isPointOf(current, last) && !isForStart)
        ? last
        : (await host.backupWork.do('points', { folder: found.folder, vm: uuid }, {})).points.findLast(
            isGood,
          );
    if (point !== undefined && point.leftOut?.some(isGap) !== true) usable.set(uuid, point);
  }
  return usable;
}

/** Enters the VM in the list of moves, from which a Linux host starts it. Resolves with a sentence about its loss. */
export async function handToKvm(
  host: Host,
  vm: PendingVm,
  {
    target,
    observation,
    arriving,
    offAt,
  }: {
    target: KvmFallback & Pick<KvmMove, 'replica'>;
    observation: Observation;
    arriving: readonly Arriving[];
    /** Its last sign of life. */
    offAt: number;
  },
  check: () => Promise<void>,
): Promise<{ to: string; loss: string }> {
  const { uuid, name, from, vmx } = vm;
  const [points, linux] = await Promise.all([
    lastPoints(host, target.repository, [uuid], { isForStart: true }),
    surveyLinux(host),
  ]);
  const holder = linux.find(
    ({ survey }) =>
      (survey?.defined?.includes(uuid) === true &&
        (survey.copyMarks === undefined ||
          standingOf(observation.copies.get(uuid), kvmCopyId(survey.copyMarks[uuid])) !== 'outdated')) ||
      survey?.running.some((each) => each.uuid === uuid),
  );
  const point = points.get(uuid);
  if (holder !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `${holder.name} has this VM already.`,
      remedy: 'Start it there.',
    });
  if (point === undefined && target.replica === undefined)
    throw new MinimeError({
      kind: 'not-found',
      message: `${target.repository} has no whole restore point of its present copy to start on KVM.`,
      remedy: `Bring ${from} back, or choose a restore point yourself.`,
    });
  const place = placeOnKvm(linux, observation, [vm], arriving).get(uuid) ?? { whyNot: '' };
  if ('whyNot' in place)
    throw new MinimeError({
      kind: 'conflict',
      message: `Neither an ESXi host nor a Linux host can take it. ${place.whyNot}`,
      remedy: `Remove that cause, or bring ${from} back.`,
    });
  const to = place.host;
  const loss = `It starts on KVM from its ${point === undefined ? 'replica' : `restore point of ${utcTime(point.at)}`}. What it wrote later is only on its old disks.${point === undefined ? ' On KVM it has no replica until you add one.' : ''}`;
  const move = {
    ...target,
    to,
    uuid,
    name,
    from,
    vmx,
    point: point?.name,
    notes: [loss],
    offAt,
    since: host.clock.now(),
  };
  const autostart = await hasAutostart(host, { vmx, autostart: false });
  await check();
  await kvmMoves.change(host.engine, (all) =>
    all.moves.some((each) => each.uuid === uuid && !['copying', 'ready', 'failed'].includes(each.phase))
      ? all
      : {
          moves: [
            ...all.moves.filter((each) => each.uuid !== uuid),
            { ...move, phase: 'starting', failover: true, was: { running: true, autostart } },
          ],
        },
  );
  return { to, loss };
}
