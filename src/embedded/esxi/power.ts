import { sleepOn } from '../time/worldClock.ts';
import { findMount, linkOf, mountOf } from './files.ts';
import { bootGuest, noteWriting } from './guest.ts';
import { hasItsLocks, lockOn, timeToBreak } from './locks.ts';
import { type Esxi, type Run, refusal, type Store, type Vm } from './model.ts';
import { configOf, guestOf, reload, saveConfig } from './registry.ts';
import { locationOf, settingsOfCopy } from './vmxText.ts';

export const movedQuestion = 'msg.uuid.altered';
const lostLockQuestion = 'msg.hbacommon.locklost';
const noSpaceQuestion = 'msg.hbacommon.outofspace';

/** The first choice of each ends the VM. */
const questions: Record<string, { text: string; labels: string[] }> = {
  [movedQuestion]: {
    text: 'This virtual machine might have been moved or copied.',
    labels: ['Cancel', 'I Moved It', 'I Copied It'],
  },
  [lostLockQuestion]: { text: 'The lock protecting a virtual disk has been lost.', labels: ['OK'] },
  [noSpaceQuestion]: { text: 'There is no more space for a virtual disk.', labels: ['Cancel', 'Retry'] },
};
const otherQuestion = { text: 'A device cannot be connected. Continue?', labels: ['No', 'Yes'] };

function ask(esxi: Esxi, run: Run, kind: string): void {
  const { text, labels } = questions[kind] ?? otherQuestion;
  const choices = labels.map((label, index) => ({ id: String(index), label }));
  run.question = { id: String(esxi.unique()), kind, text, choices };
  noteWriting(esxi, run);
  esxi.tell(run.vm.host, `${run.vm.name} asks ${kind}`);
  esxi.changed(run.vm.host, run.vm);
}

export function answer(esxi: Esxi, vm: Vm, question: string, choice: string): void {
  const { run, host } = vm;
  if (run?.question?.id !== question) throw refusal(host, 'not-found', `${vm.name} does not ask that.`);
  const { kind, choices } = run.question;
  if (!choices.some(({ id }) => id === choice)) throw refusal(host, 'tool-failed', 'That is not a choice.');
  if (choice === '0') {
    stop(esxi, vm, 'is powered off');
    return;
  }
  run.question = undefined;
  esxi.changed(host, vm);
  if (kind === movedQuestion && choice === '2' && vm.config !== undefined)
    saveConfig(esxi, vm, settingsOfCopy(vm.config, esxi.unique()));
  if (run.phase === 'asking') goOn(esxi, run);
  else noteWriting(esxi, run);
  for (const { store } of run.mounts) haltIfFull(esxi, store);
}

/** Joins a start that is under way. `atOnce`: for a VM that is to run from the beginning. */
export function powerOn(esxi: Esxi, vm: Vm, by: Run['start']['by'], atOnce = false): Run {
  if (vm.run !== undefined) return vm.run;
  const { host } = vm;
  if (vm.config === undefined) reload(esxi, vm);
  if (vm.config === undefined && lockOn(mountOf(host, vm.vmx).store, vm.vmx) !== undefined)
    throw refusal(host, 'busy', `Another host has locked ${vm.vmx}.`);
  const { hardwareVersion } = configOf(vm);
  if (host.maintenance) throw refusal(host, 'tool-failed', `${host.name} is in maintenance mode.`);
  if (hardwareVersion > host.hardwareVersion || host.failsToStart.includes(vm.name))
    throw refusal(host, 'tool-failed', `${host.name} cannot run ${vm.name}.`);
  const run: Run = {
    vm,
    phase: 'locking',
    locked: Promise.resolve(),
    question: undefined,
    toAsk: [],
    start: { by, askedAt: esxi.clock.elapsed() },
    mounts: [],
    locks: new Map(),
    links: [],
    writers: [],
    wroteUntil: undefined,
    toolsRun: atOnce && guestOf(vm).hasTools,
  };
  vm.run = run;
  if (atOnce) open(esxi, run);
  else {
    run.locked = waitForLocks(esxi, run);
    run.locked.catch((error: unknown) => {
      if (run.phase === 'over') return;
      run.phase = 'over';
      vm.run = undefined;
      esxi.tell(host, `${vm.name} does not start: ${(error as Error).message}`);
    });
  }
  return run;
}

/** Nothing protects a VM whose disks are all shared. */
function filesToLock(vm: Vm): string[] {
  const { disks } = configOf(vm);
  const own = disks.filter(({ shared, isLocked }) => isLocked && !shared).map(({ file }) => file);
  const files = own.length === 0 && disks.length > 0 ? [] : [vm.vmx, ...own];
  return files.filter((file) => findMount(vm.host, file)?.store.locking !== false);
}

async function waitForLocks(esxi: Esxi, run: Run): Promise<void> {
  const { clock, timing } = esxi;
  const { vm } = run;
  const { host, name } = vm;
  for (let waitMs = timing.powerOnMs; waitMs > 0;) {
    await sleepOn(clock, Number.isFinite(waitMs) ? waitMs : timing.liveLockMs);
    if (run.phase === 'over') throw refusal(host, 'tool-failed', `The start of ${name} was interrupted.`);
    if (!Number.isFinite(waitMs)) throw refusal(host, 'busy', `Another host has locked ${name}.`);
    const files = filesToLock(vm);
    const locks = files.flatMap((path) => lockOn(mountOf(host, path).store, path) ?? []);
    waitMs = Math.max(0, ...locks.map((lock) => timeToBreak(esxi, lock, files.length)));
  }
  // Another host may have run the VM since this one read it.
  if (!vm.edited) reload(esxi, vm);
  open(esxi, run);
}

