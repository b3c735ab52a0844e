import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  leftText,
  obstaclesOf,
  turnOf,
  type UpdateRun,
  updatePreviewSchema,
  updateRunSchema,
  updateSteps,
  vmsToStop,
} from '../../src/contract/cluster/update.ts';
import { minuteMs } from '../../src/util/units.ts';
import { Lab } from '../lab/lab.ts';
import { UpdateRepository } from '../lab/update/repository.ts';
import { isHealthy } from '../support/goodOrder.ts';
import { LabConsole } from '../support/labConsole.ts';
import { Admin } from './admin.ts';
import { panicAndRestart } from './panic.ts';
import { detail, labName, step } from './steps.ts';
import { travel } from './travel.ts';

/** The steps of `npm run demo:update`. */

const guest = 'ledger';
const hosts = ['n1', 'n2', 'n3'];
const qemu = 'qemu-system-x86';
const longestStepMs = 10 * minuteMs;
/** Deployment has written this file, so dpkg asks which one to keep. With the new one, no host could rejoin. */
const newConfiguration =
  'if [ -e etc/corosync/corosync.conf ]; then echo "# This is an example." >etc/corosync/corosync.conf; fi';

/** Prints each step of the run, as any host that is up reports it, until it has stopped or ended. */
async function follow(lab: Lab): Promise<UpdateRun> {
  let shown = '';
  for (let since = Date.now(), look = 0; Date.now() - since < longestStepMs; await sleep(3000)) {
    const status = ['vmcl', 'update', 'status', '--json'];
    const answer = await lab.run(hosts[look++ % hosts.length] ?? '', status).catch(() => undefined);
    // That host may be rebooting.
    if (answer?.stdout.includes('"attempt"') !== true) continue;
    const run = updateRunSchema.parse(JSON.parse(answer.stdout));
    if (run.state !== 'running') return run;
    const turn = turnOf(run);
    const line = turn === undefined ? shown : `${turn.host}: ${updateSteps[turn.step]}.`;
    if (line === shown) continue;
    detail(line);
    [shown, since] = [line, Date.now()];
  }
  throw new Error(`The update makes no progress. ${shown}`);
}

