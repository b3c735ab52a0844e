import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { selfTestReportSchema } from '../../src/contract/host-api/selfTest.ts';
import { isHealthy } from '../support/goodOrder.ts';
import { buildProduct, type OpenLab, openBareLab } from '../support/openLab.ts';
import { waitUntil } from '../support/progress.ts';
import { passedSelfTests } from '../support/selfTests.ts';

const both = ['n1', 'n2'];
let site: OpenLab;
/** Every VM that the console was ever shown. */
const shown = new Set<string>();
beforeAll(async () => {
  buildProduct();
  site = await openBareLab({ name: process.env.MINIME_LAB ?? 'selftest', hosts: 2, selfTests: true });
  site.console_.core.onEvent((event) => {
    for (const [, name = ''] of JSON.stringify(event).matchAll(/"name":"(minime-[^"]*|payroll)"/g))
      shown.add(name);
  });
  await site.lab.addVm('n1', { name: 'payroll' });
  await site.lab.startVm('n1', 'payroll');
});
afterAll(async () => {
  await site?.console_.close();
  await site?.lab.down();
});

const shell = (host: string, script: string) => site.lab.exec(host, ['sh', '-ec', script]);
const system = async () => (await site.console_.view('n1')).sections.system;
const problems = async () => (await system())?.problems.filter(({ id }) => id === 'self-test-failed');
const order = (action: 'start' | 'cancel') =>
  site.console_.call('hosts.selfTest', { hostId: site.console_.hostIds.get('n1') ?? '', action });
const traces = async (host: string) =>
  (
    await shell(
      host,
      'virsh list --all --name; find /var/lib/libvirt /var/log/libvirt /etc/libvirt -ignore_readdir_race; pgrep -a qemu || :',
    )
  )
    .split('\n')
    .filter((line) => /minime-(self-test|test-boot)/.test(line));
const untilStep = (step: string) =>
  site.console_.until(`n1 is at ${step}`, async () => (await system())?.selfTest?.step === step);

async function breaking(host: string, broken: string, mended: string) {
  onTestFinished(async () => void (await shell(host, mended)));
  await shell(host, broken);
}

/** Puts a script before a tool. Its size and time do not change, so the host sees no update. */
const wrapping = (tool: string, script: string) =>
  breaking(
    'n1',
    `cat >/opt/wrapper <<'END'\n#!/bin/sh\n${script}\nexec /opt/real/${tool} "$@"\nEND
mkdir -p /opt/real; cp /usr/bin/${tool} /opt/real; chmod 755 /opt/wrapper
truncate --reference=/usr/bin/${tool} /opt/wrapper; touch --reference=/usr/bin/${tool} /opt/wrapper
mount --bind /opt/wrapper /usr/bin/${tool}`,
    `umount --lazy /usr/bin/${tool}`,
  );

const hook = '/etc/libvirt/hooks/qemu';
const beforeEachStart = (script: string) =>
  breaking(
    'n1',
    `mkdir -p /etc/libvirt/hooks; printf '#!/bin/sh\\n[ $2 != prepare ] || { ${script}; }\\n' >${hook}; chmod 755 ${hook}; systemctl reload libvirtd`,
    `rm ${hook}; systemctl reload libvirtd`,
  );

/** The causes of the steps that fail on n1, as the console shows them. */
async function failures() {
  const { exitCode, stdout } = await site.lab.run('n1', ['vmcl', 'self-test', '--json'], {
    timeoutMs: 300_000,
  });
  const { at } = selfTestReportSchema.parse(JSON.parse(stdout));
  expect(stdout).not.toMatch(/\bn[12]\b|payroll|\/srv|\b10\.\d+\.\d+\.\d+/);
  expect(exitCode).toBe(1);
  expect([...(await traces('n1')), ...(await traces('n2'))]).toEqual([]);
  await site.console_.until(
    'the console has the report',
    async () => (await system())?.selfTest?.report?.at === at,
  );
  return Object.fromEntries(
    (await problems())?.map(({ subject, cause, remedy }) => [subject, `${cause} ${remedy}`]) ?? [],
  );
}

test('a single host tests itself after its set-up', async () => {
  const { console_ } = site;
  const { operationId } = await console_.call('deploy.alone', { hostId: console_.hostIds.get('n1') ?? '' });
  expect((await console_.finished(operationId)).state).toBe('done');
  await passedSelfTests(console_, ['n1']);
  expect((await system())?.selfTest?.report?.steps).toHaveLength(6);
  expect(await shell('n1', 'vmcl self-test --last')).toMatch(/QEMU \d.*Self-test passed\.\n$/s);
  expect(await traces('n1')).toEqual([]);
});

