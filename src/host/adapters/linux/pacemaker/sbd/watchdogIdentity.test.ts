import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { watchdogIdentity } from './watchdogIdentity.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'softdog-'));
  for (const [name, identity] of [
    ['watchdog0', 'Software Watchdog'],
    ['watchdog1', 'iTCO_wdt'],
  ] as const) {
    await mkdir(path.join(folder, name));
    await writeFile(path.join(folder, name, 'identity'), `${identity}\n`);
  }
});
afterEach(async () => await rm(folder, { recursive: true }));

it("distinguishes the kernel's software watchdog from hardware", async () => {
  expect(await watchdogIdentity('/nowhere/watchdog', folder)).toBe('Software Watchdog');
  expect(await watchdogIdentity('/nowhere/watchdog0', folder)).toBe('Software Watchdog');
  expect(await watchdogIdentity('/nowhere/watchdog1', folder)).toBe('iTCO_wdt');
  expect(await watchdogIdentity('/nowhere/watchdog7', folder)).toBeUndefined();
});

it('follows a symbolic link to the device', async () => {
  await writeFile(path.join(folder, 'watchdog'), '');
  await symlink('watchdog', path.join(folder, 'wd'));
  expect(await watchdogIdentity(path.join(folder, 'wd'), folder)).toBe('Software Watchdog');
});
