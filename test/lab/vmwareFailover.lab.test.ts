import { afterAll, beforeAll, expect, it } from 'vitest';
import type { HostStatus } from '../../src/contract/host-api/hostState.ts';
import { waitUntil } from '../support/progress.ts';
import type { EsxiHost } from './esxi/host.ts';
import { Bmcs } from './machine/bmc.ts';
import { sharedMountPoint } from './names.ts';
import { bootsOnEsxi } from './runningGuests.ts';
import { linux, VmwareLab } from './vmware/vmwareLab.ts';

/** QEMU guests on simulated ESXi hosts, whose locks last as long as on VMFS. The cases build on each other. */

let site: VmwareLab;
let e1: EsxiHost;
let e2: EsxiHost;

const bootsOn = async (host: EsxiHost, vm: string): Promise<number> => (await bootsOnEsxi(host, vm)).length;

beforeAll(async () => {
  site = await VmwareLab.start('vmware', { hosts: 2 });
  [e1, e2] = [site.site.host('e1'), site.site.host('e2')];
  for (const host of [e1, e2]) await site.add(host);
  await site.probes();
  await e1.addVm({ name: 'web', guest: 'records', autostart: true });
  await e1.addVm({ name: 'spare', start: false });
  await site.sees('spare');
  await site.protect('web');
});
afterAll(() => site?.lab.down());

it('after a power cut, what ran runs on the other host', async () => {
  expect(await bootsOn(e1, 'web')).toBe(1);
  await e1.powerCut();
  await site.runsOn(e2, 'web');
  expect(await bootsOn(e2, 'web')).toBe(2);
  expect((await e2.vms()).map(({ name }) => name)).toEqual(['web']);
  const records = async () => (await site.json<HostStatus>('status')).sections.history?.failovers;
  await expect.poll(records).toMatchObject([{ failed: ['e1'], counts: { running: 1, down: 0 } }]);
});

it('the host that returns loses its stale entry, in spite of its autostart', async () => {
  await e1.boot();
  await waitUntil('e1 has only spare', async () => (await e1.vms()).length === 1, { timerS: 60 });
  expect(await e1.vms()).toMatchObject([{ name: 'spare', on: false }]);
  expect(await bootsOn(e2, 'web')).toBe(2);
});

it('a host that is only cut off keeps its VM', async () => {
  const tried = (): number => e1.commands().filter((argv) => argv.includes('solo/registervm')).length;
  const before = tried();
  await e2.isolate();
  await waitUntil(
    'e1 has tried the lock, and given up',
    async () => tried() > before && (await e1.vms()).length === 1,
    { timerS: 120 },
  );
  await e2.heal();
  await site.until(
    'e2 answers',
    ({ keeper }) => keeper?.hosts.every(({ silent }) => silent === undefined) === true,
  );
  expect(await bootsOn(e2, 'web')).toBe(2);
});

it('a VM on a local datastore starts on KVM once its host is fenced, and its old copy stays off', async () => {
  const bmcs = await Bmcs.start(site.lab);
  try {
    await site.lab.exec(linux, [
      'apt-get',
      'install',
      '--yes',
      '--no-install-recommends',
      'fence-agents-ipmilan',
      'ipmitool',
    ]);
    const { ip = '', ipport = '', username = '', password = '', ...options } = bmcs.parameters('e1');
    const board = {
      agent: 'fence_ipmilan',
      address: ip,
      port: Number(ipport),
      user: username,
      password,
      options,
    };
    await site.call('vmware.protect', { hosts: ['e1', 'e2'], boards: { e1: board } });
    await e1.addVm({ name: 'local', guest: 'records', datastore: 'datastore1', autostart: true });
    await site.sees('local');
    await bootsOn(e1, 'local');
    await site.backUp('local');
    await site.vmcl('vmware', 'to-kvm', 'local', '--from=Backups', `--into=${sharedMountPoint}`);
    await site.protect('local');
    await site.tidy();
    await waitUntil('its autostart is off', () =>
      e1.settings().autostart.entries.every(({ startAction }) => startAction !== 'powerOn'),
    );
    await e1.isolate();
    // Unless a lock can be tried, the fencing waits five minutes.
    await waitUntil('it runs on KVM', () => site.runsOnKvm('local'), { timerS: 300 + 120 });
    expect(await e1.isPowered()).toBe(false);
  } finally {
    await bmcs.stop();
  }
  await e1.heal();
  await e1.boot();
  await site.until(
    'e1 answers',
    ({ keeper }) => keeper?.hosts.every(({ silent }) => silent === undefined) === true,
  );
  expect((await e1.vms()).filter(({ on }) => on)).toEqual([]);
  expect([e1, e2].flatMap((host) => [...host.refused(), ...host.destroyed()])).toEqual([]);
});
