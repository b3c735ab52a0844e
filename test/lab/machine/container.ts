import { spawn } from 'node:child_process';
import { open, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { stallLimitS } from '../../support/progress.ts';
import { type CommandOptions, type CommandResult, run } from '../command.ts';
import type { Image } from '../image/image.ts';
import {
  hostDirectory,
  machineName,
  packagesMountPoint,
  rootDirectory,
  sharedMountPoint,
  sharedPath,
  switchPath,
} from '../names.ts';
import { withoutSysTime } from './capabilities.ts';
import { groupProcesses, makeGroup, readIfThere, removeGroup, signal } from './cgroups.ts';

const bootTimeoutMs = stallLimitS * 1000;
const lookTimeoutMs = 10_000;
const powerOffTimeoutMs = 5_000;

/** Switches a host on. Returns as soon as its power is on; use `waitUntilUp` to wait until it has booted. */
export async function powerOn(lab: string, host: string, image: Image, sharesNothing = false): Promise<void> {
  const machine = machineName(lab, host);
  const directory = hostDirectory(lab, host);
  await writeFile(`${directory}/cgroups`, `${(await makeGroup(machine)).join('\n')}\n`);
  const nspawn = [
    'systemd-nspawn',
    '--quiet',
    `--directory=${rootDirectory(lab, host)}`,
    `--machine=${machine}`,
    `--hostname=${host}`,
    '--boot',
    '--register=no',
    '--keep-unit',
    '--console=pipe',
    `--network-namespace-path=${directory}/netns`,
    '--capability=all',
    // The clock is this machine's.
    '--drop-capability=CAP_SYS_TIME',
    // The launcher of the agent needs the second one.
    '--system-call-filter=@mount pidfd_getfd',
    '--resolv-conf=off',
    '--timezone=off',
    sharesNothing
      ? `--bind-ro=${sharedPath(lab)}/boot:${sharedMountPoint}/boot`
      : `--bind=${sharedPath(lab)}:${sharedMountPoint}`,
    `--bind-ro=${image.packages}:${packagesMountPoint}`,
  ];
  const log = await open(`${directory}/console.log`, 'a');
  try {
    const script = join(import.meta.dirname, 'power.sh');
    const child = spawn('sh', [script, directory, switchPath(lab), ...nspawn], {
      detached: true,
      stdio: ['ignore', log.fd, log.fd],
      cwd: '/',
    });
    child.unref();
  } finally {
    await log.close();
  }
}

/** Cuts a host's power: its init dies at once, and with it everything that runs in it. */
export async function powerOff(lab: string, host: string): Promise<void> {
  const machine = machineName(lab, host);
  const init = await initProcess(lab, host);
  if (init !== undefined) {
    signal(init, 'SIGKILL');
    // nspawn and `power.sh` clean up after themselves. Whatever is stuck is killed below.
    const deadline = Date.now() + powerOffTimeoutMs;
    while (Date.now() < deadline && (await groupProcesses(machine)).length > 0) await sleep(20);
  }
  await removeGroup(machine);
  await rm(`${hostDirectory(lab, host)}/cgroups`, { force: true });
  // If /run is on a disk, nspawn refuses to remove this folder.
  await rm(`/run/systemd/nspawn/propagate/${machine}`, { recursive: true, force: true });
}

/**
 * Stops all processes of a host at once, except nspawn. On a real machine, no process survives long enough to
 * see that disks or other processes are gone.
 */
export async function freeze(lab: string, host: string): Promise<void> {
  const frozen = new Set<number>();
  for (;;) {
    // The next pass catches processes that were just being started.
    const running = (await groupProcesses(machineName(lab, host))).filter((pid) => !frozen.has(pid));
    const own = (
      await Promise.all(running.map(async (pid) => ((await innerId(pid)) === undefined ? [] : [pid])))
    ).flat();
    if (own.length === 0) return;
    for (const pid of own) {
      signal(pid, 'SIGSTOP');
      frozen.add(pid);
    }
  }
}

/** By machine, the init that was found last. Searching all control groups of a host costs 70 ms of CPU time. */
const knownInits = new Map<string, number>();

/** Process id, on this machine, of a host's init. Undefined if the host is off or has only just started. */
export async function initProcess(lab: string, host: string): Promise<number | undefined> {
  const machine = machineName(lab, host);
  const known = await knownInit(machine);
  if (known !== undefined) return known;
  for (const pid of await groupProcesses(machine)) {
    if (!(await isInit(pid))) continue;
    knownInits.set(machine, pid);
    return pid;
  }
  return undefined;
}

/** Undefined if it has ended, even if another process has its id now. */
async function knownInit(machine: string): Promise<number | undefined> {
  const pid = knownInits.get(machine);
  if (pid === undefined) return undefined;
  const groups = (await readIfThere(`/proc/${pid}/cgroup`)) ?? '';
  const isOurs = groups.split('\n').some((line) => line.split('/').includes(machine));
  if (isOurs && (await isInit(pid))) return pid;
  knownInits.delete(machine);
  return undefined;
}

/** True if a host's power is on, booted or not. */
export async function isPowered(lab: string, host: string): Promise<boolean> {
  const machine = machineName(lab, host);
  return (await knownInit(machine)) !== undefined || (await groupProcesses(machine)).length > 0;
}

/** Before it becomes systemd, it is still nspawn's child, without /proc and its own root. */
async function isInit(pid: number): Promise<boolean> {
  return (await innerId(pid)) === '1' && (await readIfThere(`/proc/${pid}/comm`))?.trim() === 'systemd';
}

/**
 * The id that a process of a host has inside that host. Undefined if the process belongs to this machine or
 * has ended.
 */
async function innerId(pid: number): Promise<string | undefined> {
  const status = (await readIfThere(`/proc/${pid}/status`)) ?? '';
  // One id per process id namespace, outermost first: ours, the container's.
  return /^NSpid:\s+(.*)$/m.exec(status)?.[1]?.split(/\s+/)[1];
}

/**
 * At the end of a shutdown, systemd stops all processes for a moment. If `nsenter` had forked, it would stop with its
 * child, and nothing in the host could continue it. The subshell is the first process inside the host, and `exec`
 * keeps `kill` and the like from running as built-ins.
 */
const forkedByShell = ['--no-fork', '/bin/sh', '-c', '(exec "$@"); exit', 'sh'];

/** Runs a program inside a host as root. Works without SSH and without the host's network. */
export async function execIn(
  lab: string,
  host: string,
  argv: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const init = await initProcess(lab, host);
  if (init === undefined) {
    throw new MinimeError({
      kind: 'unreachable',
      message: `The lab host ${host} is switched off.`,
      host,
      remedy: `Switch it on with "npm run lab -- boot ${host}".`,
    });
  }
  const environment = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' };
  const enter = ['nsenter', `--target=${init}`, '--all', ...forkedByShell];
  return await run([...withoutSysTime, ...enter, ...argv], {
    env: { ...environment, LANG: 'C.UTF-8', ...options.env },
    host,
    ...options,
  });
}

/**
 * Waits until a host has booted and answers SSH on `address`. Throws `timeout` with what was still missing.
 */
export async function waitUntilUp(
  lab: string,
  host: string,
  address: string,
  timeoutMs: number = bootTimeoutMs,
): Promise<void> {
  const deadline = Date.now() + timeoutMs;
  let missing: string | undefined;
  // For the error message: if there were only a few checks in all that time, this machine was stalled, not
  // the host.
  let looks = 0;
  while (Date.now() < deadline) {
    missing = await missingToBeUp(lab, host, address);
    if (missing === undefined) return;
    looks += 1;
    await sleep(100);
  }
  const said = ((await readIfThere(`${hostDirectory(lab, host)}/console.log`)) ?? '').trim().split('\n');
  throw new MinimeError({
    kind: 'timeout',
    message: `The lab host ${host} did not boot within ${timeoutMs / 1000} seconds (${looks} looks): ${missing}. ${await jobsUnderWay(lab, host)} Its console said at last: ${said.slice(-5).join(' / ')}`,
    host,
    details: said.slice(-40).join('\n'),
  });
}

/** What is still missing until a host is up. Undefined if it is up. */
async function missingToBeUp(lab: string, host: string, address: string): Promise<string | undefined> {
  if (!(await isPowered(lab, host))) return 'its power is off';
  const look = { timeoutMs: lookTimeoutMs };
  // Rejects while the host has no init yet, or none any more: it may reboot once again.
  const answer = await execIn(lab, host, ['systemctl', 'is-system-running'], look).catch((error: unknown) => {
    if (toErrorInfo(error).kind !== 'unreachable') throw error;
    return undefined;
  });
  if (answer === undefined) return 'its init has not begun';
  const state = answer.stdout.trim();
  if (!['running', 'degraded'].includes(state)) return `systemd is "${state || answer.stderr.trim()}"`;
  return (await answers(address, 22)) ? undefined : 'nothing answers on its port 22';
}

async function jobsUnderWay(lab: string, host: string): Promise<string> {
  try {
    const look = { timeoutMs: lookTimeoutMs };
    const { stdout } = await execIn(lab, host, ['systemctl', 'list-jobs', '--no-legend', '--no-pager'], look);
    // All other jobs wait for these.
    const running = stdout.split('\n').flatMap((line) => /^\s*\d+ (\S+) .*running/.exec(line)?.[1] ?? []);
    return `Jobs of systemd under way: ${running.join(', ') || 'none'}.`;
  } catch (error) {
    return `Its jobs cannot be told: ${toErrorInfo(error).message}`;
  }
}

function answers(address: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port, timeout: 1000 });
    const settle = (result: boolean): void => {
      socket.destroy();
      resolve(result);
    };
    socket.once('connect', () => settle(true));
    socket.once('timeout', () => settle(false));
    socket.once('error', () => settle(false));
  });
}
