import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { buildProduct } from '../support/openLab.ts';
import { boot, deployWithWitness, expectWatched } from './machines/deploying.ts';
import { hang } from './machines/failing.ts';
import { expectBoots, expectConfined, hostsRunning, startGuest, vm } from './machines/guest.ts';
import { ensureMachineImage } from './machines/image.ts';
import { makeMachines } from './machines/machines.ts';
import { expectOnNetwork, macvtapCard, move, runLong, untilReplicated } from './machines/replicating.ts';
import { Site } from './machines/site.ts';
import { slowMotion } from './machines/slowMotion.ts';

/** Two hosts and a witness that share no storage, with AppArmor and watchdogs. Each test builds on the one before. */

let machines, site;

beforeAll(async () => {
  if (process.env.FAKETIME !== slowMotion.FAKETIME)
    throw new Error('These tests need slow motion. Run: npm run test:full -- machines-replicas');
  buildProduct();
  machines = await makeMachines({
    ...(await ensureMachineImage()),
    kernelOptions: ['fstab=no', 'server=witness'],
  });
  await boot(machines);
  await machines.nas.untilUp('multi-user.target');
  site = await Site.open(machines);
  await site.logIn(['n1', 'n2', 'nas']);
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await machines.logs());
});

afterAll(() => Promise.all([site?.console.close(), machines?.remove()]));

async function expectRunsOnce(host, boots) {
  await expectBoots(machines, boots, host);
  expect(await hostsRunning(machines)).toEqual([host]);
  await expectConfined(machines, host);
  await expectOnNetwork(machines[host]);
}

test('the hosts are deployed, and SBD feeds their watchdogs', async () => {
  await deployWithWitness(site);
  await expectWatched(machines);
});

test('a VM with macvtap keeps its network after a backup', async () => {
  await startGuest(machines, 'n1', 'local', macvtapCard);
  await expectRunsOnce('n1', 1);
  await runLong(machines.n1, 'vmcl backup init /srv/backup --on-system-disk');
  await runLong(machines.n1, `vmcl backup run ${vm.name} -r /srv/backup`);
  await expectRunsOnce('n1', 1);
});

test('it is replicated', async () => {
  await runLong(machines.n1, `vmcl replica add ${vm.name}`);
  await untilReplicated(machines.n1);
  await expectRunsOnce('n1', 1);
});

test.each([
  ['n1', 'n2'],
  ['n2', 'n1'],
])('it moves from %s to %s without a loss, and has a replica again', async (from, to) => {
  await move(site, from, to);
  await untilReplicated(machines[to]);
  expect(await machines[to].shell(`virsh domblklist ${vm.name}`)).toMatch(/web\.qcow2$/);
  await expectRunsOnce(to, 1);
});

test('a host that hangs is reset by its watchdog before the replica starts', async () => {
  await hang(site, 'n1', 'n2', 'local');
  await expectRunsOnce('n2', 2);
});