await travel(async (app) => {
  const lab = await step('Start three hosts', () =>
    Lab.fresh({ name: labName, hosts: 3, onProgress: detail }),
  );
  const console_ = await LabConsole.open(lab, app);
  const admin = await step('Deploy a cluster', () => Admin.deploy(console_));
  const update = (host: string, ...words: string[]) => lab.exec(host, ['vmcl', 'update', ...words]);
  const onAll = (read: (host: string) => Promise<string>) => Promise.all(hosts.map(read));
  const places = () =>
    onAll(async (host) => {
      const names = (await lab.exec(host, ['virsh', 'list', '--name'])).split('\n');
      return names.filter((name) => name === guest || name === 'web').join();
    });
  const database = (host: string) => lab.guests.database(host, guest);

  const boot = await step(`Start the guest ${guest} on n1, and a small one on n2`, async () => {
    await lab.addVm('n1', { name: guest, real: true }, detail);
    await lab.addVm('n2', { name: 'web' });
    await admin.start('n1', guest);
    await admin.start('n2', 'web');
    await database('n1').untilWriting();
    return await database('n1').bootId();
  });
  const mustHaveRunOn = async (host: string): Promise<void> => {
    const rows = await database(host).untilWriting();
    await database(host).check(rows);
    assert.equal(await database(host).bootId(), boot, 'The guest must not have restarted.');
    detail(`${guest} runs on ${host}, still in its first boot, and has committed ${rows.last} rows.`);
  };

  const repository = await UpdateRepository.add(lab);
  const patched = await step('Publish updates of libvirt and Corosync; n2 also needs a reboot', async () => {
    await lab.exec('n2', ['touch', '/run/reboot-required']);
    const packages = await repository.builtFrom('n1', ['libvirt', 'corosync']);
    return await repository.publish('n1', packages, newConfiguration);
  });

  await step('Preview the update', async () => {
    const preview = updatePreviewSchema.parse(JSON.parse(await update('n3', 'preview', '--json')));
    for (const { host, count, reboot, vms } of preview.hosts) {
      const moves = vms.map(({ name, to }) => ` ${name} moves to ${to}.`).join('');
      detail(`${host} has ${count} updates${reboot === 'no' ? '' : ', and reboots'}.${moves}`);
    }
    assert.deepEqual([...obstaclesOf(preview), ...vmsToStop(preview)], []);
    assert.deepEqual(
      preview.hosts.map(({ reboot }) => reboot),
      ['no', 'pending', 'no'],
    );
  });

  await step('Update all hosts', async () => {
    const started = (unit: string) =>
      onAll((host) => lab.exec(host, ['systemctl', 'show', '--value', '--property=InvocationID', unit]));
    const before = await started('corosync');
    await update('n3', 'begin', '--yes');
    const run = await follow(lab);
    assert.equal(run.state, 'done', JSON.stringify(run.failure));
    assert.deepEqual(
      run.hosts.map(({ step: last, hasRebooted = false }) => `${last} ${hasRebooted}`),
      ['done false', 'done true', 'done false'],
    );
    for (const name of ['corosync', 'libvirt-daemon'])
      for (const version of await onAll((host) => repository.versionOn(host, name)))
        assert.ok(version.endsWith(patched), `A host still has ${name} ${version}.`);
    for (const id of await started('corosync'))
      assert.ok(!before.includes(id), 'The update must have restarted Corosync on each host.');
    assert.deepEqual(await places(), [guest, 'web', '']);
    await console_.until('all hosts are healthy', (now) => isHealthy(now, hosts.length));
    await mustHaveRunOn('n1');
  });

  await step('An update with a broken QEMU stops at the first host', async () => {
    const broken = await repository.publish('n3', [qemu], 'truncate --size=1M usr/bin/qemu-system-x86_64');
    await update('n2', 'begin', '--yes');
    const run = await follow(lab);
    const { message, cause, remedy } = run.failure ?? {};
    for (const line of [message, cause, remedy, ...run.hosts.map(leftText)]) detail(line ?? '');
    assert.equal(run.state, 'stopped');
    assert.deepEqual(
      run.hosts.map(({ step: last }) => last),
      ['proving', 'waiting', 'waiting'],
    );
    assert.match(`${message} ${cause} ${remedy}`, /after its update.*qemu.*mended package/is);
    const versions = await onAll((host) => repository.versionOn(host, qemu));
    assert.deepEqual(
      versions.map((version) => version.endsWith(broken)),
      [true, false, false],
    );
    const found = await places();
    assert.equal(found[0], '');
    assert.deepEqual(found.join().split(',').filter(Boolean).sort(), [guest, 'web']);
    await mustHaveRunOn(hosts[found.findIndex((names) => names.includes(guest))] ?? '');
  });

  await step('A mended QEMU is published, and an admin on another host lets n1 finish', async () => {
    await repository.publish('n3', [qemu]);
    await update('n3', 'continue');
    // That spares the demo two more turns.
    await update('n3', 'cancel');
    const run = await follow(lab);
    assert.deepEqual([run.state, run.hosts[0]?.step], ['closed', 'done'], JSON.stringify(run.failure));
    await mustHaveRunOn('n1');
    // Whichever host mounts the quorum disk of a rebooting one records a failover, which must be empty.
    const views = await Promise.all(hosts.map((host) => console_.view(host)));
    const failovers = views.flatMap(({ sections }) => sections.history?.failovers ?? assert.fail());
    assert.deepEqual(
      failovers.filter(({ kind, counts }) => kind === 'failover' && counts.total > 0),
      [],
      'No VM must have failed over.',
    );
  });

  await panicAndRestart(console_, guest);
});
