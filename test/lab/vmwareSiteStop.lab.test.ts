import { afterAll, beforeAll, expect, it, onTestFailed } from 'vitest';
import { waitUntil } from '../support/progress.ts';
import type { EsxiHost } from './esxi/host.ts';
import { linux, VmwareLab } from './vmware/vmwareLab.ts';

/** A single Linux host stops a site with two simulated ESXi hosts, of which only one returns. */

let site: VmwareLab;
let e1: EsxiHost;
let e2: EsxiHost;

const lastWrite = Buffer.alloc(4096, 'last');
const asked = (host: EsxiHost): string[] =>
  host.commands().flatMap((argv) => argv.filter((word) => /^(vmsvc\/power\.shutdown|poweroff)$/.test(word)));

beforeAll(async () => {
  site = await VmwareLab.start('vmware', { hosts: 2 });
  [e1, e2] = [site.site.host('e1'), site.site.host('e2')];
  for (const host of [e1, e2]) await site.add(host);
  await site.probes();
  await e1.addVm({ name: 'db', datastore: 'datastore1' });
  await e2.addVm({ name: 'spare', start: false });
  await e2.addVm({ name: 'nas', datastore: 'datastore1', autostart: true });
  await e2.addVm({ name: 'web' });
  await site.sees('web');
  await site.vmcl('vmware', 'keep-autostart', 'nas');
  await site.protect('db');
  await site.vmcl('replica', 'add', 'db');
  const hasReplica = async (): Promise<boolean> =>
    (await site.json('replica', 'list')).hosts[0].sent.some(({ lossS }) => lossS !== undefined);
  await waitUntil('db has a replica', hasReplica, { timerS: 60 });
});
afterAll(() => site?.lab.down());

it('the site stops, and what ran starts again: at home, or from a replica with its last write', async () => {
  const { lab } = site;
  onTestFailed(async () => {
    await lab.boot(linux);
    const { stdout } = await lab.run(linux, ['journalctl', '-n', '80', '-u', 'minime-*']);
    console.log(stdout, ...[e1, e2].map((host) => host.commands().slice(-12).join('\n')));
  });
  await e1.write('db', 'scsi0:0', 8192, lastWrite);
  // The host may power off before the command has ended.
  await site.attempt('site', 'stop', '--within', '120', '--yes');
  const areOff = async (): Promise<boolean> =>
    !(await Promise.all([lab.isPowered(linux), e1.isPowered(), e2.isPowered()])).includes(true);
  await waitUntil('all hosts are off', areOff, { timerS: 30 });
  // The second request to e2 is for nas, and comes from e2 itself.
  expect([asked(e1), asked(e2)]).toEqual([
    ['vmsvc/power.shutdown', 'poweroff'],
    ['vmsvc/power.shutdown', 'vmsvc/power.shutdown', 'poweroff'],
  ]);

  // The network namespace of a simulated host outlasts its shutdown, and would answer pings.
  await e1.isolate();
  await Promise.all([lab.boot(linux), e2.boot()]);
  await site.runsOn(e2, 'web');
  await site.until('e1 is waited for', ({ problems }) =>
    problems.some(({ id }) => id === 'vmware-waits-for-site'),
  );
  await site.call('vmware.confirmOff', { target: 'e1' });
  await site.runsOn(e2, 'db');
  expect((await e2.read('db', 'scsi0:0')).subarray(8192, 8192 + lastWrite.length)).toEqual(lastWrite);
  expect((await e2.vms()).flatMap(({ name, on }) => (on ? name : [])).sort()).toEqual(['db', 'nas', 'web']);
  const { events } = (await site.json('status')).sections.history;
  expect(events.filter(({ kind, text }) => kind === 'site-stop' && /may not|Forced/.test(text))).toEqual([]);
  expect([e1, e2].flatMap((host) => [...host.refused(), ...host.destroyed()])).toEqual([]);
});
