import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallParams } from '../../../contract/host-api/dispatchProtocol.ts';
import { isDisk } from '../../../contract/vm/passedDevice.ts';
import { outdatedDefinition, type StartOutcome } from '../../../contract/vm/startOutcome.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { withTimeout } from '../../../util/time.ts';
import type { Definition } from '../../cluster/quorum-disk/format.ts';
import { verifyDefinition } from '../../cluster/quorum-disk/verifyDefinition.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import {
  forgetStarting,
  gaveUpSince,
  noteStarting,
  type StartingVm,
  startingVms,
} from '../../cluster/run-files/starting.ts';
import { mustBeTheVm } from '../../copies/gate.ts';
import { rememberAutostart } from '../../copies/rememberedAutostart.ts';
import { saveOutdatedHere } from '../../copies/saveDefinition.ts';
import type { Host } from '../../host.ts';
import { nodeNameOf } from '../../host.ts';
import { type DiskLayer, ordinaryMemory, type VmContent, type VmRecord } from '../../ports/hypervisor.ts';
import { mustNotHaveOtherFile } from '../../protection/portability/sameFile.ts';
import { copyIdOf } from '../../store/register/entry.ts';
import { dropDefinition } from '../stale-definitions/dropDefinition.ts';
import { reasonToKeepArriving } from './arriving.ts';
import { prepareMs } from './limits.ts';
import { noteHomeEarly } from './noteHome.ts';
import { patiently, reasonOf, startDefined, superviseAbandonedStart } from './superviseStart.ts';
import { needsReplica, takeReplica } from './takeReplica.ts';

/**
 * Whether a VM is on this host before its start. `arriving` means that another host is migrating the VM here,
 * or may be, so the VM is not confirmed to be off.
 */
type Presence = { state: 'active' | 'off' } | { state: 'arriving'; reason: string };

/**
 * Finds out whether the VM is active here, according to the hypervisor or because it has a process. Rejects
 * if the hypervisor does not answer and there is no process.
 */
export async function presenceHere(host: Host, uuid: string): Promise<Presence> {
  const { hypervisor, clock } = host;
  const message = 'libvirt does not answer on this host.';
  const listed = withTimeout(hypervisor.vms(), prepareMs, { clock, message });
  // This only prevents an unhandled rejection while we look for the process. The error is handled below.
  listed.catch(() => undefined);
  const hasProcess = (await hypervisor.processes()).includes(uuid);
  let vm: VmRecord | undefined;
  try {
    vm = (await listed).find((each) => each.uuid === uuid);
  } catch (error) {
    if (hasProcess) return { state: 'active' };
    throw error;
  }
  if (vm?.incoming === true) return await settleIncoming(host, vm);
  return hasProcess ? { state: 'active' } : presenceOf(vm);
}

const presenceOf = (vm: VmRecord | undefined): Presence => ({
  state: vm !== undefined && isActive(vm.state) ? 'active' : 'off',
});

/**
 * Handles a VM that the hypervisor is receiving by live migration. If no host can be sending the VM, it is
 * destroyed, so that it can start afresh.
 */
async function settleIncoming(host: Host, { uuid, name }: VmRecord): Promise<Presence> {
  const reason = await reasonToKeepArriving(host, uuid);
  if (reason !== undefined) return { state: 'arriving', reason };
  // The VM may have arrived while the other hosts were asked.
  const latest = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  if (latest?.incoming !== true) return presenceOf(latest);
  host.log.warn({ vm: name }, 'dropping an incoming VM, so that it can start here');
  await host.hypervisor.destroy(uuid);
  return { state: 'off' };
}
