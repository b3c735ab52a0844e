import type { BackupWorkResult } from '../../../contract/backups/backupWork.ts';
import { isGap, leftOutText } from '../../../contract/backups/leftOut.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import { MiB, minuteMs } from '../../../util/units.ts';
import { asClause } from '../../../util/words.ts';
import { trackingMissed } from '../../backup/run/readDisks.ts';
import { whyLeftOut } from '../../cluster/vmware-access/obstacles.ts';
import { vmIn, withHost } from '../../cluster/vmware-access/reach.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { getsPasses } from '../../replicas/settings.ts';
import { onceNotBusy } from '../../util/onceNotBusy.ts';
import type { HostWatch } from '../hostWatch.ts';
import { advance, tell } from './advance.ts';
import { notesOnOtherHosts, repositoryOf } from './preconditions.ts';

/** What the work of a phase gets. */
export interface Step {
  host: Host;
  move: KvmMove;
  /** Of the host that it comes from. */
  watch: HostWatch | undefined;
  signal: AbortSignal;
  show: (step: string, share?: number) => void;
}

/** Backs the VM up, without the limits of jobs: all disks, at full speed, and nothing is deleted. Waits while it is busy. */
export async function pass(
  step: Step,
  what: string,
  { freeze = true, readAll = false } = {},
): Promise<BackupWorkResult<'back-up'> & { seconds: number }> {
  const { host, move, signal, show } = step;
  // A move compares every block once, and its last pass runs while the VM is off.
  const params = {
    folder: await repositoryOf(step),
    vm: move.uuid,
    limit: 0,
    freeze,
    readAll,
    skipsCheck: true,
  };
  return await givingWay(step, async () => {
    show(what);
    const start = host.clock.elapsed();
    const result = await host.backupWork.do('back-up', params, {
      signal,
      onProgress: ({ share }) => show(what, share),
    });
    return { ...result, seconds: (host.clock.elapsed() - start) / 1000 };
  });
}

/** Work on a repository gives way to other work, and to each start of a VM. */
async function givingWay<T>(
  { host, signal, show }: Step,
  work: () => Promise<T>,
  withinMs = Number.POSITIVE_INFINITY,
): Promise<T> {
  const until = host.clock.elapsed() + withinMs;
  return await onceNotBusy(work, async (error) => {
    if (host.clock.elapsed() > until) throw error;
    show(toErrorInfo(error).message);
    await host.clock.sleep(2000, signal);
  });
}

/** For each disk of a point: why it was read whole, or undefined if its change tracking was trusted. */
export async function whyReadWhole(step: Step, point: string): Promise<(string | undefined)[]> {
  const { host, move, signal } = step;
  const { points } = await host.backupWork.do(
    'points',
    { folder: await repositoryOf(step), vm: move.uuid },
    { signal },
  );
  return points.find(({ name }) => name === point)?.disks.map(({ readAll }) => readAll) ?? [undefined];
}

/** To unregister the VM, and to define and start it on KVM. */
const switchS = 5;
/** A host without the memory for a test boot is busy too, and may stay so. */
const bootWaitMs = 10 * minuteMs;

/** Copies the VM while it runs, until little changes, and test-boots it. Changes nothing about the VM. */
export async function copy(step: Step): Promise<void> {
  const { host, move, signal, show } = step;
  try {
    const vm = await withHost(host, move.from, async ({ vmware }) =>
      vmIn(await vmware.state(), move, move.from),
    );
    const lost = vm.disks.find((disk) => disk.shared || whyLeftOut({ power: 'off' }, disk) !== undefined);
    if (lost !== undefined) {
      throw new MinimeError({
        kind: 'unsupported',
        message: `The disk ${lost.slot} of ${vm.name} cannot be moved: it is a LUN, or other VMs share it.`,
        remedy: 'Detach it, move the VM, and attach it on KVM.',
      });
    }
    let last = await pass(step, 'Copying its disks', { readAll: true });
    const hasMissed = (await whyReadWhole(step, last.point.name)).includes(trackingMissed);
    const rate = last.read / last.seconds;
    const whole = last.read;
    for (
      let round = 0;
      round < 3 && (round === 0 || (last.read > 256 * MiB && last.read < whole / 2));
      round++
    )
      last = await pass(step, 'Copying what has changed');
    const at = { folder: await repositoryOf(step), vm: move.uuid, point: last.point.name };
    const readsAll = (await whyReadWhole(step, at.point)).find(Boolean);
    const late = vm.power === 'off' ? [] : vm.disks.filter(({ independent }) => independent);
    const notes = [
      ...(readsAll === undefined
        ? []
        : [`Its disks are read whole while it is down, because ${asClause(readsAll)}.`]),
      ...(hasMissed
        ? [
            'Its change tracking had missed changes. So the switch reads its disks whole again, before the shutdown.',
          ]
        : []),
      ...(await notesOnOtherHosts(host, move)),
      ...((await getsPasses(host, move.uuid))
        ? ['Its replica ends with the switch. On local disks of KVM, it needs a new one.']
        : []),
      ...late.map(({ slot }) => `${slot} is independent, so it is copied only while the VM is down.`),
      ...(vm.hasTools || vm.power === 'off'
        ? []
        : ['It has no VMware Tools. After you switch, shut it down from within.']),
      ...(await notesOfRestore(step, at)),
    ];
    show('Testing whether it boots');
    const onProgress = ({ share }: { share: number }): void => show('Testing whether it boots', share);
    const boot = await givingWay(
      step,
      () => host.backupWork.do('test-boot', at, { signal, onProgress }),
      bootWaitMs,
    );
    const lateS = late.reduce((sum, { size }) => sum + size, 0) / Math.max(rate, 20 * MiB);
    await advance(host, move, {
      phase: 'ready',
      boot,
      notes,
      trackingChecked: hasMissed ? undefined : true,
      stuck: undefined,
      forecastS: Math.ceil(last.seconds + lateS + switchS),
    });
  } catch (error) {
    signal.throwIfAborted();
    await advance(host, move, { phase: 'failed', error: toErrorInfo(error) });
    tell(
      host,
      `${move.name} could not be copied for its move to KVM. The move has not changed it.`,
      toErrorInfo(error),
    );
  }
}

/** Also proves that the restore is possible, as far as this host can tell for another. */
async function notesOfRestore(
  { host, move, signal }: Step,
  at: { folder: string; vm: string; point: string },
): Promise<string[]> {
  const params = { ...at, to: { kind: 'in-place', folder: move.folder, start: 'at-once' } as const };
  try {
    return (await host.backupWork.do('preview-restore', { ...params, ofMove: true }, { signal })).notes;
  } catch (error) {
    if (move.to === (await nodeNameOf(host))) throw error;
    return [];
  }
}

/** Throws `storage` unless the point has every disk. */
export function mustBeWhole({ point: { leftOut = [] } }: BackupWorkResult<'back-up'>): void {
  const gap = leftOut.find(isGap);
  if (gap !== undefined)
    throw new MinimeError({
      kind: 'storage',
      message: leftOutText(gap),
      remedy: 'Fix that, and begin the move again.',
    });
}
