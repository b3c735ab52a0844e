import { expect } from 'vitest';
import { setDiskFault } from '../../../src/embedded/breakage.ts';
import { unregister } from '../../../src/embedded/esxi/registry.ts';
import { saveSettings } from '../../../src/embedded/esxi/settings.ts';
import * as steps from '../../../src/embedded/testing/moveSteps.ts';
import { repository, type VmwareSite, vmFolder } from '../../../src/embedded/testing/vmwareSite.ts';
import { onEsxi } from './admin.ts';
import { power, uuid } from './web.ts';

/** What admins do beside Minime, or in several steps. */

export const withStores = {
  ...onEsxi,
  datastores: [...steps.localStores, { name: 'ssd', hosts: ['e1'] }, { name: 'shared' }],
};

function unregisterWeb({ esxi }: VmwareSite): void {
  esxi.shutDownVm('web');
  unregister(esxi, esxi.registrations('web')[0] ?? expect.unreachable());
  saveSettings(esxi.host('e1'));
}

/** As Storage vMotion: the VM keeps its UUID, and the autostart that ESXi has for it. */
export async function moveStorage(site: VmwareSite, datastore: string): Promise<void> {
  const autostart = site.esxi.registrations('web')[0]?.autostart === true;
  unregisterWeb(site);
  site.esxi.add({ vms: [{ name: 'web', host: 'e1', datastore, autostart }] });
  await site.wait(150);
}

export async function reboot(site: VmwareSite, name: string): Promise<void> {
  await site.order('n1', 'vmware.planStop', { name, stopped: true });
  for (const vm of site.esxi.state(name).vms) site.esxi.shutDownVm(vm.name, name);
  await site.wait(30);
  site.esxi.shutDown(name);
  await site.wait(30);
  site.esxi.powerOn(name, 30_000);
  await site.wait(300);
}

export async function goBack(site: VmwareSite): Promise<void> {
  await steps.order(site, { kind: 'go-back' });
  await site.phase('web', undefined);
  await site.wait(60);
}

export async function startUnrecorded(site: VmwareSite, host: string): Promise<void> {
  await power(site, host, 'shut-down');
  await site.wait(20);
  setDiskFault(site.cluster, host, 'read-only');
  await power(site, host, 'start');
  await site.wait(10);
  setDiskFault(site.cluster, host, undefined);
}

export const previewOn = (site: VmwareSite, host: string, point = site.points('web').at(-1)?.name ?? '') =>
  site.order(host, 'backup.previewRestore', {
    folder: repository,
    vm: uuid,
    point,
    to: { kind: 'in-place', folder: vmFolder, start: 'when-complete' },
  });
