import { renameSync, rmSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { at, changed, switches, until } from '../host.ts';
import { requireSpace } from '../storage/datastores.ts';
import {
  beside,
  type Descriptor,
  readChain,
  readDescriptor,
  writeDescriptor,
} from '../storage/descriptor.ts';
import { createChild, inPieces, isBeingRead, removeLink, withDisk } from '../storage/disk.ts';
import { Tracking } from '../storage/tracking.ts';
import { Fault } from '../values.ts';
import { configOf, type Snapshot, stateFile, writeSnapshots } from './config.ts';
import { runningTask } from './tasks.ts';
import type { Vm } from './vm.ts';
import { type DiskSlot, Vmx } from './vmx.ts';

const inSnapshots = (vm: Vm): DiskSlot[] =>
  vm.vmx
    .disks(vm.path)
    .filter(
      ({ mode, file }) => mode === 'persistent' && !readDescriptor(file).createType.includes('Passthrough'),
    );

function point(vm: Vm, vmx: Vmx, slot: string, file: string): void {
  vmx.set(`${slot}.fileName`, dirname(file) === dirname(vm.path) ? basename(file) : file);
}

export async function createSnapshot(
  vm: Vm,
  name: string,
  description: string,
  quiesce: boolean,
): Promise<void> {
  vm.requireOwn();
  if (vm.isOn && inSnapshots(vm).some(({ shared }) => shared)) {
    throw new Fault('SnapshotFault', 'Snapshots are not supported for a virtual machine with shared disks.');
  }
  if (vm.isOn && vm.vmx.devices('pciPassthru\\d+').length > 0)
    throw new Fault('SnapshotFault', 'Snapshots are not supported with a PCI passthrough device.');
  if (quiesce && vm.isOn && !vm.hasTools && !switches.quiescingIsOptional) {
    throw new Fault('ToolsUnavailable', 'An error occurred while quiescing the virtual machine.');
  }
  await sleep(switches.snapshotMs);
  const quiesced = quiesce && vm.hasTools;
  const agent = quiesced && vm.guest?.hasAgent === true ? vm.guest : undefined;
  await agent?.ask({ execute: 'guest-fsfreeze-freeze' });
  try {
    for (const { file } of inSnapshots(vm)) requireSpace(file, 2 ** 20);
    // Twice, so that tracking which was just switched on covers this snapshot.
    if (vm.isOn) vm.stun(() => undefined);
    vm.stun(() => {
      const config = configOf(vm.path, new Vmx(vm.vmx.toString()));
      for (const { slot, file } of inSnapshots(vm)) {
        const parent = readDescriptor(file);
        const child = createChild(parent);
        const tracking = Tracking.load(parent.tracking);
        if (child.tracking !== undefined) tracking?.save(child.tracking, tracking.head.open);
        point(vm, vm.vmx, slot, child.path);
      }
      const snapshot = { uid: vm.lastUid + 1, name, description, createdAt: Date.now(), quiesced, config };
      writeSnapshots(vm.path, [...vm.snapshots, snapshot], snapshot.uid);
    });
  } finally {
    if (vm.guest === agent) await agent?.ask({ execute: 'guest-fsfreeze-thaw' });
  }
}

/** As on ESXi, the snapshot is off the list before its data is merged, and the task succeeds even if that fails. */
export async function removeSnapshots(vm: Vm, gone: readonly Snapshot[]): Promise<void> {
  vm.requireOwn();
  vm.snapshots = vm.snapshots.filter((snapshot) => !gone.some(({ uid }) => uid === snapshot.uid));
  writeSnapshots(vm.path, vm.snapshots, vm.lastUid);
  for (const { uid } of gone) rmSync(at(stateFile(vm.path, uid)), { force: true });
  changed();
  // In steps, so that a test can end a long one by the switch.
  for (const began = Date.now(); Date.now() - began < switches.consolidationMs;) await sleep(20);
  await until(() => vm.isReachable);
  if (!switches.consolidationFails) vm.stun(() => consolidate(vm));
}

/** The place of the lowest link whose parent no snapshot needs, or -1. */
function spareLink(vm: Vm, slot: string, chain: readonly Descriptor[]): number {
  const needed = vm.snapshots.map(
    ({ config }) => config.vmx.disks(vm.path).find((disk) => disk.slot === slot)?.file,
  );
  return chain.findLastIndex(({ parent }) => parent !== undefined && !needed.includes(parent));
}

export const needsConsolidation = (vm: Vm): boolean =>
  runningTask(vm.id) === undefined &&
  (vm.config?.disks ?? []).some(({ slot, chain }) => spareLink(vm, slot, chain) !== -1);

function consolidate(vm: Vm): void {
  for (const { slot } of inSnapshots(vm)) {
    for (;;) {
      const chain = readChain(vm.vmx.disks(vm.path).find((disk) => disk.slot === slot)?.file ?? '');
      const index = spareLink(vm, slot, chain);
      const above = chain[index - 1];
      const child = chain[index];
      const parent = chain[index + 1];
      if (child === undefined || parent === undefined || isBeingRead(parent.path)) break;
      merge(child, parent);
      if (above !== undefined) writeDescriptor({ ...above, parent: parent.path });
      for (const vmx of [vm.vmx, ...vm.snapshots.map(({ config }) => config.vmx)]) {
        if (vmx.disks(vm.path).some((disk) => disk.file === child.path)) point(vm, vmx, slot, parent.path);
      }
      writeSnapshots(vm.path, vm.snapshots, vm.lastUid);
      vm.store();
      removeLink(child);
    }
  }
}

function merge(child: Descriptor, parent: Descriptor): void {
  withDisk(child.path, (from) =>
    withDisk(parent.path, (to) => {
      for (const { start, length } of inPieces(from.top.areas())) to.write(start, from.read(start, length));
    }),
  );
  const tracking = beside(parent.path, 'ctk');
  if (child.tracking === undefined) rmSync(at(tracking), { force: true });
  else renameSync(at(child.tracking), at(tracking));
  writeDescriptor({
    ...parent,
    cid: child.cid,
    tracking: child.tracking === undefined ? undefined : tracking,
  });
}
