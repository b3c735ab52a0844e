import {
  closeSync,
  ftruncateSync,
  openSync,
  readdirSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import type { Switches } from '../switches.ts';
import { sessions } from './api/sessions.ts';
import { at, counts, product, record, save, saveToBootBank, switches } from './host.ts';
import { applyNetwork, dropConnections } from './network.ts';
import { isAccessible, mountDatastores, pathOf, setFree } from './storage/datastores.ts';
import { readDescriptor, writeDescriptor } from './storage/descriptor.ts';
import { inPieces, withDisk } from './storage/disk.ts';
import { setSilent } from './storage/locks.ts';
import { Tracking } from './storage/tracking.ts';
import { vms } from './vms/inventory.ts';
import { createVm, type VmOptions } from './vms/newVm.ts';
import { needsConsolidation } from './vms/snapshots.ts';
import { runningTask } from './vms/tasks.ts';
import type { Vm } from './vms/vm.ts';

export interface VmFacts {
  id: string;
  name: string;
  vmx: string;
  on: boolean;
  valid: boolean;
  hasTools: boolean;
  /** VMware's ID of the question that halts it. */
  question: string | undefined;
  snapshots: string[];
  /** The descriptor that is written, by slot. */
  disks: Record<string, string>;
  /** A task runs. */
  busy: boolean;
  needsConsolidation: boolean;
}

const factsOf = (vm: Vm): VmFacts => ({
  id: vm.id,
  name: vm.name,
  vmx: vm.path,
  on: vm.isOn,
  valid: vm.config !== undefined,
  hasTools: vm.hasTools,
  question: vm.question?.kind,
  snapshots: vm.snapshots.map(({ name }) => name),
  disks: Object.fromEntries(vm.config?.disks.map(({ slot, file }) => [slot, file]) ?? []),
  busy: runningTask(vm.id) !== undefined,
  needsConsolidation: needsConsolidation(vm),
});

function find(wanted: string): Vm {
  const vm =
    vms.get(wanted) ?? [...vms.values()].find(({ name, path }) => name === wanted || path === wanted);
  if (vm === undefined) throw new Error(`${record.name} has no VM ${wanted}.`);
  return vm;
}

/** `snapshot`: its name. */
function fileOf(wanted: string, slot: string, snapshot?: string): string {
  const vm = find(wanted);
  const config =
    snapshot === undefined ? vm.config : vm.snapshots.find(({ name }) => name === snapshot)?.config;
  const file = config?.disks.find((disk) => disk.slot === slot)?.file;
  if (file === undefined)
    throw new Error(`${wanted} has no disk ${slot}${snapshot === undefined ? '' : ` in ${snapshot}`}.`);
  return file;
}

function changeTracking(file: string, change: (tracking: Tracking) => void): void {
  const path = readDescriptor(file).tracking;
  const tracking = Tracking.load(path);
  if (path === undefined || tracking === undefined) return;
  change(tracking);
  tracking.save(path, false);
}

export async function applySwitches(): Promise<void> {
  writeFileSync(at('/etc/vmware/release'), product().version);
  await applyNetwork();
  save();
}

/** What tests can do to a running host, behind the back of its users. `EsxiHost` describes each. */
export const control = {
  vms: (): VmFacts[] => [...vms.values()].map(factsOf),
  vm: (vm: string): VmFacts => factsOf(find(vm)),
  counts: () => ({ ...counts, sessions: sessions.size }),

  async addVm(options: VmOptions, image?: { file: string; format: string }): Promise<VmFacts> {
    const vm = createVm(options, image);
    // An admin has made it long ago.
    saveToBootBank();
    if (options.start !== false) await vm.powerOn();
    return factsOf(vm);
  },

  write: (vm: string, slot: string, offset: number, bytes: Buffer): Promise<void> =>
    find(vm).write(slot, offset, bytes),

  read: (
    vm: string,
    slot: string,
    { snapshot, offset = 0, length }: { snapshot?: string; offset?: number; length?: number },
  ): Buffer =>
    withDisk(fileOf(vm, slot, snapshot), (disk) => disk.read(offset, length ?? disk.size - offset)),

  exportDisk(vm: string, slot: string, to: string, snapshot?: string): void {
    withDisk(fileOf(vm, slot, snapshot), (disk) => {
      const fd = openSync(to, 'w');
      ftruncateSync(fd, disk.size);
      for (const { start, length } of inPieces(disk.written()))
        writeSync(fd, disk.read(start, length), 0, length, start);
      closeSync(fd);
    });
  },

  growDisk(vm: string, slot: string, size: number): void {
    const file = fileOf(vm, slot);
    if (readDescriptor(file).parent !== undefined) throw new Error('A disk with snapshots cannot grow.');
    find(vm).stun(() => {
      const link = readDescriptor(file);
      truncateSync(at(link.extent), size);
      writeDescriptor({ ...link, size });
      if (switches.growthResetsTracking) changeTracking(file, (tracking) => tracking.reset(size));
    });
  },

  resetTracking(name: string): void {
    const vm = find(name);
    vm.stun(() => {
      for (const { file } of vm.vmx.disks(vm.path)) changeTracking(file, (tracking) => tracking.reset());
    });
  },

  async askAgent(name: string, command: object): Promise<object> {
    const { guest } = find(name);
    if (guest?.hasAgent !== true)
      throw new Error(guest === undefined ? 'domain is not running' : 'Its agent does not run yet.');
    const answer = await guest.ask(command);
    if ('error' in answer) throw new Error(JSON.stringify(answer.error));
    return answer;
  },

  setFree(name: string, bytes: number): void {
    const datastore = record.datastores.find((one) => one.name === name);
    if (datastore === undefined) throw new Error(`${record.name} has no datastore ${name}.`);
    setFree(datastore, bytes);
    save();
  },

  strayFolders(): string[] {
    const files = [...vms.values()].flatMap((vm) => [vm.path, ...Object.values(factsOf(vm).disks)]);
    return record.datastores
      .filter(isAccessible)
      .flatMap((one) => readdirSync(at(pathOf(one))).map((name) => `${pathOf(one)}/${name}`))
      .filter((folder) => !files.some((file) => dirname(file) === folder));
  },

  async set(changes: Partial<Switches>): Promise<void> {
    Object.assign(switches, changes);
    await applySwitches();
  },

  async setIsolated(isolated: boolean): Promise<void> {
    record.isolated = isolated;
    await applySwitches();
  },

  setStorageLost(lost: boolean): void {
    if (record.storageLost === lost) return;
    record.storageLost = lost;
    setSilent(lost);
    mountDatastores();
    if (!lost) for (const vm of vms.values()) vm.storageReturned();
    save();
  },

  lapseLogins(): void {
    for (const session of sessions.values()) session.end();
  },

  async dropConnections(): Promise<void> {
    await applySwitches();
    dropConnections();
  },
};

export type Control = typeof control;
