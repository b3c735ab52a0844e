import { copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import { Lab } from '../lab/lab.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { addHost } from './console/hosts.ts';
import type { WebConsole } from './console/webConsole.ts';
import { allBackedUp } from './embedded/allBackedUp.ts';
import { openTab, startEmbedded } from './embedded/steps.ts';
import { headlessPath } from './prerequisites.ts';
import { errorsIn, startWindowsConsole, windowsWithMinime } from './windows/windowsConsole.ts';
import type { Wine } from './windows/wine.ts';

/** What only a console on Windows meets. Each step builds on the one before. */

let wine: Wine;
let web: WebConsole;
let browser: Browser;
let page: Page;

const press = (name: string | RegExp) => page.getByRole('button', { name, exact: true }).first().click();
const confirm = (name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
const seen = (text: string | RegExp) => page.getByText(text).first().waitFor();

async function start(): Promise<void> {
  web = await startWindowsConsole(wine);
  await page.goto(web.address);
}

beforeAll(async () => {
  wine = windowsWithMinime();
  browser = await openBrowser(headlessPath);
  page = await openPage(browser);
  await start();
});

afterAll(async () => {
  await browser?.close();
  wine?.remove();
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') await page.screenshot({ path: `test-results/windows-${task.id}.png` });
  expect(errorsIn(web.output())).toEqual([]);
});

test('restored VMs have POSIX paths, even with names that Windows forbids', async () => {
  await startEmbedded(page, { speed: 'Five times as fast' });
  await openTab(page, 'Backups');
  await press('Set up backups');
  await page
    .getByRole('dialog')
    .getByLabel(/^Folder/)
    .fill('/shared/at 02:00');
  await confirm('Set up backups');
  await allBackedUp(page);
  await page.getByRole('link', { name: 'dns', exact: true }).click();
  for (const [name, when] of [
    ['old: dns', 'Once its disks are restored'],
    ['con', 'At once, from the restore point'],
  ] as const) {
    await press(/^Restore/);
    await page.getByRole('textbox', { name: 'Name' }).fill(name);
    await page.getByLabel(when).check();
    await confirm('Create the VM');
    await seen(new RegExp(`${name} is restored on embedded-\\d and runs`));
  }
  const world = () => readFileSync(join(web.dataFolder, 'embedded/clusters/embedded/world.json'), 'utf8');
  await expect.poll(world).toContain('/shared/images/con');
  // A host's sockets are named by their place in the data folder, on Linux too.
  expect(world().replaceAll('socket=\\"C:/', '')).not.toMatch(/\\shared|C:/);
});

test('a restore point is test-booted', async () => {
  await press('Test whether it boots');
  await seen('The test boot left no picture');
});

test('a restore point that lacks its disk is named as such', async () => {
  const shared = join(web.dataFolder, 'embedded/clusters/embedded/shared');
  for (const file of readdirSync(shared, { recursive: true, encoding: 'utf8' }))
    if (file.includes(uuidOf('db')) && file.endsWith('Z/vda.raw')) rmSync(join(shared, file));
  await openTab(page, 'Backups');
  await page.getByRole('link', { name: 'db', exact: true }).click();
  await press(/^Restore/);
  await confirm('Create the VM');
  await seen(/is damaged: .*vda\.raw is missing/);
});

test('a second console may only look', async () => {
  const other = await openPage(browser);
  onTestFinished(() => other.close());
  await other.goto((await startWindowsConsole(wine)).address);
  await other.getByText('Another console has the same data folder open').first().waitFor();
});

test('after a crash the cluster continues, although another process has the ID in the lock', async () => {
  wine.reset();
  const log = join(wine.folder, 'other.log');
  wine.node(['-e', 'console.log(String(process.pid)); setInterval(() => {}, 1e6)'], log);
  const pid = () => Number(/^\d+/m.exec(readFileSync(log, 'utf8'))?.[0]);
  await expect.poll(pid).toBeGreaterThan(0);
  const lock = join(web.dataFolder, 'lock');
  writeFileSync(lock, readFileSync(lock, 'utf8').replace(/"pid":\d+/, `"pid":${pid()}`));
  await start();
  await openTab(page, 'Overview');
  await seen('3 of 3 online');
  await seen('19 running');
  await press('Remove the embedded cluster');
  await confirm('Remove the embedded cluster');
  await seen('Add your first host');
});

test('a real host is set up and backed up', async () => {
  const lab = await Lab.fresh({ name: 'windows', hosts: 1 });
  onTestFinished(() => lab.down());
  const shell = (script: string) => lab.exec('n1', ['sh', '-ec', script]);
  await shell(`mkfs.ext4 -q ${lab.devices.spare}; mkdir /mnt/usb; mount ${lab.devices.spare} /mnt/usb`);
  await lab.addVm('n1', { name: 'web', disk: 'local' });
  await lab.startVm('n1', 'web');
  const key = join(wine.folder, 'key');
  copyFileSync(lab.sshKeyPath, key);
  await page.evaluate(() => location.assign('#/hosts'));
  await addHost(page, lab.host('n1'), { user: 'root', identityFile: wine.pathOf(key) });
  await press('Back up this host');
  await page
    .getByRole('dialog')
    .getByLabel(/^Folder/)
    .fill('/mnt/usb/backups');
  await confirm('Back up this host');
  // A busy machine makes the disk look slow.
  const anyway = page.getByRole('button', { name: 'Use it anyway' });
  await anyway.or(page.getByRole('heading', { name: 'Backups of n1' })).waitFor();
  if (await anyway.isVisible()) await anyway.click();
  await seen(/1 of 1 VMs? up to date/);
  expect(JSON.parse(await shell('vmcl backup list web -r /mnt/usb/backups --json'))).toMatchObject({
    points: [{}],
  });
  expect(await shell("find /etc /usr/lib/minime /var/lib/minime -path '*minime*' -path '*\\\\*'")).toBe('');
});
