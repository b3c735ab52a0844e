import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { Lab } from '../lab/lab.ts';
import type { Committed } from '../lab/real-guest/database.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { noteProgress } from '../support/progress.ts';
import { acceptProposal, deployNow, untilDeployed } from './console/deployment.ts';
import { addHost } from './console/hosts.ts';
import { findingsInBothThemes } from './console/look.ts';
import { startWebConsole, type WebConsole } from './console/webConsole.ts';
import { openTab } from './embedded/steps.ts';
import { headlessPath } from './prerequisites.ts';

/** The life of a single host, in a real browser on real hosts. Each step builds on the one before. */

const usb = '/mnt/usb';
const repository = `${usb}/backups`;
let lab: Lab;
let web: WebConsole;
let browser: Browser;
let page: Page;
let committed: Committed;
let bare: string;
let failedBefore = false;

const shell = (host: string, script: string): Promise<string> => lab.exec(host, ['sh', '-c', script]);
const plugIn = (host: string) => shell(host, `mkdir -p ${usb}; mount ${lab.devices.spare} ${usb}`);
const running = async (host: string) =>
  (await shell(host, 'virsh list --state-running --name | sort')).trim().split('\n');
const click = (name: string) => page.getByRole('button', { name, exact: true }).last().click();
const seen = (text: string | RegExp, timeout?: number) =>
  page
    .getByRole('main')
    .getByText(text)
    .first()
    .waitFor(timeout === undefined ? {} : { timeout });
const look = async (name: string): Promise<void> => {
  const picture = async (theme: string) =>
    void (await page.screenshot({
      path: `test-results/single-${name}-${theme}.png`,
      animations: 'disabled',
    }));
  expect(await findingsInBothThemes(page, name, picture)).toEqual([]);
};
/** What listens on the network, and what Minime may have left. */
const ports = (host: string) =>
  shell(host, "ss --listening --tcp --udp --numeric --no-header | awk '{ print $1, $5 }' | sort");
const traces = (host: string) =>
  shell(
    host,
    "find /etc /usr /var/lib -xdev -iname '*minime*' -not -iname '*minime-lab*' -o -name vmcl; dpkg-query --show",
  );

async function add(name: string): Promise<void> {
  await page.evaluate(() => location.assign('#/hosts'));
  const host = lab.host(name);
  await addHost(page, host, { user: 'root', identityFile: lab.sshKeyPath });
  await page
    .getByRole('region', { name: /on its own$/ })
    .filter({ hasText: new RegExp(`${name}|${host.address}`) })
    .waitFor();
}

/** From the menu of a cluster or single host. */
async function confirm(menu: string, item: string, name: string, action: string): Promise<void> {
  await click(menu);
  await page.getByRole('menuitem', { name: item }).click();
  await page.getByRole('dialog').getByRole('textbox').fill(name);
  await click(action);
}

const open = async (name: string): Promise<void> => {
  await page.evaluate(() => location.assign('#/'));
  await page.getByRole('main').getByRole('link', { name, exact: true }).first().click();
};

beforeAll(async () => {
  execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
  lab = await Lab.fresh({ name: 'single', hosts: 3 });
  await shell('n1', `mkfs.ext4 -q ${lab.devices.spare}`);
  await plugIn('n1');
  await lab.addVm('n1', { name: 'ledger', real: true, disk: 'local' }, noteProgress);
  await lab.addVm('n1', { name: 'auto', disk: 'local', autostart: true });
  for (const vm of ['ledger', 'auto']) await lab.startVm('n1', vm);
  committed = await lab.guests.database('n1', 'ledger').untilWriting();
  bare = await traces('n1');
  browser = await openBrowser(headlessPath);
  page = await openPage(browser);
  web = await startWebConsole();
  await page.goto(web.address);
});

afterAll(async () => {
  await browser?.close();
  await web?.close();
  await lab?.down();
});

beforeEach(() => {
  if (failedBefore) throw new Error('Not tried: a step before it has failed.');
});

afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail' || failedBefore) return;
  failedBefore = true;
  await page.screenshot({ path: 'test-results/single-failed.png' });
});

test('one dialog takes a bare host to its first backup, and opens no port', async () => {
  const before = await ports('n1');
  await add('n1');
  await look('first');
  await click('Back up this host');
  await page
    .getByRole('dialog')
    .getByLabel(/^Folder/)
    .fill(repository);
  await look('dialog');
  await click('Back up this host');
  const anyway = page.getByRole('button', { name: 'Use it anyway' });
  const backups = page.getByRole('heading', { name: 'Backups of n1' });
  await anyway.or(backups).waitFor();
  // A busy machine makes the disk look slow.
  if (await anyway.isVisible()) await anyway.click();
  await seen('2 of 2 VMs up to date');
  await look('backups');
  expect(await ports('n1')).toBe(before);
  expect(await shell('n1', 'command -v corosync pacemakerd sbd; true')).toBe('');
  const saved = page.waitForEvent('download');
  await click('Recovery sheet');
  expect(await readFile(await (await saved).path(), 'utf8')).toContain(repository);
});

