import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Committed } from '../lab/real-guest/database.ts';
import { ReplicaSite } from '../lab/replicas/replicaSite.ts';
import { waitUntil } from '../support/progress.ts';
import { detail, labName, step } from './steps.ts';
import { travel } from './travel.ts';

const guest = 'ledger';

await travel(async (app) => {
  const site = await step('Deploy two hosts that share nothing, and a witness', () =>
    ReplicaSite.open(labName, 'witness', app),
  );
  const { lab } = site;
  const [atHome, away] = ['n1', 'n2'].map((host) => lab.guests.database(host, guest));
  await step('Start a database on a local disk of n1', async () => {
    await lab.addVm('n1', { name: guest, disk: 'local', real: true }, detail);
    await lab.startVm('n1', guest);
    await atHome.untilWriting();
  });
  await step('Replicate it', async () => {
    await site.sh('n1', `vmcl replica add ${guest}`);
    await site.untilReplicated('n1', guest);
    detail(await site.sh('n1', 'vmcl replica list'));
  });
  const seen: { at: number; rows: Committed }[] = [];
  const cutAt = await step('Cut the power of n1', async () => {
    for (const end = Date.now() + 60_000; Date.now() < end; await sleep(1000))
      seen.push({ rows: await atHome.committed(), at: Date.now() });
    await lab.kill('n1');
    return Date.now();
  });
  await step('It runs on n2, and has lost no more than the record says', async () => {
    const { lostS } = await site.failover('n1', guest, cutAt);
    await away.untilWriting();
    for (const { at, rows } of seen.toReversed()) {
      if (
        !(await away.check(rows).then(
          () => true,
          () => false,
        ))
      )
        continue;
      detail(
        `The database is intact. It has lost at most ${Math.ceil((cutAt - at) / 1000)} s; the record says up to ${lostS} s.`,
      );
      return assert.ok(cutAt - at <= lostS * 1000);
    }
    assert.fail('The database is damaged, or has lost more than a minute.');
  });
  await step('n1 returns, and its old copy seeds the replica', async () => {
    await lab.boot('n1');
    await site.untilHealthy();
    await site.untilReplicated('n2', guest);
    assert.deepEqual(await lab.guests.list('n1', 'all'), []);
    for (const line of (await site.sh('n1', 'vmcl replica list')).split('\n')) detail(line);
  });
  await step('The guest moves home, and loses no row', async () => {
    const uuids = [await site.sh('n2', `virsh domuuid ${guest}`)];
    let rows = await away.untilWriting();
    await site.console.call('failback.start', { clusterId: site.clusterId, node: 'n1', uuids });
    await waitUntil('it runs on n1', async () => {
      rows = await away.committed().catch(() => rows);
      return (await site.sh('n1', 'virsh list --name --state-running')) === guest;
    });
    await atHome.untilWriting();
    await atHome.check(rows);
    await site.untilReplicated('n1', guest);
    detail(`The rows 1 to ${rows.last} are unchanged, and it is replicated again.`);
  });
});
