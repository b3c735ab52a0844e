import { MinimeError } from '../../../../../contract/errors.ts';
import { vmwareDiskSchema } from '../../../../../contract/vmware/vmwareState.ts';
import type { TakenSnapshot } from '../../../../ports/vmware.ts';
import { failure, garbled } from '../../wire/failures.ts';
import { propertyOf } from '../api/collector.ts';
import { devicesOf } from '../api/devices.ts';
import { absolutePath } from '../api/stateOf.ts';
import { vimCmd } from '../shell/tools.ts';
import { argument, type Context, vmOf } from './context.ts';
import { runTask } from './task.ts';

const snapshotMs = 900_000;
/** After this the Tools give up. The host must have time to report that, or it is still busy at the next try. */
const quiesceMs = 900_000;
/** A removal that the host refuses fails within this time. */
const refusalMs = 3000;
const usualMs = 2000;

export async function snapshot(
  context: Context,
  id: string,
  name: string,
  quiesce: boolean,
): Promise<TakenSnapshot> {
  const before = await vmOf(context, id);
  let made = '';
  await runTask(context, id, {
    what: `take a snapshot of ${before.name}`,
    command: vimCmd('vmsvc/snapshot.create', argument(id), argument(name), '', '0', quiesce ? '1' : '0'),
    kind: /createSnapshot/i,
    limitMs: snapshotMs + (quiesce ? quiesceMs : 0),
    usualMs,
    isDone: ({ snapshots }, hasEnded) => {
      made =
        snapshots.find((one) => one.name === name && !before.snapshots.some((old) => old.id === one.id))
          ?.id ?? '';
      return hasEnded && made !== '';
    },
  });
  const devices = await context.api.use((session) =>
    propertyOf(session, { type: 'VirtualMachineSnapshot', id: made }, 'config.hardware.device'),
  );
  const { datastores } = await context.inventory.state();
  const disks = devicesOf(devices).disks.map((disk) => ({
    ...disk,
    file: absolutePath(datastores, disk.file),
  }));
  const tree = context.inventory.objects.VirtualMachine.get(id)?.snapshot ?? [];
  const quiesced = tree.some((one) => one.id === made && one.quiesced);
  if (devices !== undefined && vmwareDiskSchema.array().safeParse(disks).success)
    return { id: made, disks, quiesced };
  throw garbled(context.name, `It does not describe the disks in the snapshot of ${before.name}.`);
}

export async function removeSnapshot(context: Context, id: string, snapshotId: string): Promise<void> {
  const { name } = await vmOf(context, id);
  const found = context.inventory.objects.VirtualMachine.get(id)?.snapshot.find(
    (one) => one.id === snapshotId,
  );
  if (found === undefined)
    throw failure(
      'not-found',
      `${name} on ${context.name} has no snapshot ${snapshotId}.`,
      'Look at it again.',
    );
  if (!found.name.startsWith(context.ownPrefix))
    throw new MinimeError({
      kind: 'not-permitted',
      message: `The snapshot ${found.name} of ${name} was not made by this cluster, so Minime does not remove it.`,
    });
  let looks = 0;
  await runTask(context, id, {
    what: `remove the snapshot ${found.name} of ${name}`,
    command: vimCmd('vmsvc/snapshot.remove', argument(id), argument(found.number)),
    kind: /snapshot\.remove|removeSnapshot/i,
    limitMs: snapshotMs,
    usualMs,
    isDone: ({ snapshots }, _hasEnded, ranMs) => {
      // On a slow host even the first look may be late, and it must still report a refusal.
      looks++;
      return !snapshots.some((one) => one.id === snapshotId) || (looks > 1 && ranMs > refusalMs);
    },
  });
}
