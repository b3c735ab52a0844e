import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import { explained } from '../../../adapters/linux/libvirt/explained.ts';
import { noteFailedStart } from '../../../cluster/run-files/failedStarts.ts';
import { releaseIfHeldBack } from '../../../cluster/run-files/retries.ts';
import { mustKeepPledge } from '../../../cluster/survey/pledges.ts';
import { mustAcceptVms, startOnKvm } from '../../../copies/gate.ts';
import type { HeldOrder } from '../../../copies/order.ts';
import type { Host } from '../../../host.ts';
import type { Images } from '../../images/images.ts';

/**
 * If the guest has not shut down by then, its power is cut. That is safe: its old disks are left as they are,
 * and it gets new ones.
 */
const shutdownMs = 60_000;
const lookMs = 500;

interface Vm {
  uuid: string;
  name: string;
}

/**
 * Rejects with `conflict` if the VM runs, and is known not to start with this definition. `made`: files that will be
 * there by then. A VM that is off is rolled back all the same: the admin can then change its definition.
 */
export async function mustStartAgain(
  host: Host,
  { forVms }: Images,
  { uuid, name, xml, made }: Vm & { xml: string; made: readonly string[] },
): Promise<void> {
  if (await isDown(host, uuid)) return;
  const message = `${name} was not rolled back, because it would not start again. It keeps running.`;
  await mustKeepPledge(host, name).catch((error: unknown) => {
    throw new MinimeError({ ...toErrorInfo(error), kind: 'conflict', message });
  });
  const lacking = (await forVms?.lacks(xml, made)) ?? [];
  if (lacking.length === 0) return;
  throw new MinimeError({
    kind: 'conflict',
    message,
    cause: `It would need what this host lacks: ${lacking.join(', ')}.`,
    remedy: 'Provide that. Or shut the VM down, roll it back, and change its definition before you start it.',
  });
}

/**
 * Shuts a VM down if it runs here, then runs `work`. True if it was running, and the caller has to start it. If `work`
 * fails, the VM is started before this rejects; if it stays off, the error says so.
 */
export async function whileOff(
  host: Host,
  vm: Vm,
  order: HeldOrder,
  work: () => Promise<void>,
): Promise<boolean> {
  if (await isDown(host, vm.uuid)) {
    await work();
    return false;
  }
  await order.wishStart();
  try {
    await turnOff(host, vm.uuid);
    await work();
    return true;
  } catch (error) {
    await startUnlessOn(host, vm).catch((failure: unknown) => {
      // Such as a majority that is missing for the moment.
      if (toErrorInfo(failure).kind === 'busy') order.leaveToAgent();
      throw leftOff(vm.name, error, failure);
    });
    throw error;
  }
}

/** The agent keeps trying to start a VM that should run, and may come first. */
export const startUnlessOn = (host: Host, vm: Vm): Promise<void> =>
  host.exclusively(`start-${vm.uuid}`, async () => {
    if (!(await isDown(host, vm.uuid).catch(() => true))) return;
    await startOnKvm(host, vm).catch(async (error: unknown) => {
      await noteFailedStart(host, vm, error);
      throw error;
    });
    await releaseIfHeldBack(host, vm.uuid);
  });

/** Starts a restored VM that did not run on this host before. The host may have entered maintenance meanwhile. */
export async function startIfAccepted(host: Host, vm: Vm): Promise<void> {
  await mustAcceptVms(host, vm.name).catch(async (error: unknown) => {
    await noteFailedStart(host, vm, error);
    throw error;
  });
  await startUnlessOn(host, vm);
}

async function turnOff(host: Host, uuid: string): Promise<void> {
  const { hypervisor, clock } = host;
  // If libvirt does not answer for a moment, the guest may shut down all the same, so only its state counts.
  await hypervisor.shutdown(uuid).catch(() => undefined);
  for (const deadline = clock.elapsed() + shutdownMs; clock.elapsed() < deadline; await clock.sleep(lookMs)) {
    if (await isDown(host, uuid).catch(() => false)) return;
  }
  await hypervisor.destroy(uuid);
}

async function isDown({ hypervisor }: Host, uuid: string): Promise<boolean> {
  const vm = (await hypervisor.vms()).find((each) => each.uuid === uuid);
  return vm === undefined || isOff(vm.state);
}

const leftOff = (name: string, error: unknown, failure: unknown): MinimeError =>
  new MinimeError({
    kind: toErrorInfo(error).kind,
    message: `The roll-back of ${name} failed, and it could not be started again. It is off.`,
    cause: `The roll-back: ${toErrorInfo(error).message} The start: ${toErrorInfo(failure).message}`,
    remedy: `${toErrorInfo(failure).kind === 'busy' ? 'Minime starts it as soon as it can.' : 'Fix the cause, then start it.'} Its former disks are still there.`,
  });

/** `replaced`: files of its former disks. */
export const notStarted = (
  name: string,
  replaced: readonly string[],
  error: unknown,
  isLeftToAgent = false,
): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: `${name} has its restored disks, but does not start. It is off.`,
    cause: [error instanceof Error ? error.message : String(error), toErrorInfo(error).cause]
      .join(' ')
      .trim(),
    remedy: `${isLeftToAgent ? 'Minime starts it as soon as it can.' : `${toErrorInfo(explained(error)).remedy ?? 'Fix the cause.'} Then start it.`}${replaced.length === 0 ? '' : ` Its former disks are still there: ${replaced.join(', ')}.`}`,
  });
