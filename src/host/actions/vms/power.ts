import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { isOff, isStuck, pauseRemedy, pauseText } from '../../../contract/vm/vm.ts';
import { isDone, type PowerAction, type VmResult } from '../../../contract/vm/vmPower.ts';
import { firstOf } from '../../../util/words.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { movedOrNone } from '../../cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { isPaused } from '../../cluster/run-files/pause.ts';
import { resumeOnKvm } from '../../copies/gate.ts';
import { dropStartWish } from '../../copies/order.ts';
import { configOf, type Host, nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { notePaused } from '../../protection/sync/paused.ts';
import { leaveOff } from '../../protection/sync/run-record/changeWanted.ts';
import { noteRunning } from '../../protection/sync/run-record/noteRunning.ts';
import { noteOwnVms, type Synced } from '../../protection/sync/run-record/ownList.ts';
import { sendOwnList } from '../../protection/sync/run-record/sendOwnList.ts';
import { commitTo } from '../../store/homeState.ts';
import { waitUntilStopped } from '../shutdown/kvmGuests.ts';
import { circumstancesOf } from './circumstances.ts';
import { each, type Problems } from './each.ts';
import { notHere, obstacleTo } from './obstacles.ts';
import { start } from './start.ts';
import { doneWords } from './words.ts';

const atOnce = 8;

export interface PowerRequest {
  uuids: readonly string[];
  action: PowerAction;
  by?: string | undefined;
}

/**
 * Carries out an admin's action on VMs of this host. Resolves with the result for each. Skips VMs that are
 * already in that state. `signal` is aborted when the caller gives up: a request that arrives late must not
 * switch off VMs that were started since.
 */
export async function powerVms(
  host: Host,
  { uuids, action, by }: PowerRequest,
  signal: AbortSignal,
): Promise<VmResult[]> {
  const circumstances = await circumstancesOf(host, action === 'start' ? uuids : undefined);
  const known = new Map((await host.hypervisor.vms()).map((vm) => [vm.uuid, vm]));
  signal.throwIfAborted();
  const problems: Problems = new Map();
  const due: VmRecord[] = [];
  for (const uuid of new Set(uuids)) {
    const vm = known.get(uuid);
    if (vm !== undefined && isDone(action, vm)) continue;
    const obstacle =
      vm === undefined ? notHere(uuid, circumstances.self) : obstacleTo(action, vm, circumstances);
    if (obstacle !== undefined) problems.set(uuid, obstacle);
    else if (vm !== undefined) due.push(vm);
  }
  for (const [uuid, problem] of await carryOut(host, action, due, signal)) problems.set(uuid, problem);
  const done = due.filter(({ uuid }) => !problems.has(uuid));
  const unsaved = await saveResult(host, action, done);
  await noteAction(host, action, due, problems, by);
  return uuids.map((uuid) => {
    const problem = problems.get(uuid);
    if (problem !== undefined) return { uuid, problem };
    if (!due.some((vm) => vm.uuid === uuid)) return { uuid, wasDone: true };
    return unsaved !== undefined && done.some((vm) => vm.uuid === uuid) ? { uuid, unsaved } : { uuid };
  });
}

/** Records which of these VMs should run now. Resolves with a warning for the admin if that does not count. */
async function saveResult(
  host: Host,
  action: PowerAction,
  done: readonly VmRecord[],
): Promise<ErrorInfo | undefined> {
  if (done.length === 0) return undefined;
  if (action === 'start') return await keepRunning(host, done);
  return action === 'shut-down' || action === 'force-off' ? await keepOff(host, done) : undefined;
}

const namesOf = (vms: readonly VmRecord[]): string =>
  firstOf(
    vms.map(({ name }) => name),
    100,
  );

async function carryOut(
  host: Host,
  action: PowerAction,
  vms: readonly VmRecord[],
  signal: AbortSignal,
): Promise<Problems> {
  const { hypervisor } = host;
  switch (action) {
    case 'start':
      return await start(host, vms);
    case 'shut-down':
      return await shutDown(host, vms, signal);
    case 'reboot': {
      const problems = await each(vms, vms.length, ({ uuid }) => hypervisor.reboot(uuid, guestMs));
      for (const { uuid, name } of vms)
        if (problems.get(uuid)?.kind === 'timeout') problems.set(uuid, ignored(name, 'reboot'));
      return problems;
    }
    case 'pause':
      return await each(vms, atOnce, ({ uuid }) => hypervisor.pause(uuid));
    case 'resume':
      return await resume(host, vms);
    case 'force-off':
      return await each(vms, atOnce, ({ uuid }) => hypervisor.destroy(uuid));
  }
}

/**
 * Records at once what runs here now. The next sync would do so too, but it waits while VMs are starting. If this host
 * died before, no other one would start the new VMs.
 */
async function keepRunning(host: Host, started: readonly VmRecord[]): Promise<ErrorInfo | undefined> {
  let isRecorded = false;
  try {
    await host.exclusively('sync', async () => {
      const all = await host.hypervisor.vms();
      let synced: Synced = { all };
      try {
        const disk = await ownDisk(host);
        if (disk === undefined) return;
        const record = await commitTo(host, disk, (open) => noteRunning(host, open, all));
        isRecorded = true;
        synced = { all, recorded: record?.vms, moved: await movedOrNone(disk) };
      } finally {
        await noteOwnVms(host, synced);
      }
    });
  } catch (error) {
    host.log.warn({ error }, 'cannot record that VMs are to run; the next sync does');
  }
  const sent = await sendOwnList(host).catch((error: unknown) =>
    host.log.info({ error }, 'cannot send the list of VMs; the agent does'),
  );
  const config = await configOf(host);
  const self = config.nodeName;
  const isListedElsewhere = [...(sent?.keys() ?? [])].some((name) => name !== self);
  if (isRecorded || isAlone(config) || isListedElsewhere) return undefined;
  const message = `No other host knows that ${self} has started ${namesOf(started)}.`;
  const cause = `${self} reaches neither its quorum disk nor another member. If it fails or is fenced before it does, no failover restarts these VMs.`;
  notifyInBackground(host, { kind: 'vms-down', title: message, lines: [cause] });
  return { kind: 'storage', message, cause, remedy: `Check the storage and the network of ${self}.` };
}

/**
 * Records at once that these VMs should stay off. The next sync would do so too, but if this host died
 * before, another one would start them. Also, if the hypervisor had to kill the process of a VM, it reports a
 * crash, and a VM that crashed is started again.
 */
async function keepOff(host: Host, vms: readonly VmRecord[]): Promise<ErrorInfo | undefined> {
  let cause = 'Its quorum disk is not mounted.';
  try {
    try {
      await leaveOff(
        host,
        vms.map(({ uuid }) => uuid),
      );
    } finally {
      for (const vm of vms) await dropStartWish(host, vm);
    }
    if ((await ownDisk(host)) !== undefined) return undefined;
  } catch (error) {
    cause = toErrorInfo(error).message;
    host.log.warn({ error }, 'cannot record that VMs are to stay off; the next sync does');
  }
  const config = await host.config();
  if (config === undefined || isAlone(config)) return undefined;
  // The lists of VMs only ever add to a run record: an old one must not keep a VM down.
  const self = config.nodeName;
  const text = `${self} cannot save that it has stopped ${namesOf(vms)}. Until its quorum disk works, a failover or boot would undo that.`;
  await noteEvent(host, { kind: 'vm-power', severity: 'warning', text, host: self });
  return {
    kind: 'storage',
    message: `${self} has stopped ${namesOf(vms)}, but cannot save that ${vms.length === 1 ? 'it is' : 'they are'} to stay off.`,
    cause,
    remedy: `Check the storage and the network of ${self}. Until they work, a failover or a boot may undo the stop.`,
    ...((await isPaused(host)) && {
      cause: 'High availability is paused, so its quorum disk is not mounted.',
      remedy: 'Look at the VM again after you have resumed: a boot or a failover may undo the stop.',
    }),
  };
}

/** Records in the cluster's history what an admin did to VMs, and what failed. */
async function noteAction(
  host: Host,
  action: PowerAction,
  vms: readonly VmRecord[],
  problems: Problems,
  by: string | undefined,
): Promise<void> {
  const self = await nodeNameOf(host);
  const done = vms.filter(({ uuid }) => !problems.has(uuid)).map(({ name }) => name);
  const failed = vms.filter(({ uuid }) => problems.has(uuid));
  const named = (names: readonly string[]): string =>
    names.length === 1 ? (names[0] ?? '') : `${names.length} VMs`;
  const who = { host: self, ...(by === undefined ? {} : { by }) };
  if (done.length > 0) {
    const text = `${named(done)} ${doneWords[action]} on ${self}.`;
    const details = done.length === 1 ? {} : { details: done };
    await noteEvent(host, { kind: 'vm-power', severity: 'info', text, ...details, ...who });
  }
  if (failed.length > 0) {
    const text = `${named(failed.map(({ name }) => name))} not ${doneWords[action]} on ${self}.`;
    const details = failed.map(({ uuid, name }) => `${name}: ${problems.get(uuid)?.message ?? ''}`);
    await noteEvent(host, { kind: 'vm-power', severity: 'warning', text, details, ...who });
  }
}

/** If its storage still fails, a guest writes within this time, and is paused again. */
const proofMs = 1500;

/** Resumes paused VMs, and checks that they keep running. */
async function resume(host: Host, vms: readonly VmRecord[]): Promise<Problems> {
  const problems = await each(vms, atOnce, ({ uuid }) => resumeOnKvm(host, uuid));
  const resumed = vms.filter(({ uuid }) => !problems.has(uuid));
  if (resumed.length === 0) return problems;
  await host.clock.sleep(proofMs);
  const after = new Map((await host.hypervisor.vms()).map((vm) => [vm.uuid, vm.pause]));
  for (const { uuid, name } of resumed) {
    const pause = after.get(uuid);
    if (pause === undefined || !isStuck(pause)) continue;
    problems.set(uuid, {
      kind: 'storage',
      message: `${name} was paused again: ${pauseText[pause.reason]}.`,
      remedy: pauseRemedy[pause.reason],
    });
  }
  await notePaused(host);
  return problems;
}

/** A guest that has not shut down or rebooted by then has most likely ignored the request. */
const guestMs = 90_000;

/** Asks guests to shut down, and waits until they have. */
async function shutDown(host: Host, vms: readonly VmRecord[], signal: AbortSignal): Promise<Problems> {
  const problems = await each(vms, atOnce, ({ uuid }) => host.hypervisor.shutdown(uuid));
  const asked = vms.filter(({ uuid }) => !problems.has(uuid));
  await waitUntilStopped(host, asked, host.clock.elapsed() + guestMs, signal);
  const after = new Map((await host.hypervisor.vms()).map((vm) => [vm.uuid, vm.state]));
  for (const { uuid, name } of asked) {
    const state = after.get(uuid);
    if (state !== undefined && !isOff(state)) problems.set(uuid, ignored(name, 'shut down'));
  }
  return problems;
}

/** The error for a guest that does not do what it was asked to do. */
const ignored = (name: string, what: 'shut down' | 'reboot'): ErrorInfo => ({
  kind: 'timeout',
  message: `${name} was asked to ${what} and has not done so within ${guestMs / 1000} s.`,
  cause: 'Its guest ignores the request, or takes longer. It may still follow it.',
  remedy: 'Wait, or use Force off. What the guest has not written to its disks is then lost.',
});
