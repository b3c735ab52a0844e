import { z } from 'zod';
import { MinimeError } from '../../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import type { SnapshotChange } from '../../../../../contract/vm/vmSnapshot.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { parseJson } from '../../../../util/json.ts';
import { parseDomain } from '../definitions/domainXml.ts';
import { domainFailure } from '../failures.ts';
import type { Virsh } from '../virsh.ts';

/** libvirt writes the memory of the VM into its disk, which takes a while on slow storage. */
const changeMs = 30 * 60_000;
const checkpointMs = 60_000;

const bitmapsSchema = z.object({
  'format-specific': z.object({
    data: z.object({ bitmaps: z.array(z.object({ name: z.string() })).optional() }),
  }),
});

interface Tools {
  runner: Runner;
  virsh: Virsh;
}

/**
 * Takes, reverts to or deletes an internal snapshot of a VM. This is what libvirt 9.0 does while backups have
 * left a checkpoint (tested):
 *
 * | | VM is running | VM is off |
 * |---|---|---|
 * | take | works | refused |
 * | revert | **ends the VM** and fails: "Device has active dirty bitmaps" | fails with the same error |
 * | delete | works | refused |
 *
 * So we first delete checkpoints that are in the way, with their bitmaps. The next backup then reads the
 * whole disk and stores what has changed.
 */
export async function changeSnapshots(tools: Tools, uuid: string, change: SnapshotChange): Promise<void> {
  const id = vmUuidSchema.parse(uuid);
  const { runner, virsh } = tools;
  const isActive = (await virsh.list([])).has(id);
  // Makes sure that the snapshot exists before we delete checkpoints for it.
  if (change.what !== 'take') await virsh.run(['snapshot-info', id, `--snapshotname=${change.name}`]);
  if (!isActive || change.what === 'revert') await dropCheckpoints(tools, id, isActive);
  const argv = virsh.argv(argumentsFor(id, change));
  let result = await runner.run(argv, { timeoutMs: changeMs });
  if (change.what === 'revert' && result.stderr.includes('dirty bitmaps')) {
    // The bitmap of the last backup, which libvirt does not list. What the VM has done since is given up anyway.
    if ((await virsh.list([])).has(id)) await virsh.run(['destroy', id], checkpointMs);
    await removeBitmaps(runner, virsh, id);
    result = await runner.run(argv, { timeoutMs: changeMs });
  }
  if (result.code === 0) return;
  virsh.mustBeReachable(result);
  throw domainFailure(argv, result);
}

function argumentsFor(uuid: string, change: SnapshotChange): string[] {
  switch (change.what) {
    case 'take':
      return [
        'snapshot-create-as',
        uuid,
        `--name=${change.name}`,
        // libvirt does not accept an empty description.
        ...(change.description === '' ? [] : [`--description=${change.description}`]),
        '--atomic',
      ];
    case 'revert':
      return ['snapshot-revert', uuid, `--snapshotname=${change.name}`];
    case 'delete':
      return ['snapshot-delete', uuid, `--snapshotname=${change.name}`];
  }
}

/** Rejects if a checkpoint cannot be deleted: reverting would then end a running VM. */
async function dropCheckpoints({ runner, virsh }: Tools, uuid: string, isActive: boolean): Promise<void> {
  const listed = await virsh.run(['checkpoint-list', uuid, '--name', '--topological']);
  const names = listed.split('\n').flatMap((line) => (line.trim() === '' ? [] : [line.trim()]));
  // Deletes each one before its parent.
  for (const name of names.reverse()) {
    const which = ['checkpoint-delete', uuid, `--checkpointname=${name}`];
    await virsh.run(isActive ? which : [...which, '--metadata'], checkpointMs);
  }
  if (!isActive) await removeBitmaps(runner, virsh, uuid);
}

/** libvirt does not delete the bitmaps of a VM that is off. */
async function removeBitmaps(runner: Runner, virsh: Virsh, uuid: string): Promise<void> {
  const [xml] = (await virsh.inactiveXml([uuid])).values();
  if (xml === undefined) throw new MinimeError({ kind: 'not-found', message: `libvirt has no VM ${uuid}.` });
  for (const { device, source } of parseDomain(xml).disks) {
    if (device !== 'disk' || source?.kind !== 'file') continue;
    const info = await runner.must(['qemu-img', 'info', '--output=json', source.path], {
      timeoutMs: checkpointMs,
    });
    for (const name of bitmapsIn(info))
      await runner.must(['qemu-img', 'bitmap', '--remove', source.path, name], { timeoutMs: checkpointMs });
  }
}

/** Bitmap names from the output of `qemu-img info`. Only qcow2 images have any. */
export function bitmapsIn(info: string): string[] {
  const found = bitmapsSchema.safeParse(parseJson(info)).data;
  return (found?.['format-specific'].data.bitmaps ?? []).map(({ name }) => name);
}
