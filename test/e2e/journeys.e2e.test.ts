import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { EsxiSite } from '../lab/esxi/site.ts';
import { Lab } from '../lab/lab.ts';
import { labPassword } from '../lab/names.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { buildProduct } from '../support/openLab.ts';
import { pressOn, typeInto } from './console/keyboard.ts';
import { findingsInBothThemes } from './console/look.ts';
import { startWebConsole } from './console/webConsole.ts';
import { headlessPath } from './prerequisites.ts';

/** What admins come for, each in a new console and by keyboard. Nothing is typed but addresses and passwords. */
let lab: Lab;
let browser;
let page;
let web;

const shell = (host, script) => lab.exec(host, ['sh', '-ec', script]);
const running = async (host) => (await shell(host, 'virsh list --state-running --name')).trim();
const button = (name) => page.getByRole('button', { name, exact: true }).last();
const press = (name) => pressOn(button(name));
const follow = (name) => pressOn(page.getByRole('link', { name, exact: true }).first());
const seen = (text, timeout) => page.getByText(text).first().waitFor({ timeout });
const atStep = (text, timeout) => page.locator('[aria-current=step]').getByText(text).waitFor({ timeout });
const submit = () => pressOn(page.getByRole('dialog').locator('button[type=submit]'));
const plugIn = (host) => shell(host, `umount /srv/vms; mkdir /mnt/usb; mount ${lab.devices.spare} /mnt/usb`);

async function look(name) {
  const picture = (theme) =>
    page.screenshot({ path: `test-results/journey-${name}-${theme}.png`, animations: 'disabled' });
  expect.soft(await findingsInBothThemes(page, name, picture)).toEqual([]);
}

async function logIn({ address }) {
  await typeInto(page.getByRole('dialog').getByLabel('Address'), `root@${address}`);
  await submit();
  await press('Accept and connect');
  await typeInto(page.locator('input[type=password]'), labPassword);
  await press('Continue');
}

async function chooseFolder(name) {
  await press('Choose the folder…');
  await page.getByRole('radio', { name: /^\/mnt\/usb\/minime-backups – .* free/, checked: true }).waitFor();
  await look(name);
  await submit();
}

async function setUpBackups(name) {
  await chooseFolder(name);
  await button('Use it anyway')
    .or(page.getByRole('heading', { name: /^Backups of/ }))
    .waitFor();
  // A busy machine makes the disk look slow.
  if (await button('Use it anyway').isVisible()) await submit();
}

beforeAll(async () => {
  buildProduct();
  lab = await Lab.fresh({ name: 'journeys', hosts: 3 });
  browser = await openBrowser(headlessPath);
});
afterAll(async () => {
  await browser?.close();
  await lab?.down();
});
beforeEach(async () => {
  web = await startWebConsole();
  page = await openPage(browser, { viewport: { width: 1280, height: 720 } });
  await page.goto(web.address);
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail')
    await page.screenshot({ path: `test-results/journey-failed-${task.name.split(' ')[0]}.png` });
  await page.close();
  await web.close();
});

test('back up one host, which has no word of clusters, and reboot it', async () => {
  await shell('n1', `mkfs.ext4 -q ${lab.devices.spare}`);
  await lab.addVm('n1', { name: 'ledger', disk: 'local' });
  await lab.startVm('n1', 'ledger');
  await plugIn('n1');
  await look('first');
  await press('Back up a host');
  await logIn(lab.host('n1'));
  await page.getByRole('row', { name: /free 1 of 1 KVM Debian/ }).waitFor();
  await look('added');
  await setUpBackups('folder');
  await atStep('Say who hears of a failure');
  await press('Hide these steps');
  await follow('Overview');
  await seen('1 of 1 have a recent backup on other storage');
  await shell('n1', 'touch /mnt/usb/shop.ova');
  await follow('Virtual machines');
  await press('Import a VM…');
  await page.getByRole('radio', { name: '/mnt/usb/shop.ova' }).waitFor();
  await look('import');
  await press('Cancel');
  for (const link of [
    'Backups',
    'Overview',
    'Priorities',
    'History',
    'Notifications',
    'Virtual machines',
    'ledger',
    'Hosts',
    'n1',
  ]) {
    await follow(link);
    await look(link);
    expect
      .soft((await page.locator('body').innerText()).match(/.*(cluster|quorum|fail.?over).*/gi), link)
      .toBeNull();
  }
  expect
    .soft(
      (await shell('n1', 'vmcl --help; vmcl backup --help; vmcl status')).match(
        /.*(cluster|quorum|fail.?over).*/gi,
      ),
    )
    .toBeNull();

  const pid = () => shell('n1', 'cat /run/libvirt/qemu/ledger.pid /run/minime/rejoined').catch(() => '');
  const before = await pid();
  await press('Host');
  // The menu takes the focus a moment later, and Tab would close it.
  await page.locator('[role=menuitem]:focus').waitFor();
  await pressOn(page.getByRole('menuitem', { name: 'Reboot' }));
  await look('reboot');
  await press('Reboot n1');
  await expect.poll(async () => ['', before].includes(await pid())).toBe(false);
  await expect.poll(() => running('n1')).toBe('ledger');
});

