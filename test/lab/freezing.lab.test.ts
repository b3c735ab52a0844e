import { afterAll, beforeAll, expect, test } from 'vitest';
import { noteProgress } from '../support/progress.ts';
import { BackupSite } from './backup/site.ts';

let site: BackupSite;
const untilWriting = () => site.lab.guests.database(site.host, 'db').untilWriting();
const ask = (execute: string, given = {}) =>
  site.lab.exec(site.host, [
    'virsh',
    'qemu-agent-command',
    'db',
    JSON.stringify({ execute, arguments: given }),
  ]);
const inGuest = (script: string) => ask('guest-exec', { path: '/bin/sh', arg: ['-c', script] });
const untilCalled = (id: string) =>
  expect.poll(() => ask('guest-get-osinfo'), { interval: 1000 }).toContain(`"id":"${id}"`);

/** The real agent, with a hook that takes as long as VSS on a busy server. Its new name shows that it has restarted. */
const slowAgent = `
printf '#!/bin/sh\\n[ "$1" = thaw ] || sleep 15\\n' >/run/hook
chmod 755 /run/hook
mv /run/hook /usr/local/sbin/hook
mkdir -p /etc/qemu
printf '[general]\\nfsfreeze-hook=/usr/local/sbin/hook\\n' >/etc/qemu/qemu-ga.conf
systemd-run sh -c 'systemctl restart qemu-guest-agent && echo ID=slow >/etc/os-release'`;

beforeAll(async () => {
  site = await BackupSite.open(process.env.MINIME_LAB ?? 'freezing', noteProgress);
  await site.lab.addVm(site.host, { name: 'db', real: true }, noteProgress);
  await site.lab.startVm(site.host, 'db');
  await untilWriting();
});
afterAll(() => site?.lab.down());

test('Linux gets 10 s to freeze, and is thawed if it freezes later', async () => {
  await inGuest(slowAgent);
  await untilCalled('slow');
  expect(await site.backUp('db')).toMatchObject({
    consistency: 'crash',
    whyCrash: 'the guest took more than 10 s to freeze its file systems',
  });
  await untilWriting();
});

test('a guest that calls itself Windows gets more', async () => {
  await inGuest('echo ID=mswindows >/etc/os-release');
  await untilCalled('mswindows');
  expect(await site.backUp('db')).toMatchObject({ consistency: 'clean' });
  await untilWriting();
});