function open(esxi: Esxi, run: Run): void {
  const { vm } = run;
  const { host } = vm;
  const { disks, location, keepsUuid } = configOf(vm);
  run.links = disks.map(({ file }) => linkOf(host, file));
  if (run.links.some(({ readers }) => readers > 0))
    throw refusal(host, 'busy', `A disk of ${vm.name} is open for reading.`);
  run.mounts = [...new Set([vm.vmx, ...disks.map(({ file }) => file)].map((path) => mountOf(host, path)))];
  for (const path of filesToLock(vm)) {
    const mount = mountOf(host, path);
    mount.store.locks.set(path, { run, mount });
    run.locks.set(path, mount.store);
  }
  const hasMoved = location !== undefined && location !== locationOf(host.name, vm.vmx);
  if (hasMoved && !keepsUuid && esxi.switches.asksIfMoved) run.toAsk.push(movedQuestion);
  const other = host.asksAtStart[vm.name];
  if (other !== undefined) run.toAsk.push(other);
  run.phase = 'asking';
  goOn(esxi, run);
}

function goOn(esxi: Esxi, run: Run): void {
  const kind = run.toAsk.shift();
  if (kind !== undefined) {
    ask(esxi, run, kind);
    return;
  }
  const { vm } = run;
  const { host, name } = vm;
  run.phase = 'running';
  if (run.mounts.every(({ accessible }) => accessible))
    saveConfig(esxi, vm, {
      'uuid.location': locationOf(host.name, vm.vmx),
      ...(esxi.switches.marksCleanShutdown ? { cleanShutdown: 'FALSE' } : {}),
    });
  applyTracking(esxi, run);
  for (const { disk } of run.links) disk.step++;
  bootGuest(esxi, run);
  noteWriting(esxi, run);
  esxi.record.starts.push({ vm: name, host: host.name, ...run.start, at: esxi.clock.elapsed() });
  esxi.tell(host, `${name} runs`);
  esxi.changed(host, vm);
  if (run.toolsRun || run.wroteUntil === undefined || !guestOf(vm).hasTools) return;
  esxi.clock.after(esxi.timing.toolsMs, () => {
    run.toolsRun = true;
    esxi.changed(host, vm);
  });
}

/** The settings take effect whenever a VM opens its disks. Tracking cannot begin on a disk with snapshots. */
export function applyTracking(esxi: Esxi, { vm, links }: Run): void {
  for (const [index, { disk, parent }] of links.entries()) {
    if (vm.config?.disks[index]?.tracked !== true) disk.epoch = undefined;
    else if (parent === undefined) disk.epoch ??= esxi.unique();
  }
}

export function shutDownGuest(esxi: Esxi, vm: Vm): void {
  const { run, host, name } = vm;
  if (run === undefined || run.phase === 'locking') return;
  if (!run.toolsRun) throw refusal(host, 'unsupported', `VMware Tools do not run in ${name}.`);
  esxi.clock.after(esxi.timing.guestShutdownMs, () => {
    // A guest that is halted, or has no disks, does not get to its end.
    if (run.writers.length > 0) stop(esxi, vm, 'has shut down');
  });
}

export function stop(esxi: Esxi, vm: Vm, how: 'has shut down' | 'is powered off' | 'crashes' | 'dies'): void {
  const { run, host } = vm;
  if (run === undefined) return;
  const ownsFiles = run.phase === 'running' && hasItsLocks(run);
  run.phase = 'over';
  vm.run = undefined;
  noteWriting(esxi, run);
  if (ownsFiles && how !== 'has shut down' && esxi.switches.hardStopResetsTracking)
    for (const { disk } of run.links) disk.epoch = undefined;
  const isMarked =
    esxi.switches.marksCleanShutdown && (how === 'has shut down' || esxi.switches.marksPowerOff);
  if (ownsFiles && how !== 'dies' && how !== 'crashes' && findMount(host, vm.vmx)?.accessible === true)
    saveConfig(esxi, vm, isMarked ? { cleanShutdown: 'TRUE' } : {});
  if (how !== 'dies') {
    esxi.tell(host, `${vm.name} ${how}`);
    if (!hasItsLocks(run)) reload(esxi, vm);
  }
  esxi.changed(host, vm);
}

/** A VM learns that its locks were broken only when its storage is back. */
export function noticeStorage(esxi: Esxi, run: Run): void {
  const isBack = run.mounts.every(({ accessible }) => accessible);
  if (!isBack || hasItsLocks(run)) noteWriting(esxi, run);
  else if (esxi.switches.answersLostLock) stop(esxi, run.vm, 'is powered off');
  else if (run.question?.kind !== lostLockQuestion) ask(esxi, run, lostLockQuestion);
}

/** Deltas grow with each write, so VMs with snapshots stop. */
export function haltIfFull(esxi: Esxi, store: Store): void {
  if (store.used < store.capacity) return;
  for (const { host } of store.mounts) {
    for (const { run, name } of host.vms.values()) {
      if (run === undefined || run.writers.length === 0) continue;
      if (!run.links.some(({ parent, path }) => parent !== undefined && store.files.has(path))) continue;
      esxi.record.outOfSpace.push(name);
      ask(esxi, run, noSpaceQuestion);
    }
  }
}
