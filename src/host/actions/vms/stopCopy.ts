import { MinimeError } from '../../../contract/errors.ts';
import type { CopyStop, NamedCopy } from '../../../contract/vm/copies.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { withHost } from '../../cluster/vmware-access/reach.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { kvmCopyId, standingOf, vmwareCopyId, vmxOfCopy } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { readEntry } from '../../store/register/register.ts';

/**
 * Stops a copy that is not the VM. A power action goes by UUID: it would record that the VM is to stay off, and might hit
 * the VM itself.
 */
export async function stopCopy(host: Host, request: CopyStop & { by?: string | undefined }): Promise<void> {
  const { copy, action, by } = request;
  // A second writer must be stopped without a majority too.
  const entry = await readEntry(host, copy).catch(async () => (await knownCopies(host)).get(copy.uuid));
  const standing = standingOf(entry, copy.id);
  if (standing === 'current' || standing === 'pending') {
    throw new MinimeError({
      kind: 'conflict',
      message: `The copy of ${copy.name} on ${copy.host} is the VM now, so it was not stopped.`,
      remedy: 'To stop the VM itself, use its own actions.',
    });
  }
  const stop = vmxOfCopy(copy.id) === undefined ? stopOnKvm : stopOnVmware;
  if (!(await stop(host, request))) return;
  const text = `${copy.name}: its ${standing} copy on ${copy.host} was ${action === 'force-off' ? 'forced off' : 'asked to shut down'}.`;
  await noteEvent(host, { kind: 'vm-power', severity: 'info', text, by });
}

/** False if it was off already. */
async function stopOnKvm(host: Host, { copy, action }: CopyStop): Promise<boolean> {
  const { hypervisor } = host;
  const vm = (await hypervisor.vms()).find(
    ({ uuid, spec }) => uuid === copy.uuid && kvmCopyId(spec.copyMark) === copy.id,
  );
  if (vm === undefined || copy.host !== (await nodeNameOf(host))) throw notThere(copy);
  if (isOff(vm.state)) return false;
  await (action === 'force-off' ? hypervisor.destroy(vm.uuid) : hypervisor.shutdown(vm.uuid));
  return true;
}

const stopOnVmware = (host: Host, { copy, action }: CopyStop): Promise<boolean> =>
  withHost(host, copy.host, async ({ vmware }) => {
    const vm = (await vmware.state()).vms.find(
      ({ uuid, vmx }) => uuid === copy.uuid && vmwareCopyId(vmx) === copy.id,
    );
    if (vm === undefined) throw notThere(copy);
    if (vm.power !== 'on') return false;
    await (action === 'force-off' ? vmware.powerOff(vm.id) : vmware.shutdown(vm.id));
    return true;
  });

const notThere = ({ host, name }: NamedCopy): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `This copy of ${name} was not found on ${host}, so nothing was stopped.`,
    remedy: 'It may have been removed or replaced. Look again.',
  });
