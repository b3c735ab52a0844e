import { size } from '../../src/util/words.ts';
import type { EsxiHost } from '../lab/esxi/host.ts';
import { sharedMountPoint } from '../lab/names.ts';
import type { Committed, GuestDatabase } from '../lab/real-guest/database.ts';
import { linux, repository, VmwareLab } from '../lab/vmware/vmwareLab.ts';
import { LabConsole } from '../support/labConsole.ts';
import { waitUntil } from '../support/progress.ts';
import { detail, duration, labName, step } from './steps.ts';
import { travel } from './travel.ts';

/** The steps of `npm run demo:vmware`. */

const guest = 'ledger';
const copy = 'ledger-restored';

async function check(database: GuestDatabase, committed: Committed): Promise<void> {
  await database.untilWriting();
  await database.check(committed);
  detail(`Its database is intact, and the rows 1 to ${committed.last} are unchanged.`);
}

async function backUp(site: VmwareLab, host: EsxiHost, wanted: 'all' | 'changes'): Promise<Committed> {
  const committed = await host.database(guest).untilWriting();
  const { name, consistency, read, disks } = await site.backUp(guest);
  detail(`Restore point ${name}, consistency: ${consistency}, ${size(read)} read over ${disks[0]?.via}.`);
  if (disks[0]?.read.what !== wanted) throw new Error(`It has read ${JSON.stringify(disks[0]?.read)}.`);
  await site.tidy();
  return committed;
}

async function moveToKvm(site: VmwareLab, host: EsxiHost): Promise<void> {
  await step('Copy it to KVM while it runs, and test whether it boots there', async () => {
    await site.prepare(guest);
    const { boot, forecastS, notes = [] } = await site.move(guest, 'ready', 300);
    for (const line of [`${boot?.text} Forecast of the downtime: ${forecastS} s.`, ...notes]) detail(line);
    if (boot?.outcome !== 'booted') throw new Error(`The outcome of the test boot is ${boot?.outcome}.`);
  });
  const committed = await step('Switch', async () => {
    const database = host.database(guest);
    let last = await database.untilWriting();
    const follow = async (): Promise<void> => {
      for (;;) last = await database.committed();
    };
    // Ends when the guest shuts down.
    void follow().catch(() => undefined);
    const seconds = await site.switchOver(host, guest);
    detail(`It never ran twice, and was off for ${seconds.toFixed(1)} s.`);
    return last;
  });
  await step('Check the database on KVM', () => check(site.lab.guests.database(linux, guest), committed));
}

/** No lock guards the old files now, so nothing but Minime keeps this host from starting them. */
async function bootOldHost(site: VmwareLab, host: EsxiHost): Promise<void> {
  const database = site.lab.guests.database(linux, guest);
  const committed = await database.untilWriting();
  const lastWrites = (): Promise<string> =>
    site.site
      .host('e2')
      .exec(['sh', '-c', `stat -c '%n %y' ${host.datastorePath('shared')}/${guest}/*.vmdk`]);
  const before = await lastWrites();
  await host.boot();
  const hasForgotten = async (): Promise<boolean> => {
    const vms = await host.vms();
    if (vms.some(({ on }) => on)) throw new Error(`${guest} runs on ${host.name} and on KVM.`);
    return vms.length === 0;
  };
  await waitUntil(`${host.name} has no VM`, hasForgotten, { timerS: 60 });
  if ((await lastWrites()) !== before) throw new Error(`The old disk of ${guest} was written to.`);
  detail(`${host.name} has unregistered it, and its old disk is untouched. The only writer is on KVM.`);
  await check(database, committed);
}

await travel(async (app) => {
  const site = await step('Start one Linux host and two simulated ESXi hosts with the free licence', () =>
    VmwareLab.start(labName, { hosts: 2, switches: { freeLicence: true } }, (lab) =>
      LabConsole.open(lab, app),
    ),
  );
  const [e1, e2] = [site.site.host('e1'), site.site.host('e2')];
  await step('Add the ESXi hosts, and let each prove itself', async () => {
    for (const host of [e1, e2]) await site.add(host);
    const failed = (await site.probes())
      .flatMap(({ steps }) => steps)
      .find(({ result }) => result !== 'passed');
    if (failed !== undefined) throw new Error(`A probe has failed: ${JSON.stringify(failed)}`);
  });
  await step(`Start the guest ${guest} on e1`, async () => {
    // With these settings, a host that boots starts it without a question.
    await e1.addVm({ name: guest, guest: 'real', autostart: true, vmx: { 'uuid.action': 'keep' } }, detail);
    await site.sees(guest);
    await e1.database(guest).untilWriting();
    detail('It has booted, and commits a row to its database every second.');
  });
  await step('Back it up', () => backUp(site, e1, 'all'));
  await step('Back up its changes', () => backUp(site, e1, 'changes'));
  const committed = await step('Back up its changes again', () => backUp(site, e1, 'changes'));
  await step(`Restore it to e2 as ${copy}, and compare`, async () => {
    await site.vmcl(
      'backup',
      'restore-to-vmware',
      guest,
      '-r',
      repository,
      '--host=e2',
      '--datastore=datastore1',
      `--as=${copy}`,
    );
    await site.sees(copy);
    await site.vmcl('vmware', 'start', copy);
    await check(e2.database(copy), committed);
    await site.vmcl('vmware', 'force-off', copy);
  });
  await step('Protect both hosts, and cut the power of e1', async () => {
    await site.vmcl('vmware', 'to-kvm', guest, '--from=Backups', `--into=${sharedMountPoint}`);
    await site.protect(guest);
    await waitUntil('Minime has taken over its autostart', () =>
      e1.settings().autostart.entries.every(({ startAction }) => startAction !== 'powerOn'),
    );
    detail('It may go to KVM, so Minime has taken over its autostart.');
    const before = await e1.database(guest).untilWriting();
    const cutAt = Date.now();
    await e1.powerCut();
    await site.runsOn(e2, guest);
    detail(`e2 has restarted it after ${duration(cutAt)}.`);
    await check(e2.database(guest), before);
  });
  await moveToKvm(site, e2);
  await step('Boot e1, which still has the guest registered', () => bootOldHost(site, e1));
  await step('Look at what the ESXi hosts were asked', async () => {
    await site.tidy();
    const refused = [e1, e2].flatMap((host) => [...host.refused(), ...host.destroyed()]);
    if (refused.length > 0) throw new Error(`They have refused: ${refused.join('; ')}`);
    detail('They understood everything, and have no snapshot or clone left.');
  });
});
