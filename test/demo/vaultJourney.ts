import { strict as assert } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { install, notInstalled } from '../../scripts/test/debian.ts';
import { destroyAll } from '../../src/host/backup/targets/vault/stores/destroyAll.ts';
import { systemClock } from '../../src/host/ports/clock.ts';
import { S3Store } from '../../src/vault/s3/s3Store.ts';
import type { Lab } from '../lab/lab.ts';
import type { Release } from '../lab/names.ts';
import { bareHost, repository, setUpAlone, shell } from '../lab/recovery/hosts.ts';
import { openGateway } from '../lab/s3/gateway.ts';
import { S3Server } from '../lab/s3/server.ts';
import { cephPackages, dummyKeys } from '../lab/s3/starters.ts';
import { LabConsole, type MinimeVersion } from '../support/labConsole.ts';
import { detail, labName, step } from './steps.ts';
import { travel } from './travel.ts';

async function newHost(release: Release, app: MinimeVersion): Promise<Lab> {
  const lab = await bareHost(labName, release, detail);
  const console_ = await LabConsole.open(lab, app);
  await setUpAlone(console_, { make: true });
  await console_.close();
  return lab;
}

/** Runs `vmcl backup …`, and shows what it says. */
async function vmcl(lab: Lab, words: string, { input = {}, exitCode = 0 } = {}): Promise<string> {
  const result = await lab.run('n1', ['vmcl', 'backup', ...words.split(' ')], {
    stdin: JSON.stringify(input),
  });
  const said = result.stdout + result.stderr;
  assert.equal(result.exitCode, exitCode, said);
  for (const line of said.trim().split('\n')) detail(line);
  return said;
}

async function backUpAndCopy(lab: Lab): Promise<void> {
  await shell(lab, `vmcl backup run ledger -r ${repository}`);
  assert.match(await vmcl(lab, `copy -r ${repository} --to vault://far`), /Copied.*; locked until/);
}

await travel(async (app) => {
  const server = await step('Start an S3 server with object lock', async () => {
    await install(await notInstalled([...cephPackages, 'openssl']));
    return await S3Server.start('ceph');
  });
  const bucket = await server.makeBucket('vault');
  const old = await step('Set up a host with Debian 12', () => newHost('12', app));
  let gateway = await openGateway(old, server);
  const add = (): string =>
    `vault add far ${gateway.origin}/vault --certificate ${gateway.certificate} --yes`;
  const input = await step('Make a recovery sheet, and add the vault', async () => {
    const sheetKey = await shell(old, `vmcl backup vault sheet ${gateway.origin}/vault | tail -1`);
    const secrets = { ...dummyKeys, sheetKey };
    assert.match(
      await vmcl(old, `vault add far ${gateway.origin}/vault`, { input: secrets, exitCode: 1 }),
      /not trusted/,
    );
    await vmcl(old, `${add()} --months 12`, { input: secrets });
    return secrets;
  });
  const committed = await step('Back up a database, and copy it, three times', async () => {
    await old.addVm('n1', { name: 'ledger', disk: 'local', real: true }, detail);
    await old.startVm('n1', 'ledger');
    const database = old.guests.database('n1', 'ledger');
    await database.untilWriting();
    await backUpAndCopy(old);
    await backUpAndCopy(old);
    const rows = await database.untilWriting();
    await backUpAndCopy(old);
    await vmcl(old, 'verify -r vault://far');
    return rows;
  });
  await step('Boot the last copy for a test', () => vmcl(old, 'test-boot ledger -r vault://far'));
  const intrusion = new Date().toISOString();
  // The store tells its time in seconds.
  await sleep(1000);
  await step('An intruder wipes the VM, copies that, and destroys all he can', async () => {
    await shell(
      old,
      `virsh destroy ledger; qemu-img create -f qcow2 $(virsh -q domblklist ledger | awk '$1 == "vda" { print $2 }') 64M`,
    );
    await backUpAndCopy(old);
    detail(`Objects attacked: ${await destroyAll(new S3Store(bucket, systemClock))}`);
    assert.match(await vmcl(old, 'vault check far', { exitCode: 6 }), /overwritten or hidden/);
  });
  const lab = await step('Lose the host; set up a bare one with Debian 13', async () => {
    gateway.close();
    await old.kill('n1');
    return await newHost('13', app);
  });
  gateway = await openGateway(lab, server);
  await step('Open the vault with the sheet', async () => {
    await vmcl(lab, `${add()} --intruder ${intrusion}`, { input });
    await vmcl(lab, 'vault check far');
  });
  await step('Restore the last point from before the intrusion', async () => {
    const restore = 'restore ledger -r vault://far --replace --yes --into /var/lib/libvirt/images';
    const [point] = /--point \S+/.exec(await vmcl(lab, restore, { exitCode: 5 })) ?? [];
    assert.match(await vmcl(lab, `${restore} ${point} --at-once`, { exitCode: 1 }), /not possible/);
    await vmcl(lab, `${restore} ${point}`);
    await lab.startVm('n1', 'ledger');
  });
  await step('Check the rows of the database', async () => {
    const database = lab.guests.database('n1', 'ledger');
    await database.untilWriting();
    await database.check(committed);
  });
  await step('Copy again, with keys that the intruder lacks', () => backUpAndCopy(lab));
  await server.stop();
});