test('restore after the loss of that host', async () => {
  await lab.kill('n1');
  await plugIn('n2');
  await press('Restore after a loss');
  await logIn(lab.host('n2'));
  await chooseFolder('repository');
  await page.getByLabel('Trust them').waitFor();
  await pressOn(page.getByLabel('Trust them'), 'Space');
  await submit();
  await press('Restore all…');
  await look('restore-all');
  await press('Restore 1 VM');
  await expect.poll(() => running('n2')).toBe('ledger');
  await press('Finish');
});

test('protect two ESXi hosts, of which one is added too early', async () => {
  await lab.kill('n2');
  await shell('n3', `mkfs.ext4 -qF ${lab.devices.spare}`);
  await plugIn('n3');
  const [e1, e2] = (await EsxiSite.start({ hosts: 2, lab })).hosts;
  await e1.addVm({ name: 'crm' });
  await press('Protect VMware hosts');
  await logIn(e1);
  await seen('It waits until you have set up a Linux host');
  await look('too-early');
  await press('Add host…');
  await logIn(lab.host('n3'));
  await setUpBackups('vmware-folder');
  await press('Add it now…');
  await submit();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await press('Add ESXi host…');
  await logIn(e2);
  await press('Add ESXi host');
  await atStep('Switch failover on', 300_000);
  await press('Protect…');
  await seen('1 of 1 VM can start on another VMware host');
  await press('Protect 2 hosts');
  await atStep('Say who hears of a failure');
  await follow('Virtual machines');
  await follow('crm');
  await seen(/^Restarts on e2 after about/);
  await look('esxi-vm');
  await follow('Overview');
  await e1.powerCut();
  await page.getByRole('row', { name: /^e1 Not answering seen/ }).waitFor();
  await seen(/^Down for at most (\d\d\.\d s|\d+ min)/);
  await look('esxi-failed');
});

test('make hosts without shared storage fail over', async () => {
  lab = await Lab.fresh({ name: 'journeys', hosts: 3, sharedStorage: false });
  await lab.addVm('n1', { name: 'ledger', disk: 'local' });
  await lab.startVm('n1', 'ledger');
  await press('Make hosts fail over');
  for (const [index, name] of ['n1', 'n2', 'n3'].entries()) {
    if (index > 0) await press('Add host…');
    await logIn(lab.host(name));
    await page.getByText('Not set up').nth(index).waitFor();
  }
  await follow('Go there');
  await seen('VMs stay on local disks');
  // Containers have no watchdog, and to do without one takes a typed word.
  await press('Change watchdog');
  await typeInto(page.locator('input[aria-label="Watchdog device"]'), 'none');
  await press('Done');
  await look('proposal');
  await press('Deploy now');
  await page.getByRole('link', { name: /^Open / }).waitFor({ timeout: 400_000 });
  await atStep('Replicate VMs on local disks');
  await follow('Go there');
  await press('Replicate…');
  await submit();
  await follow('ledger');
  await seen(/^Restarts on n[23] after about/);
  await seen(/^would lose \d+ s/);
  await look('replicated');
});
