import { isGap } from '../../../contract/backups/leftOut.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { KvmFallback } from '../../../contract/vmware/vmwareSettings.ts';
import { readBackupSettings } from '../../backup/schedule/settings.ts';
import { utcTime } from '../../copies/words.ts';
import type { Host } from '../../host.ts';
import { hasAutostart } from '../hosts/autostart.ts';
import { kvmMoves } from '../hosts/settings.ts';
import { type Arriving, placeOnKvm, surveyLinux } from './kvmRoom.ts';
import type { Observation } from './observation.ts';
import type { PendingVm } from './state.ts';

/** By UUID: the last restore point, if it has every disk. */
export async function lastPoints(
  host: Host,
  repository: string,
): Promise<Map<string, { name: string; at: number }>> {
  const found = (await readBackupSettings(host)).settings.repositories.find(
    ({ name }) => name === repository,
  );
  if (found === undefined) return new Map();
  const { vms } = await host.backupWork.do('survey', { folder: found.folder }, {});
  return new Map(
    vms.flatMap(({ uuid, last }) => (last === undefined || last.leftOut?.some(isGap) ? [] : [[uuid, last]])),
  );
}

/** Enters the VM in the list of moves, from which a Linux host starts it. Resolves with a sentence about its loss. */
export async function handToKvm(
  host: Host,
  vm: PendingVm,
  {
    target,
    observation,
    arriving,
  }: { target: KvmFallback; observation: Observation; arriving: readonly Arriving[] },
  check: () => Promise<void>,
): Promise<{ to: string; loss: string }> {
  const { uuid, name, from, vmx } = vm;
  const [points, linux] = await Promise.all([lastPoints(host, target.repository), surveyLinux(host)]);
  const holder = linux.find(
    ({ survey }) =>
      survey?.defined?.includes(uuid) === true || survey?.running.some((each) => each.uuid === uuid),
  );
  const point = points.get(uuid);
  if (holder !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `${holder.name} has this VM already.`,
      remedy: 'Start it there.',
    });
  if (point === undefined)
    throw new MinimeError({
      kind: 'not-found',
      message: `${target.repository} has no whole restore point of it to start on KVM.`,
      remedy: `Bring ${from} back.`,
    });
  const place = placeOnKvm(linux, observation, [vm], arriving).get(uuid) ?? { whyNot: '' };
  if ('whyNot' in place)
    throw new MinimeError({
      kind: 'conflict',
      message: `Neither an ESXi host nor a Linux host can take it. ${place.whyNot}`,
      remedy: `Remove that cause, or bring ${from} back.`,
    });
  const to = place.host;
  const loss = `It starts on KVM from its restore point of ${utcTime(point.at)}. What it wrote later is only on its old disks.`;
  const move = {
    ...target,
    to,
    uuid,
    name,
    from,
    vmx,
    point: point.name,
    notes: [loss],
    offAt: vm.since,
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
