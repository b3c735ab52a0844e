import type { AutostartEntry } from '../../contract/vmware/vmwareState.ts';
import { fittedEntry } from '../../vmware/autostart.ts';
import { type Esxi, type EsxiHost, refusal, type Vm } from './model.ts';

const hourMs = 3_600_000;

function saveHourly({ clock }: Esxi, host: EsxiHost): void {
  if (!host.failsToSave && clock.elapsed() >= (host.lastSaved?.until ?? 0)) host.lastSaved = undefined;
}

/** Must be called before a change of registrations or autostart. The hourly save comes as late as it can. */
export function markUnsaved(esxi: Esxi, host: EsxiHost): void {
  saveHourly(esxi, host);
  host.lastSaved ??= {
    until: esxi.clock.elapsed() + hourMs,
    vms: [...host.vms.values()].map((vm) => ({
      vm,
      autostart: vm.autostart,
      autostartEntry: vm.autostartEntry,
    })),
  };
}

export function saveSettings(host: EsxiHost): void {
  if (host.failsToSave) throw refusal(host, 'tool-failed', `${host.name} cannot save its settings.`);
  host.lastSaved = undefined;
}

export function loseUnsaved(esxi: Esxi, host: EsxiHost): void {
  saveHourly(esxi, host);
  const { lastSaved } = host;
  host.lastSaved = undefined;
  if (lastSaved === undefined || !esxi.switches.losesUnsavedSettings) return;
  host.vms.clear();
  for (const { vm, ...saved } of lastSaved.vms) {
    host.vms.set(vm.id, Object.assign(vm, saved));
    esxi.changed(host, vm);
  }
}

export function setAutostart(esxi: Esxi, vm: Vm, on: boolean, wanted = vm.autostartEntry): void {
  const others = [...vm.host.vms.values()].filter((other) => other !== vm);
  const isListed = on || (wanted !== undefined && wanted.stopAction !== 'none');
  const entry: AutostartEntry | undefined = isListed ? fittedEntry(wanted, others) : undefined;
  vm.autostart = on;
  vm.autostartEntry = entry;
  const orderOf = (one: Vm): number => one.autostartEntry?.startOrder ?? 0;
  const ordered = others.filter((one) => orderOf(one) > 0).sort((a, b) => orderOf(a) - orderOf(b));
  if (orderOf(vm) > 0) ordered.splice(orderOf(vm) - 1, 0, vm);
  for (const [index, one] of ordered.entries()) {
    one.autostartEntry &&= { ...one.autostartEntry, startOrder: index + 1 };
    esxi.changed(vm.host, one);
  }
  esxi.changed(vm.host, vm);
}
