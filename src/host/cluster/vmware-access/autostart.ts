import { z } from 'zod';
import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import { autostartEntrySchema, type VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import type { Host } from '../../host.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';
import type { Reached } from './reach.ts';

const heldSchema = z.object({
  uuid: z.string(),
  vmx: z.string(),
  autostartEntry: autostartEntrySchema.optional(),
});
export type HeldAutostart = z.infer<typeof heldSchema>;

/** The autostart that Minime has taken from VMs, or that has not followed them to another host yet. The keeper gives it back. */
export const heldAutostarts = new SharedDocument(
  'esxi-autostart',
  z.object({ vms: z.array(heldSchema) }),
  { vms: [] },
  'The list of VMware VMs with autostart',
);

/** True if the admin gave it autostart, also while Minime holds that. */
export const hasAutostart = async (host: Host, vm: Pick<VmwareVm, 'vmx' | 'autostart'>): Promise<boolean> =>
  vm.autostart || (await heldAutostarts.read(host.engine)).vms.some(({ vmx }) => vmx === vm.vmx);

/** For a VM without `autostartEntry`, keeps the one that is recorded. */
export async function holdAutostart(host: Host, ...vms: HeldAutostart[]): Promise<void> {
  await heldAutostarts.change(host.engine, (all) => {
    const held = new Map(all.vms.map((each) => [each.vmx, each]));
    for (const { uuid, vmx, autostartEntry = held.get(vmx)?.autostartEntry } of vms)
      held.set(vmx, { uuid, vmx, autostartEntry });
    const next = { vms: [...held.values()] };
    return isSameJson(all, next) ? all : next;
  });
}

export async function forgetAutostart(host: Host, vmx: string): Promise<void> {
  await heldAutostarts.change(host.engine, ({ vms }) => ({ vms: vms.filter((each) => each.vmx !== vmx) }));
}

/** Records the autostart of a VM, then switches it off. May be repeated. */
export async function takeAutostart({ host, vmware }: Reached, vm: VmwareVm): Promise<void> {
  if (!vm.autostart) return;
  await holdAutostart(host, vm);
  await vmware.setAutostart(vm.id, false);
}

/** For a restore, which hands it on to the new copy. */
export const heldAutostartOf = async (host: Host, uuid: string): Promise<HeldAutostart | undefined> =>
  (await host.config()) && (await heldAutostarts.read(host.engine)).vms.findLast((vm) => vm.uuid === uuid);
