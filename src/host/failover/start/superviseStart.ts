import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { StartOutcome } from '../../../contract/vm/startOutcome.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { withTimeout } from '../../../util/time.ts';
import { startOnKvm } from '../../copies/gate.ts';
import type { Host } from '../../host.ts';
import { replicaSources } from '../../replicas/records.ts';
import type { NamedVm } from '../../store/register/entry.ts';

/*
 * This file starts a VM that is already defined here, and watches the start until its outcome is known.
 * `startVm` and the admin's start from a replica use it. After a start that fails or hangs, it tries to power
 * the VM off. Another host may try only if the outcome confirms that the VM is off.
 */

const pollMs = 1000;
/** How long a start waits for libvirt to come back. After that it fails, and another host may take the VM. */
const restartMs = 20_000;

/**
 * Starts a VM that is defined here, and resolves with the outcome. If libvirt ends during the start, the
 * start is repeated once libvirt is back. `isGuest`: see `startOnKvm`.
 */
export function startDefined(
  host: Host,
  { uuid, name }: NamedVm,
  timeoutS: number,
  isGuest = false,
): Promise<StartOutcome> {
  return supervised(host, uuid, timeoutS, (signal) => {
    const attempt = async (isRetry: boolean): Promise<void> => {
      // The earlier attempt may have started the VM although libvirt ended before it could answer.
      if (isRetry && (await comesUpByItself(host, uuid, signal))) return;
      if (!isRetry) await mustHaveNewestDisks(host, uuid);
      await startOnKvm(host, { uuid, name }, signal, isGuest);
    };
    return patiently(host, attempt, signal);
  });
}

/**
 * Rejects if a disk of a replicated VM is older than its replica. This must be found before the start: the
 * first write of the guest would hide that the disk was set back, and the replica would then follow that
 * disk.
 */
async function mustHaveNewestDisks(host: Host, uuid: string): Promise<void> {
  const check = async (): Promise<ErrorInfo | undefined> => {
    // `writtenAt` has the times of the disks at a recent pass. The check needs these times to compare with.
    if ((await replicaSources.read(host, uuid))?.writtenAt === undefined) return undefined;
    return (await host.backupWork.do('check-own-disks', { vm: uuid })).fault;
  };
  // If the check itself fails, the VM starts all the same.
  const fault = await check().catch((error: unknown) =>
    host.log.warn({ error, uuid }, 'cannot check the age of disks'),
  );
  if (fault !== undefined) throw new MinimeError(fault);
}

/**
 * Repeats work that failed only because libvirt was not there, since libvirt restarts within seconds. Such a
 * failure says nothing about the VM, so it must not count as a failed start. `isRetry` is true for each
 * repetition.
 */
export async function patiently<T>(
  { clock, log }: Host,
  work: (isRetry: boolean) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  // `until` is the end of the wait for libvirt. It is undefined until the first attempt has failed.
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
    await clock.sleep(pollMs, signal);
  }
}

/** Supervises a VM that has a process already: the program that started it has died. */
export const superviseAbandonedStart = (host: Host, uuid: string, timeoutS: number): Promise<StartOutcome> =>
  supervised(host, uuid, timeoutS, (signal) => untilRunning(host, uuid, signal));

async function untilRunning(host: Host, uuid: string, signal: AbortSignal): Promise<void> {
  if (await comesUpByItself(host, uuid, signal)) return;
  throw new MinimeError({ kind: 'tool-failed', message: 'It ended before it ran.' });
}

/** Waits for a VM that is being started. True as soon as it runs, and false as soon as it is off. */
async function comesUpByItself(host: Host, uuid: string, signal: AbortSignal): Promise<boolean> {
  for (;;) {
    const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
    if (vm?.state === 'running') return true;
    const isListedAsActive = vm !== undefined && isActive(vm.state);
    if (!isListedAsActive && !(await host.hypervisor.processes()).includes(uuid)) return false;
    await host.clock.sleep(pollMs, signal);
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
    const hasTimedOut = error instanceof MinimeError && error.kind === 'timeout';
    giveUp.abort();
    const stopFailure = await powerOff(host, uuid);
    const reason = hasTimedOut ? `It did not start within ${timeoutS} s.` : reasonOf(error);
    if (stopFailure !== undefined)
      return { outcome: 'hung', reason: `${reason} ${stopFailure}`, stopped: false };
    return hasTimedOut ? { outcome: 'hung', reason, stopped: true } : { outcome: 'failed', reason };
  }
}

/** Powers the VM off. Resolves with undefined if it is confirmed off, or else with the reason. */
async function powerOff(host: Host, uuid: string): Promise<string | undefined> {
  try {
    await host.hypervisor.destroy(uuid);
    return undefined;
  } catch (error) {
    host.log.error({ error, uuid }, 'cannot stop a VM whose start failed');
    return reasonOf(error);
  }
}

/** Turns an error into the `reason` of an outcome: its message, followed by its cause. */
export function reasonOf(error: unknown): string {
  const { message, cause } = toErrorInfo(error);
  return cause === undefined ? message : `${message} ${cause}`;
}
