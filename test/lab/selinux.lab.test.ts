import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { RestoreStart } from '../../src/contract/backups/restoreTarget.ts';
import { must } from './command.ts';
import { backUp, carryOut, endedTask, repository } from './machines/backingUp.ts';
import { untilEnded } from './machines/deploying.ts';
import { startGuest, vm } from './machines/guest.ts';
import { poisonPill } from './machines/hardware.ts';
import { ensureMachineImage } from './machines/image.ts';
import { type Machines, makeMachines } from './machines/machines.ts';
import { during, until } from './machines/progress.ts';
import { passSelfTest } from './machines/selfTest.ts';
import { Site } from './machines/site.ts';
import { slowMotion } from './machines/slowMotion.ts';
import { AuditLog } from './selinux/auditLog.ts';
import { withSelinux } from './selinux/image.ts';

/** The life of a single host whose kernel enforces Debian's policy. Each test builds on the one before. */

const node = 'n1';
let machines: Machines;
let site: Site;
let audit: AuditLog;
let hostId: string;
let clusterId: string;
let ofPoint: { vm: typeof vm; repository: string; point: string };
const cleanUp: (() => Promise<void>)[] = [];

beforeAll(async () => {
  if (process.env.FAKETIME !== slowMotion.FAKETIME)
    throw new Error('These tests need slow motion. Run: npm run test:full -- selinux');
  execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
  machines = await makeMachines(await ensureMachineImage(withSelinux));
  cleanUp.push(() => machines.remove());
  // A single host needs no poison pill, so that disk takes the backups. Like any new one, it has no labels.
  await must([
    'mkfs.ext4',
    '-q',
    '-E',
    'lazy_itable_init=0',
    join(machines.room.folder, poisonPill.file),
    '4G',
  ]);
  await machines[node].switchOn();
  await machines[node].untilUp('multi-user.target');
  await sh(`mount ${poisonPill.device} ${repository.folder}`);
  audit = new AuditLog(machines[node]);
  // What Debian's own programs were denied while they booted.
  await audit.newDenials();
  site = await Site.open(machines);
  cleanUp.push(() => site.console.close());
  await during('the console has logged in', () => site.console.addHosts([node]));
  hostId = site.console.hostIds.get(node) ?? '';
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await machines.logs());
  assert.deepEqual(await audit.newDenials(), []);
});

afterAll(async () => {
  await Promise.all(cleanUp.map((step) => step()));
});

const sh = (script: string): Promise<string> => machines[node].shell(`set -e; ${script}`);
const modules = async (): Promise<string[]> => (await sh('semodule --list-modules')).split('\n');

async function expectDone(what: string, started: Promise<{ operationId: string }>): Promise<void> {
  const { state, error } = await untilEnded(site, what, await started);
  assert.equal(state, 'done', JSON.stringify(error));
}

/** Its categories keep it from the files of other guests. */
async function expectConfinedAndWriting(name: string): Promise<void> {
  expect(await sh(`ps -o label= -p $(cat /run/libvirt/qemu/${name}.pid)`)).toMatch(/:svirt_t:s0:c\d+,c\d+$/);
  await until(`${name} has written`, async () =>
    /wr_req [1-9]/.test(await sh(`virsh domblkstat ${name} vda`)),
  );
}

const untilRules = (state: 'missing' | 'there'): Promise<boolean> =>
  site.untilHost(
    node,
    `the rules are reported as ${state}`,
    ({ system }) =>
      system?.problems.some(({ id }) => id === 'confinement-rules-missing') === (state === 'missing'),
  );

const restoreAs = (name: string, start: RestoreStart): Promise<string> =>
  carryOut(site, node, { kind: 'restore', ...ofPoint, to: { kind: 'new-vm', name, start } });

test('without Minime, libvirt runs a confined VM', async () => {
  await startGuest(machines, node, 'local');
  await expectConfinedAndWriting(vm.name);
});

test('the set-up loads the module', async () => {
  await expectDone('the set-up', site.console.call('deploy.alone', { hostId }));
  clusterId = await site.clusterId();
  expect(await modules()).toContain('minime');
  await untilRules('there');
});

test('the VM is backed up whole, and then its changes', async () => {
  await backUp(site, node);
  await carryOut(site, node, { kind: 'back-up', vm, repository: repository.name });
  const { points } = await site.console.call('backups.points', {
    clusterId,
    node,
    folder: repository.folder,
    vm: vm.uuid,
  });
  const increments = points.filter(({ disks }) => disks[0]?.readAll === undefined);
  ofPoint = { vm, repository: repository.name, point: increments[0]?.name ?? '' };
  expect([points.length, increments.length]).toEqual([2, 1]);
  // It would slow down all that follows.
  await sh(`virsh destroy ${vm.name}`);
});

test('the increment boots in a test', async () => {
  expect(await carryOut(site, node, { kind: 'test-boot', ...ofPoint })).toContain('asked for a login');
});

test('a VM runs from the backup until its disk is complete', async () => {
  await restoreAs('at-once', 'at-once');
  const finish = await site.untilHost(node, 'its disk is copied', ({ backups }) =>
    backups?.tasks.find(({ kind, endedAt }) => kind === 'finish-restore' && endedAt !== undefined),
  );
  assert.equal(finish.state, 'done', JSON.stringify(finish));
  await expectConfinedAndWriting('at-once');
  await sh('virsh destroy at-once');
});

test('a restored VM that stays off starts in a trial', async () => {
  await restoreAs('off', 'no');
  expect(await sh('grep ^type=VIRT_CONTROL /var/log/audit/audit.log')).toMatch(
    /op=start .*vm="minime-trial.*res=success/,
  );
});

test('without the module, the host says so, and a failure quotes its denial', async () => {
  // As after the boot with which an admin switches SELinux on.
  await during('the module is gone', () =>
    sh(`systemctl stop minime-agent minime-restore-points.socket
      semodule --remove minime
      restorecon -R /usr/lib/minime /usr/sbin/vmcl /run/minime
      systemctl start minime-agent minime-restore-points.socket`),
  );
  await untilRules('missing');
  const { error } = await endedTask(site, node, { kind: 'test-boot', ...ofPoint });
  const quoted = /SELinux denied an access at that time: .*(avc: .*permissive=0)/.exec(
    error?.cause ?? '',
  )?.[1];
  assert.ok(quoted, JSON.stringify(error));
  expect(await audit.newDenials()).toContain(quoted.replace(/ +/g, ' '));
  expect(error?.remedy).toContain('Update host program');

  await expectDone('the update', site.console.call('deploy.updateHostProgram', { clusterId }));
  await untilRules('there');
  // Until the update, there were more.
  await audit.newDenials();
});

test('after the update, the host passes its self-test', async () => {
  const report = await passSelfTest(site, node);
  expect(report).toMatchObject({ system: { SELinux: 'enforcing' }, denials: [] });
});

test('the removal takes the module away, and the restored VM still starts', async () => {
  await expectDone('the removal', site.console.call('deploy.removeCluster', { clusterId, confirm: node }));
  expect(await modules()).not.toContain('minime');
  expect(await sh('find /usr/lib /etc -maxdepth 1 -name minime')).toBe('');
  await sh('virsh start at-once');
  await expectConfinedAndWriting('at-once');
  // The console's own vmcl outlives the module by a moment, in which systemd may refuse it an answer.
  const isOfLastMoment = (line: string): boolean =>
    /unconfined_execmem_t.* tclass=(dbus|service|system) /.test(line);
  expect((await audit.newDenials()).filter((line) => !isOfLastMoment(line))).toEqual([]);
});
