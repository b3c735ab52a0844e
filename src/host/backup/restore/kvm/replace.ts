import { heldAutostartOf } from '../../../cluster/vmware-access/autostart.ts';
import { keptAutostartNotes } from '../../../copies/notes.ts';
import { withOrder } from '../../../copies/order.ts';
import type { Host } from '../../../host.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { notPastDamage } from '../gaps.ts';
import { missingAtStart, mustBeAccepted } from './refusal.ts';
import { carryOut, type Decided } from './replace/carryOut.ts';
import { checkReplacement, mustHaveDevices, type Situation } from './replace/check.ts';
import { formerPathOf, layOut, replacedFiles } from './replace/layout.ts';
import { previewNotes } from './replace/preview.ts';
import type { Replacement, ReplacementOptions } from './replace/replacement.ts';
import { describe, type Plan } from './restorePlan.ts';
import { unshared } from './unshared.ts';

/**
 * Rolls a VM back to a point, or brings it back on this host if it was deleted. The disks are restored to new
 * files, and only when all are complete is the VM defined with them, in one step. So if cut short, the VM has
 * either all its present disks or all the restored ones. With `options.disks` only these disks are rolled
 * back, and the rest of the VM stays as it is. `into`: default is the present folder of each disk.
 */
export async function planReplacement(
  host: Host,
  source: Source,
  into: string | undefined,
  options: ReplacementOptions,
): Promise<Plan<Replacement>> {
  const { uuid, name } = source.point.manifest.vm;
  if (source.pastDamage !== undefined && (await host.hypervisor.vms()).some((each) => each.uuid === uuid))
    throw notPastDamage(
      `replace the disks of ${name}`,
      'Restore it as a new VM, or only its disks, and check them first.',
    );
  const situation = await checkReplacement(host, source, options);
  const { vm, present, cause, isArriving } = situation;
  const autostart = present === undefined ? await keptAutostartNotes(host, vm, isArriving) : [];
  const layout = await layOut(host, source, situation, into, options);
  const { files, planned } = layout;
  await mustBeAccepted(host, source.images, { name: vm.name, xml: planned.xml }, options);
  if (options.preview === true) await mustHaveDevices(host, vm, planned);
  const made = [...files, ...layout.media].map(({ path }) => path);
  const missing = present === undefined && !isArriving ? await missingAtStart(source, planned.xml, made) : [];
  const former = await formerPathOf(source, situation, layout);
  const replaced = await replacedFiles(source, present, { xml: planned.xml, files });
  const result: Replacement = {
    disks: files.map(describe),
    vm,
    replaced: await unshared(host, vm.uuid, replaced),
    notes: previewNotes(situation, layout, { autostart, missing, former }),
  };
  const hasAutostart = await getsAutostart(host, situation, options);
  const decided: Decided = { source, options, situation, layout, former, hasAutostart, result };
  return {
    result,
    carryOut: () =>
      withOrder(host, { ...vm, generation: options.generation }, cause, (order) =>
        carryOut(host, decided, order),
      ),
  };
}

/** True if the admin has asked for autostart, or if the copy that is the VM until now has it. */
async function getsAutostart(
  host: Host,
  { vm, present, cause, replacing, isOutdated, hadAutostart }: Situation,
  options: ReplacementOptions,
): Promise<boolean> {
  const held = replacing.isOfVmware && cause === 'restore' ? await heldAutostartOf(host, vm.uuid) : undefined;
  if (options.autostart === true) return true;
  return present === undefined || isOutdated ? held !== undefined || hadAutostart : present.autostart;
}
