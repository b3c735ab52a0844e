import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { UsageReader } from './usage.ts';

const web = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const db = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
const pageBytes = 4096;

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-usage-'));
  await mkdir(join(folder, 'noted'));
});
afterEach(() => rm(folder, { recursive: true }));

/** `ticks`: CPU time in user mode. `pages`: memory. */
async function process_(
  pid: number,
  uuid: string,
  { ticks = 250, startedAt = 100, pages = 512 } = {},
): Promise<void> {
  await mkdir(join(folder, 'proc', String(pid)), { recursive: true });
  const files = {
    cmdline: ['/usr/bin/qemu-system-x86_64', '-name', 'guest=web', '-uuid', uuid, ''].join('\0'),
    stat: `${pid} (qemu) 1 ) S 1 42 42 0 -1 4 9 0 0 0 ${ticks} 50 7 7 20 0 3 0 ${startedAt} 1 ${pages}\n`,
  };
  for (const [name, text] of Object.entries(files))
    await writeFile(join(folder, 'proc', String(pid), name), text);
}

const reader = (): UsageReader =>
  new UsageReader({ proc: join(folder, 'proc'), noted: join(folder, 'noted') }, pageBytes);

it('comes from the kernel, for the processes that libvirt has recorded', async () => {
  await process_(42, web);
  await writeFile(join(folder, 'noted/web.pid'), '42');
  // This process ended a moment ago.
  await writeFile(join(folder, 'noted/db.pid'), '43');
  await writeFile(join(folder, 'noted/new.pid'), '');
  // This one has ended, but libvirt has not noticed.
  await process_(44, db, { pages: 0 });
  await writeFile(join(folder, 'noted/old.pid'), '44');
  const usage = reader();
  const found = [{ uuid: web, cpuTimeNs: 3e9, memoryUsed: 2 * 1024 * 1024 }];
  expect(await usage.read()).toEqual(found);
  expect(await usage.read()).toEqual(found);
});

it('is that of the new process after a VM was started again, even if another VM has its old pid', async () => {
  await process_(42, web);
  await writeFile(join(folder, 'noted/web.pid'), '42');
  const usage = reader();
  await usage.read();
  await process_(42, db, { startedAt: 200 });
  await writeFile(join(folder, 'noted/db.pid'), '42');
  await process_(45, web, { startedAt: 300, ticks: 50 });
  await writeFile(join(folder, 'noted/web.pid'), '45');
  const cpuOf = Object.fromEntries((await usage.read()).map((vm) => [vm.uuid, vm.cpuTimeNs]));
  expect(cpuOf).toEqual({ [web]: 1e9, [db]: 3e9 });
});

it('is in bytes, whatever the size of a page on this host', async () => {
  await process_(42, web);
  await writeFile(join(folder, 'noted/web.pid'), '42');
  const [vm] = await new UsageReader({ proc: join(folder, 'proc'), noted: join(folder, 'noted') }).read();
  expect(vm?.memoryUsed).toBe(512 * Number(execFileSync('getconf', ['PAGESIZE'])));
});
