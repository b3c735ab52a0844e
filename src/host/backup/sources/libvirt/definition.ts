import { disksFromPoints } from '../../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import type { Host } from '../../../host.ts';
import type { VmRecord } from '../../../ports/hypervisor.ts';

/** The VM of this host with this name or UUID. Rejects if there is none, or if it cannot be backed up now. */
export async function vmToBackUp(host: Host, name: string): Promise<VmRecord> {
  const vm = (await host.hypervisor.vms()).find((each) => each.name === name || each.uuid === name);
  if (vm === undefined)
    throw new MinimeError({ kind: 'not-found', message: `There is no VM ${name} on this host.` });
  if (disksFromPoints(vm.spec.disks).length > 0) throw beingRestored(vm.name);
  if (vm.state === 'running' || vm.state === 'paused' || isOff(vm.state)) return vm;
  throw new MinimeError({
    kind: 'conflict',
    message: `The VM ${vm.name} cannot be backed up in its present state (${vm.state}).`,
    remedy: 'Try again when it runs or is off.',
  });
}

const beingRestored = (name: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `${name} still runs from its restore point, so it is not backed up yet.`,
    remedy: 'It is backed up once its disks are copied, which happens while it runs.',
  });