test('it shows nothing that needs a cluster, and restarts a VM that crashes', async () => {
  for (const tab of ['Virtual machines', 'Priorities', 'Overview']) {
    await openTab(page, tab);
    await seen(tab === 'Overview' ? '2 of 2 up to date' : 'ledger');
    await look(tab.replace(' ', '-'));
    expect(await page.getByRole('main').innerText()).not.toMatch(/quorum|fenc|heartbeat|unprotected/i);
  }
  const pid = () => shell('n1', 'cat /run/libvirt/qemu/auto.pid 2>/dev/null; true');
  const first = await pid();
  await shell('n1', `kill -9 ${first}`);
  await expect.poll(async () => ['', first].includes(await pid())).toBe(false);
});

test('after a boot libvirt starts what it always did, and the unplugged disk is reported, not replaced', async () => {
  await lab.kill('n1');
  await lab.boot('n1');
  await seen(/cannot use the backup repository/, 150_000);
  expect(await running('n1')).toEqual(['auto']);
  expect(await shell('n1', `ls -A ${usb}`)).toBe('');
  await openTab(page, 'History');
  await seen('ledger: off since n1 has booted', 240_000);
});

test('when it is lost, a new host gets its VMs and its job from the disk', async () => {
  await lab.kill('n1');
  await plugIn('n2');
  await add('n2');
  await click('Restore from an existing repository');
  await page
    .getByRole('dialog')
    .getByLabel(/^Folder/)
    .fill(repository);
  await click('Restore from an existing repository');
  await page.getByLabel('Trust them').check();
  await page.getByRole('dialog').locator('button[type=submit]').click();
  await click('Restore all…');
  await look('restore-all');
  await click('Restore 2 VMs');
  await expect.poll(() => running('n2')).toEqual(['auto', 'ledger']);
  await page.getByRole('region', { name: 'Jobs' }).getByText('every day at 02:00').waitFor();
  await lab.guests.database('n2', 'ledger').untilWriting();
  await lab.guests.database('n2', 'ledger').check(committed);
  await lab.stopVm('n2', 'ledger');
});

test('removing Minime leaves a host as it was', async () => {
  await lab.boot('n1');
  await page.evaluate(() => location.assign('#/'));
  await page.getByRole('row').filter({ hasText: 'n1' }).getByText('1 of 1 online').waitFor();
  await look('all');
  await open('n1');
  await expect.poll(() => page.getByRole('main').innerText()).not.toMatch(/seen .* ago/);
  await confirm('Minime', 'Remove Minime', 'n1', 'Remove Minime');
  await expect.poll(() => traces('n1')).toBe(bare);
  expect(await running('n1')).toEqual(['auto']);
  await shell('n1', 'virsh destroy auto; virsh undefine auto; virsh undefine ledger');
});

const expectJobAndHistory = async (): Promise<void> => {
  await openTab(page, 'Backups');
  await page.getByRole('region', { name: 'Jobs' }).getByText('every day at 02:00').waitFor();
  await openTab(page, 'History');
  await seen('Minime was installed on n2.');
  const { points } = JSON.parse(await shell('n2', `vmcl backup list auto -r ${repository} --json`)) as {
    points: unknown[];
  };
  expect(points.length).toBeGreaterThan(0);
};

test('it grows into a cluster of three with its job, its restore points and its history', async () => {
  await add('n3');
  await lab.addVm('n3', { name: 'shared' });
  await acceptProposal(page, async () => undefined);
  await deployNow(page);
  await untilDeployed(page, async () => undefined);
  await page.getByRole('link', { name: 'Open e2e' }).click();
  await seen('3 of 3 online');
  await expectJobAndHistory();
});

test('the cluster shrinks to that host again', async () => {
  await openTab(page, 'Overview');
  await click('Cluster');
  await page.getByRole('menuitem', { name: 'Shrink to one host' }).click();
  await page.getByLabel('Host that continues').selectOption('n2');
  await page.getByRole('dialog').getByRole('textbox').fill('e2e');
  await click('Shrink');
  await expect.poll(() => shell('n2', 'vmcl status --json 2>&1; true')).toContain('"alone":true');
  await expect
    .poll(() => page.getByRole('region', { name: 'Tasks of all hosts' }).innerText())
    .toMatch(/Shrink e2e to n2\s+Done/);
  await openTab(page, 'Overview');
  await seen('Single host');
  await expectJobAndHistory();
  expect(await shell('n2', 'systemctl is-active corosync pacemaker sbd; true')).not.toMatch(/^active/m);
  expect(await running('n2')).toEqual(['auto']);
});
