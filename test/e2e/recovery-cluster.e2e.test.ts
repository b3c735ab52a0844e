import { freemem } from 'node:os';
import { type Browser, type Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFailed, test } from 'vitest';
import { MiB } from '../../src/util/units.ts';
import { Lab } from '../lab/lab.ts';
import { sharedMountPoint } from '../lab/names.ts';
import { replaceSite, repository, withoutJobs } from '../lab/recovery/hosts.ts';
import { nightly } from '../lab/recovery/site.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { isHealthy } from '../support/goodOrder.ts';
import { type LabConsole } from '../support/labConsole.ts';
import { buildProduct, openBareLab, openDeployedLab } from '../support/openLab.ts';
import { addHost } from './console/hosts.ts';
import { startWebConsole, type WebConsole } from './console/webConsole.ts';
import { headlessPath } from './prerequisites.ts';

/** A cluster of two hosts is lost. A new one of three gets its VMs, which no single host has the memory for. */

const name = 'recovery';
const homes = { web: 'n1', ledger: 'n2', mail: 'n2' };
const vms = Object.keys(homes).sort();
let lab: Lab;
let watching: LabConsole;
let web: WebConsole;
let browser: Browser;
let page: Page;

const click = (label: string) => page.getByRole('button', { name: label, exact: true }).last().click();
const idOf = async (console_: LabConsole) => (await console_.view('n1')).sections.cluster?.id ?? '';
const runningOn = (...hosts: string[]) => Promise.all(hosts.map((host) => lab.guests.list(host, 'running')));

async function untilDone(console_: LabConsole, kind: string): Promise<void> {
  let ended: { state: string; error?: unknown }[] = [];
  await console_.until(`each VM has had its ${kind}`, ({ hosts }) => {
    ended = hosts
      .flatMap(({ sections }) => sections.backups?.tasks ?? [])
      .filter((task) => task.kind === kind && task.endedAt !== undefined);
    return ended.length >= vms.length;
  });
  expect(ended.filter(({ state }) => state !== 'done')).toEqual([]);
}

beforeAll(async () => {
  buildProduct();
  browser = await openBrowser(headlessPath);
  const { lab: lost, console_ } = await openBareLab({ name, hosts: 2 });
  await console_.deploy();
  await console_.until('the hosts are healthy', (now) => isHealthy(now, 2));
  // Each host reports the memory of this machine. The guests never touch theirs.
  const memoryMiB = Math.round((0.34 * freemem()) / MiB);
  for (const [vm, host] of Object.entries(homes)) {
    await lost.addVm(host, { name: vm, memoryMiB, bridge: 'vmbr0' });
    await lost.startVm(host, vm);
  }
  const clusterId = await idOf(console_);
  await console_.call('backups.look', { clusterId, folder: repository, make: true });
  await console_.call('backups.set', {
    clusterId,
    settings: { ...withoutJobs, jobs: [nightly] },
    revision: 0,
  });
  await untilDone(console_, 'back-up');
  await console_.close();
  lab = await replaceSite(lost, async () => {
    watching = (await openDeployedLab({ name, hosts: 3 })).console_;
    return watching.lab;
  });
});

afterAll(async () => {
  await browser?.close();
  await web?.close();
  await watching?.close();
  await Lab.down(name);
});

test('Restore all spreads the VMs over the new cluster, on its shared storage', async () => {
  onTestFailed(
    async () => void (await page.screenshot({ path: 'test-results/recovery-cluster-failed.png' })),
  );
  web = await startWebConsole();
  page = await openPage(browser);
  await page.goto(web.address);
  for (const host of lab.hosts) await addHost(page, host, { user: 'root', identityFile: lab.sshKeyPath });
  const show = async (screen: string) =>
    await page.evaluate((hash) => location.assign(hash), `#/clusters/${await idOf(watching)}/${screen}`);
  await show('overview');
  await page.getByText('Confirm that n1, n2 and n3 belong to').waitFor();
  await click('Review hosts…');
  await click('Confirm 3 hosts');
  const dialog = page.getByRole('dialog');
  await dialog.waitFor({ state: 'detached' });
  await show('backups');
  await click('Restore from an existing repository');
  await dialog.getByLabel(/^Folder/).fill(repository);
  await dialog.locator('button[type=submit]').click();
  await page.getByLabel('Trust them').check();
  await dialog.locator('button[type=submit]').click();
  await click('Restore all…');
  await dialog.getByText(/^Checked 3 of 3 VMs on n1, n2.* n3\.$/).waitFor();
  expect(await dialog.getByLabel(/^Folder for their disks/).inputValue()).toBe(sharedMountPoint);
  await page.screenshot({ path: 'test-results/recovery-cluster.png', animations: 'disabled' });
  await click('Restore 3 VMs');
  await untilDone(watching, 'restore');
  expect((await runningOn('n1', 'n2', 'n3')).map(String).sort()).toEqual(vms);
});

test('a restored VM fails over', async () => {
  const [vm] = await lab.guests.list('n3', 'running');
  await watching.until(`the quorum disk of n3 wants ${vm}`, async () =>
    (await lab.exec('n3', ['cat', '/var/lib/minime/quorum/n3/running.json'])).includes(`"${vm}"`),
  );
  await lab.kill('n3');
  await watching.until(
    'all VMs run again',
    async () => (await runningOn('n1', 'n2')).flat().length >= vms.length,
  );
  expect((await runningOn('n1', 'n2')).flat().sort()).toEqual(vms);
});
