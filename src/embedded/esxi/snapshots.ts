import { posix } from 'node:path';
import type { Area, TakenSnapshot } from '../../host/ports/vmware.ts';
import { MiB } from '../../util/units.ts';
import { addLink, extentOf, fileOf, linkOf, mountOf, removeFile, storeFor } from './files.ts';
import { catchUp } from './guest.ts';
import { Link, trackingId } from './link.ts';
import { lockOn } from './locks.ts';
import { type Esxi, type Guest, refusal, type Vm } from './model.ts';
import { applyTracking, haltIfFull } from './power.ts';
import { configOf, guestOf, saveConfig } from './registry.ts';
import { isFrozen, shownDisk, snapshotId } from './state.ts';
import type { VmConfig } from './vmxText.ts';

const deltaRoom = 16 * MiB;

function snapshotOf(vm: Vm, id: string): Guest['snapshots'][number] {
  const found = guestOf(vm).snapshots.find(({ number }) => snapshotId(vm, number) === id);
  if (found === undefined) throw refusal(vm.host, 'not-found', `${vm.name} has no snapshot ${id}.`);
  return found;
}

/** Throws unless this host may change the files of the VM now. */
function configToChange(vm: Vm): VmConfig {
  const { host, run, name, vmx } = vm;
  const config = configOf(vm);
  const isHalted = run !== undefined && run.writers.length === 0;
  if (isHalted || lockOn(mountOf(host, vmx).store, vmx)?.run !== (run?.locks.has(vmx) ? run : undefined))
    throw refusal(host, 'tool-failed', `${name} is halted, or another host has locked it.`);
  return config;
}

export function enableTracking(esxi: Esxi, vm: Vm): void {
  const { disks } = configToChange(vm);
  if (guestOf(vm).snapshots.length > 0) throw refusal(vm.host, 'tool-failed', `${vm.name} has snapshots.`);
  const keys = ['ctkEnabled', ...disks.map(({ slot }) => `${slot}.ctkEnabled`)];
  saveConfig(esxi, vm, Object.fromEntries(keys.map((key) => [key, 'TRUE'])));
}

/** From now on the VM writes to `to` instead of `from`. */
function redirect(esxi: Esxi, vm: Vm, slot: string, from: Link, to: Link): void {
  const { run, host, vmx } = vm;
  const isBeside = posix.dirname(to.path) === posix.dirname(vmx);
  saveConfig(esxi, vm, { [`${slot}.fileName`]: isBeside ? posix.basename(to.path) : to.path });
  if (run === undefined) return;
  run.links = run.links.map((link) => (link === from ? to : link));
  const mount = mountOf(host, to.path);
  if (!run.locks.delete(from.path)) return;
  mount.store.locks.delete(from.path);
  run.locks.set(to.path, mount.store);
  mount.store.locks.set(to.path, { run, mount });
}

export function takeSnapshot(
  esxi: Esxi,
  vm: Vm,
  name: string,
  { quiesce, admins }: { quiesce: boolean; admins: boolean },
): TakenSnapshot {
  const { host, run } = vm;
  const { disks: all, passedDevices } = configToChange(vm);
  if (run !== undefined && passedDevices.length > 0)
    throw refusal(host, 'tool-failed', `${vm.name} has a PCI device.`);
  const quiesced = quiesce && run?.toolsRun === true && host.quiescing[vm.name] === undefined;
  if (quiesce && host.quiescing[vm.name] === 'hangs')
    throw refusal(host, 'timeout', `${vm.name} was not quiesced in time.`);
  if (quiesce && run !== undefined && !quiesced && !esxi.switches.quiescingIsOptional)
    throw refusal(host, 'unsupported', `${vm.name} cannot be quiesced.`);
  if (all.some(({ shared, independent }) => shared && !independent))
    throw refusal(host, 'tool-failed', `${vm.name} has a shared disk.`);
  const parts = all.map((disk) => ({
    disk,
    link: linkOf(host, disk.file),
    store: storeFor(host, disk.file),
  }));
  catchUp(esxi, run);
  if (run !== undefined) applyTracking(esxi, run);
  const disks = parts.map(({ disk, link }) => shownDisk(disk, link, !disk.independent));
  for (const { disk, link, store } of parts) {
    if (disk.independent) continue;
    const stem = link.path.replace(/(-\d{6})?\.vmdk$/, '');
    const pathOf = (number: number): string => `${stem}-${String(number).padStart(6, '0')}.vmdk`;
    let number = 1;
    while (store.files.has(pathOf(number))) number++;
    const delta = new Link(link.disk, pathOf(number), link.size, link);
    link.disk.step++;
    addLink(esxi, store, delta, deltaRoom, fileOf(host, link.path).admins);
    redirect(esxi, vm, disk.slot, link, delta);
  }
  const number = esxi.unique();
  guestOf(vm).snapshots.push({ number, name, admins, disks });
  esxi.changed(host, vm);
  for (const { store } of parts) haltIfFull(esxi, store);
  return { id: snapshotId(vm, number), disks, quiesced };
}

