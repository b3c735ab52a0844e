import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { StartOutcome } from '../../../contract/vm/startOutcome.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { withTimeout } from '../../../util/time.ts';
import { startOnKvm } from '../../copies/gate.ts';
import type { Host } from '../../host.ts';
import { replicaSources } from '../../replicas/records.ts';
import type { NamedVm } from '../../store/register/entry.ts';

const lookEveryMs = 1000;
/** How long a start waits for libvirt to come back. After that it fails, and another host may take the VM. */
const restartMs = 20_000;

/**
 * Starts a VM that is defined here, and resolves with the outcome. If libvirt ends during the start, nobody
 * learns the result. So once libvirt answers again, the VM is started again only if it neither runs nor is
 * about to.
 */
export const startDefined = (host: Host, { uuid, name }: NamedVm, timeoutS: number): Promise<StartOutcome> =>
  supervised(host, uuid, timeoutS, (signal) =>
    patiently(
      host,
      async (isAgain) => {
        if (!isAgain) await mustHaveNewestDisks(host, uuid);
        // Before a repetition, the earlier start may have succeeded although libvirt ended.
        if (!isAgain || !(await comesUpByItself(host, uuid, signal)))
          await startOnKvm(host, { uuid, name }, signal);
      },
      signal,
    ),
  );

/**
 * Rejects if a disk of a replicated VM is older than its replica. This must be found before the start: the
 * first write of the guest would hide that the disk was set back, and the replica would then follow that
 * disk.
 */
async function mustHaveNewestDisks(host: Host, uuid: string): Promise<void> {
  // `writtenAt` has the times of the disks at a recent pass. Without it, there is nothing to compare with.
  const check = async (): Promise<ErrorInfo | undefined> =>
    (await replicaSources.read(host, uuid))?.writtenAt &&
    (await host.backupWork.do('check-own-disks', { vm: uuid })).fault;
  // A check that cannot be made keeps no VM down.
  const fault = await check().catch((error: unknown) =>
    host.log.warn({ error, uuid }, 'cannot check the age of disks'),
  );
  if (fault !== undefined) throw new MinimeError(fault);
}

/**
 * Repeats work that failed only because libvirt was not there, since libvirt restarts within seconds. Such a
 * failure says nothing about the VM, so it must not count as a failed start. `isAgain` is true for each
 * repetition.
 */
export async function patiently<T>(
  { clock, log }: Host,
  work: (isAgain: boolean) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  let until: number | undefined;
  for (;;) {
    try {
      return await work(until !== undefined);
    } catch (error) {
      if (toErrorInfo(error).kind !== 'unreachable') throw error;
      // The wait counts from the first failure, because libvirt may end long after a slow start has begun.
      until ??= clock.elapsed() + restartMs;
      if (clock.elapsed() >= until) throw error;
      log.warn({ error }, 'waiting for libvirt to start a VM');
    }
    await clock.sleep(lookEveryMs, signal);
  }
}

/** Supervises a VM that has a process already: the program that started it has died. */
export const comesUp = (host: Host, uuid: string, timeoutS: number): Promise<StartOutcome> =>
  supervised(host, uuid, timeoutS, (signal) => untilRunning(host, uuid, signal));

async function untilRunning(host: Host, uuid: string, signal: AbortSignal): Promise<void> {
  if (await comesUpByItself(host, uuid, signal)) return;
  throw new MinimeError({ kind: 'tool-failed', message: 'It ended before it ran.' });
}

/** Waits for a VM that is being started. True as soon as it runs, and false as soon as it is off. */
async function comesUpByItself(host: Host, uuid: string, signal: AbortSignal): Promise<boolean> {
  for (;;) {
    const vm = (await host.hypervisor.vms()).find((one) => one.uuid === uuid);
    if (vm?.state === 'running') return true;
    const isActiveYet = vm !== undefined && isActive(vm.state);
    if (!isActiveYet && !(await host.hypervisor.processes()).includes(uuid)) return false;
    await host.clock.sleep(lookEveryMs, signal);
  }
}

/**
 * Runs `begin` with a time limit. If it fails or hangs, powers the VM off. The outcome is `failed` only if
 * `begin` failed in time and the VM is confirmed to be off; a timeout, or a VM that may still run, is `hung`.
 */
async function supervised(
  host: Host,
  uuid: string,
  timeoutS: number,
  begin: (signal: AbortSignal) => Promise<void>,
): Promise<StartOutcome> {
  const giveUp = new AbortController();
  const start = begin(giveUp.signal);
  try {
    await withTimeout(start, timeoutS * 1000, { clock: host.clock });
    return { outcome: 'running' };
  } catch (error) {
    const hung = error instanceof MinimeError && error.kind === 'timeout';
    giveUp.abort();
    const stopped = await stop(host, uuid);
    const reason = hung ? `It did not start within ${timeoutS} s.` : reasonOf(error);
    if (stopped === true && !hung) return { outcome: 'failed', reason };
    const doubt = stopped === true ? '' : ` ${stopped}`;
    return { outcome: 'hung', reason: `${reason}${doubt}`, stopped: stopped === true };
  }
}

/** True if the VM is confirmed off, else the reason why it is not. */
async function stop(host: Host, uuid: string): Promise<true | string> {
  try {
    await host.hypervisor.destroy(uuid);
    return true;
  } catch (error) {
    host.log.error({ error, uuid }, 'cannot stop a VM whose start failed');
    return reasonOf(error);
  }
}

export function reasonOf(error: unknown): string {
  const { message, cause } = toErrorInfo(error);
  return cause === undefined ? message : `${message} ${cause}`;
}
