import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { at, note, record, save } from '../host.ts';
import { canonical } from '../storage/datastores.ts';
import { removeLink } from '../storage/disk.ts';
import { Fault, invalidState, notFound } from '../values.ts';
import { runningTask, Task } from './tasks.ts';
import { Vm } from './vm.ts';

/** By their IDs. */
export const vms = new Map<string, Vm>();

export async function loadAndAutostart(): Promise<void> {
  for (const { id, vmx } of record.vms) vms.set(id, new Vm(id, vmx));
  const { enabled, entries } = record.autostart;
  for (const entry of entries.toSorted((one, other) => one.startOrder - other.startOrder)) {
    const vm = vms.get(entry.vm);
    if (!enabled || vm === undefined || entry.startAction.toLowerCase() !== 'poweron') continue;
    await new Task(vm, 'powerOn', () => vm.powerOn()).done;
  }
}

export function register(path: string): Vm {
  if (!path.startsWith('/') || !path.endsWith('.vmx') || !existsSync(at(path))) throw notFound();
  const vmx = canonical(path);
  const name = record.vms.find((vm) => vm.vmx === vmx)?.id;
  if (name !== undefined) {
    throw new Fault('AlreadyExists', `The specified key, name, or identifier '${name}' already exists.`, {
      name,
    });
  }
  if (record.maintenance) throw invalidState();
  const vm = new Vm(String(record.nextVmId++), vmx);
  vms.set(vm.id, vm);
  record.vms.push({ id: vm.id, vmx });
  save();
  return vm;
}

export function unregister(vm: Vm): void {
  vm.requirePower(false);
  const task = runningTask(vm.id)?.ref;
  if (task !== undefined) throw new Fault('TaskInProgress', 'Another task is already in progress.', { task });
  vms.delete(vm.id);
  record.vms = record.vms.filter(({ id }) => id !== vm.id);
  record.autostart.entries = record.autostart.entries.filter((entry) => entry.vm !== vm.id);
  save();
}

export function destroy(vm: Vm): void {
  note('destroyed', vm.path);
  vm.requireOwn();
  unregister(vm);
  for (const link of vm.config?.disks.flatMap(({ chain }) => chain) ?? []) removeLink(link);
  const folder = at(dirname(vm.path));
  for (const name of readdirSync(folder))
    if (/\.(vmx|vmsd|vmsn|nvram|log)$/.test(name)) rmSync(`${folder}/${name}`);
  if (readdirSync(folder).length === 0 && dirname(vm.path).split('/').length > 4) rmdirSync(folder);
}
