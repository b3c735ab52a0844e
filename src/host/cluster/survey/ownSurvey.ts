import { disksFromPoints } from '../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { type HostSurvey, type SurveyedVm, untouchedMemory } from '../../../contract/host-api/survey.ts';
import { type SurveyedTrial, surveyedTrials } from '../../../contract/vm/trial.ts';
import type { DeadUplink } from '../../../contract/vm/uplinks.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { withTimeout } from '../../../util/time.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { ordinaryMemory, type VmRecord } from '../../ports/hypervisor.ts';
import { recentCpuPercent } from '../load/cpuSamples.ts';
import { LoadReader } from '../load/load.ts';
import { readMaintenance } from '../policy/notes.ts';
import { readAnnounced } from '../run-files/announced.ts';
import { hasFlag } from '../run-files/flags.ts';
import { isPaused } from '../run-files/pause.ts';
import { type StartingVm, shutDownVms, startingVms } from '../run-files/starting.ts';
import { readTrials } from '../run-files/trials.ts';
import { readUplinks, withDeadUplinks } from '../run-files/uplinks.ts';
import { runningWatchdogTest } from '../run-files/watchdogTest.ts';

/**
 * The caller waits 3 s for a survey at first, and then again for 10 s. A slow libvirt is worth the second
 * wait, because a host that counts as unavailable gets no VMs. A libvirt that is down fails at once.
 */
const patienceMs = 6000;

/** The current state of this host. Does not wait for libvirt, the engine or the kernel if they hang. */
export async function surveyHost(host: Host): Promise<HostSurvey> {
  const patiently = <T>(who: string, promise: Promise<T>): Promise<T | MinimeError> =>
    answerOf(host, promise, `${who} has not answered within ${patienceMs / 1000} s.`);
  // Read first: a start that is no longer announced then shows in the answers below.
  const { announced, inDoubt } = await readAnnounced(host);
  const [name, { bootId }, load, vms, processes, starting, maintenance, shuttingDown, rejoining, test] =
    await Promise.all([
      nodeNameOf(host),
      host.machine.identity(),
      // Measured over a new time window: what the VMs did minutes ago is no guide.
      patiently('The kernel', new LoadReader(host).read()),
      patiently('libvirt', host.hypervisor.vms()),
      patiently('The kernel', host.hypervisor.processes()),
      startingVms(host),
      patiently('The cluster engine', readMaintenance(host)),
      hasFlag(host, 'shutting-down'),
      isRejoining(host),
      runningWatchdogTest(host),
    ]);
  const records = vms instanceof MinimeError ? undefined : vms;
  const [memory, cpu] = await Promise.all([host.machine.memory(), host.machine.cpu()]);
  const recent = await recentCpuPercent(host, cpu);
  const measured = load instanceof MinimeError ? undefined : load;
  const running = runningVms(
    records ?? [],
    processes instanceof MinimeError ? [] : processes,
    starting,
    (uuid) => measured?.vms[uuid],
  );
  const { dead } = await readUplinks(host);
  const trials = await trialsNow(host, dead, running, processes instanceof MinimeError ? [] : processes);
  const unavailable =
    test !== undefined
      ? `${name} is testing its watchdog.`
      : reasonNotToTakeVms(name, { vms, processes, maintenance, shuttingDown });
  const marks = (records ?? []).flatMap(({ uuid, spec }) =>
    spec.copyMark === undefined ? [] : [[uuid, spec.copyMark] as const],
  );
  return {
    host: name,
    at: host.clock.now(),
    bootId,
    memoryTotal: memory.total,
    memoryFree: memory.free,
    memoryUntouched: untouchedMemory(running, (uuid) => measured?.vms[uuid]?.memoryUsed),
    cores: cpu.cores,
    // Prefer the recent average to the current value. If neither is known, use the average since boot rather
    // than 0.
    cpuPercent: recent ?? measured?.cpuPercent ?? (cpu.total === 0 ? 0 : (cpu.busy / cpu.total) * 100),
    running,
    announced,
    ...(inDoubt.length === 0 ? {} : { inDoubt }),
    unavailable,
    copyMarks: Object.fromEntries(marks),
    ...(rejoining ? { rejoining } : {}),
    ...((await isPaused(host)) ? { isPaused: true } : {}),
    ...(trials.length === 0 ? {} : { trials }),
    ...(dead.length === 0 ? {} : { deadUplinks: dead }),
    ...(records === undefined
      ? {}
      : {
          defined: records.map(({ uuid }) => uuid),
          onPoints: records.flatMap(({ name, spec }) =>
            disksFromPoints(spec.disks).map(({ from: { repository } }) => ({ name, repository })),
          ),
          // While the host shuts down, VMs go off that no one decided to switch off.
          shutDown: shuttingDown ? [] : await shutDownVms(host, records),
        }),
  };
}

