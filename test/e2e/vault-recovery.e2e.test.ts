import { afterAll, beforeAll, expect, onTestFailed, test } from 'vitest';
import { Recorder } from '../lab/backup/recorder.ts';
import { Lab } from '../lab/lab.ts';
import { sharedMountPoint } from '../lab/names.ts';
import { bareHost, setUpAlone, shell, withoutJobs } from '../lab/recovery/hosts.ts';
import { nightly } from '../lab/recovery/site.ts';
import { openGateway } from '../lab/s3/gateway.ts';
import { S3Server } from '../lab/s3/server.ts';
import { dummyKeys } from '../lab/s3/starters.ts';
import { runBackupTask } from '../support/backupTasks.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { LabConsole } from '../support/labConsole.ts';
import { buildProduct } from '../support/openLab.ts';
import { noteProgress } from '../support/progress.ts';
import { overdueOnce } from '../support/schedule.ts';
import { addHost } from './console/hosts.ts';
import { findingsInBothThemes } from './console/look.ts';
import { startWebConsole } from './console/webConsole.ts';
import { headlessPath } from './prerequisites.ts';

/** A host is lost to an intruder, with its repository and its console. Its bucket in Ceph and the papers are left. */

const labName = 'intrusion';
let lab, server, gateway, browser, web, page;
/** What the admin has on paper. */
let sheetKey, fingerprint;

const click = (name) => page.getByRole('button', { name }).last().click();
const backups = async () => JSON.parse(await shell(lab, 'vmcl status --json || true')).sections.backups;

async function freshHost() {
  gateway?.close();
  lab = await bareHost(labName, '12', noteProgress);
  gateway = await openGateway(lab, server);
  const certificate = await shell(lab, `cat ${gateway.certificate}`);
  return { ...dummyKeys, address: `${gateway.origin}/vault`, certificate };
}

beforeAll(async () => {
  buildProduct();
  server = await S3Server.start('ceph');
  await server.makeBucket('vault');
  const store = await freshHost();
  await Recorder.start(lab, 'n1', 'ledger', '', '/var/lib/libvirt/images');
  const console_ = await LabConsole.open(lab);
  const clusterId = await setUpAlone(console_, { make: true });
  const pointIn = async (repository, after = '') => {
    let last;
    const isThere = ({ hosts: [host] }) => {
      last = host?.sections.backups?.vms.find((vm) => vm.repository === repository)?.last;
      return last !== undefined && last.name > after;
    };
    await console_.until(`${repository} has a new point`, isThere, 240_000);
    return last;
  };
  await console_.call('backups.set', {
    clusterId,
    settings: { ...withoutJobs, jobs: [nightly] },
    revision: 1,
  });
  await pointIn('Backups');
  ({ key: sheetKey } = await console_.call('vault.newSheet', store));
  const job = { ...nightly, name: 'Copy', repository: 'vault', from: 'Backups', schedule: overdueOnce() };
  await console_.call('vault.set', { clusterId, name: 'vault', store, sheetKey, job, save: true });
  const first = await pointIn('vault');
  // A point records the jobs of its time, so only the second knows of the vault.
  const vm = { name: 'ledger', uuid: await shell(lab, 'virsh domuuid ledger') };
  await runBackupTask(console_, 'n1', { kind: 'back-up', vm, repository: 'Backups' });
  await runBackupTask(console_, 'n1', { kind: 'copy', vm, repository: 'vault' });
  ({ fingerprint } = (await pointIn('vault', first.name)).seal);
  await console_.close();
  await lab.kill('n1');
  browser = await openBrowser(headlessPath);
});

afterAll(async () => {
  await browser?.close();
  await web?.close();
  gateway?.close();
  await server?.stop();
  await Lab.down(labName);
});

test('copies that are all marked are listed, and a summary brings their VM and its jobs back', async () => {
  onTestFailed(async () => void (await page?.screenshot({ path: 'test-results/intrusion-failed.png' })));
  const store = await freshHost();
  web = await startWebConsole();
  page = await openPage(browser, { viewport: { width: 1280, height: 720 } });
  await page.goto(web.address);
  const dialog = page.getByRole('dialog');
  await addHost(page, lab.host('n1'), { user: 'root', identityFile: lab.sshKeyPath });
  await click('Restore from an existing repository');
  await click(/^The copies are in a vault/);
  await page.getByLabel('Key on the recovery sheet').fill(sheetKey);
  await page.getByLabel('Since when may an intruder').fill('2020-01-01');
  await dialog.getByLabel(/^Address/).fill(store.address);
  await dialog.getByLabel('Access key ID').fill(store.accessKey);
  await dialog.getByLabel('Secret key').fill(store.secretKey);
  await click('Proxy and certificate');
  await dialog.getByLabel(/^Certificate/).fill(store.certificate);
  await click('Check the store');
  await click(/^Save/);

  await page.getByRole('link', { name: 'Show all restore points of ledger' }).waitFor();
  const picture = async (theme) =>
    void (await page.screenshot({ path: `test-results/intrusion-${theme}.png`, animations: 'disabled' }));
  expect.soft(await findingsInBothThemes(page, 'all-marked', picture)).toEqual([]);
  expect(await page.getByRole('button', { name: 'Restore all…' }).count()).toBe(0);

  await click(/^Change: the vault/);
  await page.getByLabel('Fingerprints').fill(`ledger in vault: locked, ${fingerprint}`);
  await click('Check the store');
  await click(/^Save/);
  await page.getByText('No usable restore point').waitFor({ state: 'detached' });

  await click('Add repository');
  await dialog.getByLabel(/^Name/).fill('New');
  await dialog.getByLabel(/^Folder/).fill(`${sharedMountPoint}/new`);
  await dialog.locator('button[type=submit]').click();
  const anyway = page.getByRole('button', { name: 'Use it anyway' });
  await anyway.or(page.getByRole('cell', { name: `${sharedMountPoint}/new` })).waitFor();
  // A busy machine makes the disk look slow.
  if (await anyway.isVisible()) await anyway.click();

  await click('Restore all…');
  await click('Restore 1 VM');
  await expect.poll(() => lab.guests.list('n1', 'running')).toEqual(['ledger']);
  await expect.poll(() => shell(lab, 'virsh domblkstat ledger vdb')).toMatch(/wr_req [1-9]/);
  const jobs = async () =>
    (await backups()).settings.jobs.map(({ name, from, repository }) => [name, from, repository]);
  await expect
    .poll(async () => (await jobs()).sort())
    .toEqual([
      ['Copy', 'New', 'vault'],
      ['Nightly', undefined, 'New'],
    ]);
});
