import assert from 'node:assert/strict';
import { ReplicaSite } from '../lab/replicas/replicaSite.ts';
import { switchOn, untilOff, untilRunning } from '../lab/routine/routineSite.ts';
import { Ups } from '../lab/routine/ups.ts';
import { reinstall, replaceHost, untilFenced } from '../support/clusterChanges.ts';
import { detail, labName, step } from './steps.ts';
import { travel } from './travel.ts';

const guest = 'ledger';
const machines = ['n1', 'n2', 'n3'];
const withinS = 180;

await travel(async (app) => {
  const site = await step('Deploy two hosts that share nothing, and a witness', () =>
    ReplicaSite.open(labName, 'witness', app),
  );
  const { lab } = site;
  const database = lab.guests.database('n1', guest);
  await step('Start a database on n1, and replicate it', async () => {
    await lab.addVm('n1', { name: guest, disk: 'local', real: true }, detail);
    await lab.startVm('n1', guest);
    await database.untilWriting();
    await site.sh('n1', `vmcl replica add ${guest}`);
    await site.untilReplicated('n1', guest);
  });
  const ups = await step('Watch a UPS with NUT', () => Ups.attach(lab, 'n3', site.hosts, withinS));
  const rows = await step('The UPS reports a low battery, and everything stops', async () => {
    let last = await database.untilWriting();
    await ups.runLow();
    let isOff = false;
    const off = untilOff(site, machines).finally(() => {
      isOff = true;
    });
    // The guest answers until it shuts down. Each row that it reports must survive.
    while (!isOff) {
      const now = await database.committed().catch(() => undefined);
      if (now === undefined) break;
      last = now;
    }
    assert.equal((await off).at(-1), 'n3', 'The machine with the UPS must wait for the hosts.');
    return last;
  });
  await step('The power returns, and the guest runs with every row', async () => {
    await switchOn(site, machines);
    await untilRunning(site, { n1: guest, n2: '' });
    await site.untilHealthy();
    await database.untilWriting();
    await database.check(rows);
    const { failovers, events } = (await site.console.view('n1')).sections.history ?? assert.fail();
    const stops = (events ?? []).filter(({ kind, host }) => kind === 'site-stop' && host !== undefined);
    for (const { text } of stops) detail(text);
    assert.deepEqual(
      stops.map(({ severity }) => severity),
      ['info', 'info'],
      'Both hosts must have stopped without forcing a VM off.',
    );
    assert.ok(failovers.every(({ kind }) => kind !== 'failover'));
    detail(`The rows 1 to ${rows.last} are unchanged, and nothing has failed over.`);
  });
  await step('n2 dies, and new hardware replaces it', async () => {
    const qemu = () => site.sh('n1', `cat /run/libvirt/qemu/${guest}.pid`);
    const before = await qemu();
    await lab.kill('n2');
    await untilFenced(site.console, 'n2', 'n1');
    await reinstall(site.console, 'n2');
    await replaceHost(site.console, site.clusterId, 'n2');
    await site.untilHealthy();
    assert.equal(await qemu(), before, 'The guest must not have stopped.');
  });
  await step('The guest is protected again: n1 dies, and it runs on the new n2', async () => {
    const sent = await database.untilWriting();
    assert.equal(await site.untilReplicated('n1', guest), 'n2');
    await lab.kill('n1');
    await untilRunning(site, { n2: guest });
    const away = lab.guests.database('n2', guest);
    await away.untilWriting();
    await away.check(sent);
    detail(`The rows 1 to ${sent.last} are unchanged.`);
  });
});
