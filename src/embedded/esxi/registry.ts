import { fileOf, findFile, findMount } from './files.ts';
import { hidesVmx } from './locks.ts';
import { type Esxi, type EsxiHost, type Guest, refusal, type Vm } from './model.ts';
import { changeConfig, readConfig, type VmConfig } from './vmxText.ts';

export function vmOf(host: EsxiHost, id: string): Vm {
  const vm = host.vms.get(id);
  if (vm === undefined) throw refusal(host, 'not-found', `${host.name} has no VM ${id}.`);
  return vm;
}

export const otherTask = 'Another task is in progress';

/** ESXi runs one task for each VM at a time, and refuses others. */
export function idle(vm: Vm): Vm {
  if (vm.hasTask) throw refusal(vm.host, 'conflict', `${otherTask} on ${vm.name}.`);
  return vm;
}

/** Of a VM that can be worked on now. */
export function configOf(vm: Vm): VmConfig {
  const { host, name, vmx, config } = vm;
  if (config === undefined || findMount(host, vmx)?.accessible !== true)
    throw refusal(host, 'tool-failed', `${name} is invalid on ${host.name}.`);
  idle(vm);
  return config;
}

/** A VM that was written through the port is taken to have Tools. */
export function guestOf({ host, vmx }: Vm): Guest {
  const file = findFile(host, vmx);
  const guest = file?.guest ?? { hasTools: true, cpuMhz: 200, snapshots: [] };
  if (file !== undefined) file.guest = guest;
  return guest;
}

export function addRegistration(host: EsxiHost, id: string, vmx: string): Vm {
  const vm: Vm = {
    id,
    host,
    vmx,
    name: 'Unknown',
    config: undefined,
    edited: false,
    autostart: false,
    autostartEntry: undefined,
    hasTask: false,
    run: undefined,
    shown: undefined,
  };
  host.vms.set(id, vm);
  return vm;
}

export function register(esxi: Esxi, host: EsxiHost, vmx: string): Vm {
  fileOf(host, vmx);
  for (const vm of host.vms.values())
    if (vm.vmx === vmx) throw refusal(host, 'conflict', `${vmx} is registered already.`);
  const vm = addRegistration(host, String(++host.lastId), vmx);
  reload(esxi, vm);
  return vm;
}

export function unregister(esxi: Esxi, vm: Vm): void {
  const { host, name } = vm;
  if (vm.run !== undefined) throw refusal(host, 'conflict', `${name} is on.`);
  idle(vm);
  host.vms.delete(vm.id);
  esxi.changed(host);
}

/** A VM that has become invalid stays so until this is done again. */
export function reload(esxi: Esxi, vm: Vm): void {
  const mount = findMount(vm.host, vm.vmx);
  const isReadable = mount?.accessible === true && !hidesVmx(esxi, vm.host, mount.store, vm.vmx);
  const file = isReadable ? mount.store.files.get(vm.vmx) : undefined;
  vm.config = file && readConfig(vm.vmx, file.bytes);
  vm.name = vm.config?.name ?? vm.name;
  vm.edited = false;
  esxi.changed(vm.host, vm);
}

/** Writes the `.vmx` as the host knows it, with these changes. */
export function saveConfig(esxi: Esxi, vm: Vm, changes: Record<string, string>): void {
  const file = findFile(vm.host, vm.vmx);
  if (vm.config === undefined || file === undefined) return;
  vm.config = changeConfig(vm.config, changes);
  file.bytes = vm.config.bytes;
  vm.edited = false;
  esxi.changed(vm.host, vm);
}