test('a hook of libvirt that refuses VMs fails the start', async () => {
  await beforeEachStart('echo only payroll may run >&2; exit 1');
  expect(await failures()).toEqual({ start: expect.stringContaining('only payroll may run') });
});

test('too little room fails the backup', async () => {
  const scratch = '/var/lib/libvirt/minime-scratch';
  await breaking('n1', `mount --mkdir -t tmpfs -o size=8m none ${scratch}`, `umount ${scratch}`);
  expect(await failures()).toEqual({ backup: expect.stringContaining('has only 8 MiB free') });
});

test('images that cannot track changes fail the increment', async () => {
  await beforeEachStart('qemu-img amend -o compat=0.10 /var/lib/libvirt/$1/disk.qcow2 || :');
  expect(await failures()).toEqual({ increment: expect.stringContaining('had to read the whole disk') });
});

test('a sector that changes on the way fails the restore', async () => {
  await wrapping(
    'qemu-nbd',
    `qemu-io -c 'write -P 7 1M 512' /var/lib/libvirt/minime-self-test-*/restored/*.qcow2 >/dev/null 2>&1`,
  );
  expect(await failures()).toEqual({
    restore: expect.stringContaining('differs from what the VM had written'),
  });
});

test('a test can be cancelled, and one that is killed leaves nothing but its problem', async () => {
  await order('start');
  await untilStep('test-boot');
  await order('cancel');
  await site.console_.until(
    'it has ended',
    async () => (await system())?.selfTest?.interrupted !== undefined,
  );
  expect(await traces('n1')).toEqual([]);
  await order('start');
  await untilStep('test-boot');
  await shell('n1', "kill -KILL $(pgrep -f 'vmcl.cjs self-tes[t]')");
  await site.console_.until(
    'it is reported',
    async () => (await problems())?.[0]?.cause?.includes('killed') === true,
  );
  await waitUntil('nothing is left', async () => (await traces('n1')).length === 0);
});

test('an update of QEMU brings a new test, which ends the problem', async () => {
  await shell('n1', 'touch /usr/bin/qemu-system-x86_64');
  await passedSelfTests(site.console_, ['n1'], Date.now());
  expect(await problems()).toEqual([]);
});

test('once it has grown into a cluster, both hosts also try a migration and their heartbeats', async () => {
  await site.console_.deploy();
  await passedSelfTests(site.console_, both, Date.now());
  expect((await system())?.selfTest?.report?.steps).toHaveLength(9);
});

test('a socket that is not served, a firewall and a stopped heartbeat each fail their steps', async () => {
  const unit = '/run/systemd/system/minime-restore-points@.service.d';
  await breaking(
    'n1',
    `mkdir ${unit}; printf '[Service]\\nExecStartPre=/bin/false\\n' >${unit}/no.conf; systemctl daemon-reload`,
    `rm -r ${unit}; systemctl daemon-reload`,
  );
  await breaking('n2', 'systemctl stop minime-heartbeat', 'systemctl start minime-heartbeat');
  const rule = 'ipproto tcp dport 49152-49215 prohibit';
  // A migration takes any link on which its ports are open.
  for (const address of site.lab.host('n2').heartbeatAddresses)
    await breaking('n1', `ip rule add to ${address} ${rule}`, `ip rule del to ${address} ${rule}`);
  expect(await failures()).toEqual({
    'test-boot': expect.stringContaining('could not read that restore point'),
    'run-from-backup': expect.stringContaining('minime-restore-points'),
    migration: expect.stringContaining('TCP ports 49152 to 49215 of n2'),
    heartbeats: expect.stringContaining('does not hear the heartbeat of n2'),
  });
});

test('after a power cut during a test, only the real VM fails over, and the host cleans up', async () => {
  const { lab, console_ } = site;
  await order('start');
  await untilStep('run-from-backup');
  await lab.kill('n1');
  await console_.until('payroll runs on n2', async () =>
    (await shell('n2', 'virsh list --name')).includes('payroll'),
  );
  await lab.boot('n1');
  await waitUntil('nothing is left', async () => (await traces('n1')).length === 0);
  expect([...shown]).toEqual(['payroll']);
});

test('removal during a test leaves nothing of it', async () => {
  const { console_ } = site;
  await console_.until('both are healthy', (now) => isHealthy(now, 2));
  await waitUntil('n1 is idle', () =>
    order('start').then(
      () => true,
      () => false,
    ),
  );
  const clusterId = (await console_.view('n1')).sections.cluster?.id ?? '';
  const { operationId } = await console_.call('deploy.removeCluster', { clusterId, confirm: 'lab' });
  expect((await console_.finished(operationId)).state).toBe('done');
  expect([...(await traces('n1')), ...(await traces('n2'))]).toEqual([]);
  expect(await shell('n1', 'ls /var/lib')).not.toContain('minime');
});
