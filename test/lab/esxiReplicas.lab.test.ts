import { afterAll, beforeAll, expect, it } from 'vitest';
import { waitUntil } from '../support/progress.ts';
import type { EsxiHost } from './esxi/host.ts';
import { bootsOnEsxi } from './runningGuests.ts';
import { linux, VmwareLab } from './vmware/vmwareLab.ts';

/** QEMU guests on the local datastore of a simulated ESXi host. The cases build on each other. */
let site: VmwareLab;
let e1: EsxiHost;
let e2: EsxiHost;

async function listed(what: string, holds: (sent) => boolean, timerS = 60) {
  let sent = [];
  await waitUntil(
    what,
    async () => {
      sent = (await site.json('replica', 'list')).hosts[0].sent;
      return holds(sent);
    },
    {
      timerS,
      explain: () => JSON.stringify(sent),
      pause: () => new Promise((resolve) => setTimeout(resolve, 2000)),
    },
  );
  return sent;
}

beforeAll(async () => {
  site = await VmwareLab.start('vmware', { hosts: 2 });
  [e1, e2] = [site.site.host('e1'), site.site.host('e2')];
  for (const host of [e1, e2]) await site.add(host);
  await site.probes();
  for (const name of ['web', 'db']) {
    await e1.addVm({ name, guest: 'records', datastore: 'datastore1', autostart: true });
    await site.protect(name);
    await bootsOnEsxi(e1, name);
  }
});
afterAll(() => site?.lab.down());

it('copies VMs to the other ESXi host and to the Linux host, and then their changes', async () => {
  await site.vmcl('replica', 'add', 'web');
  await site.vmcl('replica', 'add', 'db', '--to', linux, '--folder', '/var/lib/libvirt/images');
  const first = await listed(
    'both have a replica',
    (sent) => sent.filter(({ lossS }) => lossS !== undefined).length === 2,
  );
  expect(first.map(({ name, peer }) => `${name} ${peer}`).sort()).toEqual(['db n1', 'web e2']);
  const sentOf = (all) => all.find(({ name }) => name === 'web').sent;
  await site.backUp('web');
  // A change of its settings makes the next pass due.
  await site.vmcl('replica', 'add', 'web', '--to', 'e2');
  await listed(
    'web has had a second pass',
    (sent) =>
      sentOf(sent) > sentOf(first) &&
      sent.every(({ lossS, error, name }) => error === undefined && (name !== 'web' || lossS < 15)),
  );
});

it('starts both from their replicas once their host is confirmed to be off', async () => {
  await e1.powerCut();
  await site.until(
    'they are reported as down',
    ({ problems }) => problems.some(({ id }) => id === 'vmware-vms-down'),
    60,
  );
  expect(await e2.vms()).toEqual([]);
  await site.call('vmware.confirmOff', { target: 'e1' });
  await site.runsOn(e2, 'web');
  await waitUntil('db runs on KVM', () => site.runsOnKvm('db'), { timerS: 60 });
  expect(await bootsOnEsxi(e2, 'web')).toHaveLength(2);
  const { events } = (await site.json('status')).sections.history;
  expect(events.filter(({ text }) => /has lost up to/.test(text))).toHaveLength(2);
});

it('the host that returns starts nothing, and gets the replica', async () => {
  await e1.boot();
  await listed(
    'web has a replica on e1',
    (sent) => sent.some(({ peer, lossS }) => peer === 'e1' && lossS !== undefined),
    120,
  );
  expect((await e1.vms()).filter(({ on }) => on)).toEqual([]);
  expect([e1, e2].flatMap((host) => [...host.refused(), ...host.destroyed()])).toEqual([]);
});