async function trialsNow(
  host: Host,
  dead: readonly DeadUplink[],
  running: readonly SurveyedVm[],
  processes: readonly string[],
): Promise<SurveyedTrial[]> {
  const trials = surveyedTrials(withDeadUplinks(await readTrials(host), dead));
  if (!trials.some(({ devices }) => devices !== undefined)) return trials;
  const free = await answerOf(host, host.hypervisor.trials.freeDevices(), 'The kernel does not answer.');
  if (free instanceof MinimeError) return trials;
  const started = running.filter(({ uuid, starting }) => starting && processes.includes(uuid));
  return withFreeDevices(trials, free, new Set(started.map(({ uuid }) => uuid)));
}

/** If a host booted longer ago and still lacks its own quorum disk, it will not start its VMs by itself. */
const rejoinDueMs = 5 * 60_000;

async function isRejoining(host: Host): Promise<boolean> {
  if (await hasFlag(host, 'rejoined')) return false;
  const [{ bootedAt }, disks, name] = await Promise.all([
    host.machine.identity(),
    host.quorumDisks.mounted(),
    nodeNameOf(host),
  ]);
  return host.clock.now() - bootedAt < rejoinDueMs || disks.some(({ home }) => home === name);
}

/** All VMs that are active or being started. Pure. */
export function runningVms(
  records: readonly VmRecord[],
  processes: readonly string[],
  starting: readonly StartingVm[],
  measuredOf: (uuid: string) => { cpuPercent: number; memoryUsed: number } | undefined,
): SurveyedVm[] {
  const found = new Map<string, SurveyedVm>();
  const fresh = new Map(starting.map((vm) => [vm.uuid, vm]));
  const incoming = new Set(records.filter((record) => record.incoming === true).map(({ uuid }) => uuid));
  for (const record of records) {
    if (record.incoming === true) continue;
    if (!isActive(record.state) && !processes.includes(record.uuid)) continue;
    const { uuid, name, spec } = record;
    const measured = measuredOf(uuid);
    found.set(uuid, {
      uuid,
      name,
      // If the definition cannot be read, the memory in use is all we know.
      memory:
        record.unreadable === undefined
          ? ordinaryMemory(spec)
          : Math.max(spec.memory, measured?.memoryUsed ?? 0),
      vcpus: spec.vcpus,
      starting: fresh.has(uuid),
      ...(record.state === 'paused' ? { paused: true } : {}),
      ...(measured === undefined ? {} : { cpuPercent: measured.cpuPercent }),
    });
  }
  for (const { uuid, name, memory, vcpus, endedAt } of starting) {
    // If the start has ended and there is no process, the VM did not come up. The process of a VM that is being received is
    // not that of the start.
    const there = endedAt === undefined || (processes.includes(uuid) && !incoming.has(uuid));
    if (there && !found.has(uuid)) found.set(uuid, { uuid, name, memory, vcpus, starting: true });
  }
  for (const uuid of processes) {
    // The hypervisor does not answer. We know only that the VM runs, which is what matters.
    if (!found.has(uuid) && !incoming.has(uuid))
      found.set(uuid, { uuid, name: uuid, memory: 0, vcpus: 1, starting: false });
  }
  return [...found.values()];
}

function reasonNotToTakeVms(
  name: string,
  answers: {
    vms: unknown;
    processes: unknown;
    maintenance: Record<string, unknown> | MinimeError;
    shuttingDown: boolean;
  },
): string | undefined {
  const { vms, processes, maintenance, shuttingDown } = answers;
  if (shuttingDown) return `${name} is shutting down.`;
  if (vms instanceof MinimeError) return vms.info.message;
  if (processes instanceof MinimeError) return processes.info.message;
  if (maintenance instanceof MinimeError) return maintenance.info.message;
  return maintenance[name] === undefined ? undefined : `${name} is in maintenance.`;
}

async function answerOf<T>(host: Host, promise: Promise<T>, message: string): Promise<T | MinimeError> {
  try {
    return await withTimeout(promise, patienceMs, { clock: host.clock, message });
  } catch (error) {
    if (error instanceof MinimeError) return error;
    throw error;
  }
}

/**
 * Returns the trials with the devices that this host has free now, since trials may be a quarter of an hour old.
 * `started`: VMs that count as starting but have their devices already. The planner subtracts those again, so
 * they are added here. Pure.
 */
function withFreeDevices(
  trials: readonly SurveyedTrial[],
  free: ReadonlyMap<string, number>,
  started: ReadonlySet<string>,
): SurveyedTrial[] {
  const taken = new Map<string, number>();
  for (const { uuid, devices = [] } of trials) {
    if (!started.has(uuid)) continue;
    for (const { type, needed } of devices) taken.set(type, (taken.get(type) ?? 0) + needed);
  }
  return trials.map((trial) =>
    trial.devices === undefined
      ? trial
      : {
          ...trial,
          devices: trial.devices.map((device) => {
            const now = free.get(device.type);
            return now === undefined ? device : { ...device, free: now + (taken.get(device.type) ?? 0) };
          }),
        },
  );
}