/** If the host dies or loses the datastore meanwhile, the snapshot stays. */
export function removeSnapshot(esxi: Esxi, vm: Vm, id: string, ownPrefix: string): void {
  const { host } = vm;
  const { life } = host;
  const snapshot = snapshotOf(vm, id);
  if (!snapshot.name.startsWith(ownPrefix))
    throw refusal(host, 'not-permitted', `This cluster did not make the snapshot ${snapshot.name}.`);
  const { disks } = configToChange(vm);
  const mounts = [vm.vmx, ...disks.map(({ file }) => file)].map((path) => mountOf(host, path));
  vm.hasTask = true;
  esxi.clock.after(esxi.timing.consolidationMs, () => {
    if (host.life !== life) return;
    vm.hasTask = false;
    if (mounts.some(({ accessible }) => !accessible)) return;
    const lock = mounts[0] && lockOn(mounts[0].store, vm.vmx);
    if (vm.config === undefined || (lock !== undefined && lock.run !== vm.run)) return;
    const guest = guestOf(vm);
    guest.snapshots = guest.snapshots.filter((each) => each !== snapshot);
    if (snapshot.admins) esxi.record.lost.push(`snapshot ${snapshot.name} of ${vm.name}`);
    catchUp(esxi, vm.run);
    for (const disk of disks) consolidate(esxi, vm, disk);
    esxi.changed(host, vm);
  });
}

/** Merges each link that no snapshot needs with the one above it. A disk that is being read keeps its deltas. */
function consolidate(esxi: Esxi, vm: Vm, { slot, file }: VmConfig['disks'][number]): void {
  const chain = mountOf(vm.host, file).store.files.get(file)?.link?.chain ?? [];
  if (chain.some(({ readers }) => readers > 0)) return;
  let above: Link | undefined;
  for (const link of chain) {
    const { parent } = link;
    if (parent === undefined || isFrozen(vm, parent)) {
      above = link;
      continue;
    }
    parent.absorb(link);
    if (above === undefined) redirect(esxi, vm, slot, link, parent);
    else above.parent = parent;
    for (const snapshot of guestOf(vm).snapshots)
      snapshot.disks = snapshot.disks.map((disk) =>
        disk.file === link.path ? { ...disk, file: parent.path } : disk,
      );
    const { store } = mountOf(vm.host, link.path);
    for (const path of [link.path, extentOf(store, link)]) removeFile(esxi, store, path);
  }
}

export function changedAreas(vm: Vm, snapshot: string | undefined, key: number, changeId: string): Area[] {
  const { host, name } = vm;
  if (snapshot === undefined && vm.run !== undefined)
    throw refusal(host, 'unsupported', `${name} is on, so its changes need a snapshot.`);
  const disks = snapshot === undefined ? configOf(vm).disks : snapshotOf(vm, snapshot).disks;
  const disk = disks.find((each) => each.key === key);
  const link = disk === undefined || disk.independent ? undefined : linkOf(host, disk.file);
  const [id, step] = changeId.split('/');
  if (link?.disk.epoch === undefined || id !== trackingId(link.disk.uuid, link.disk.epoch))
    throw refusal(host, 'unsupported', `${host.name} does not know what has changed in ${name}.`);
  return link.areas(Number(step));
}
