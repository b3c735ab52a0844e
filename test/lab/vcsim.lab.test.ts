import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { VmwareAddress } from '../../src/contract/vmware/vmwareAddress.ts';
import { ChildRunner } from '../../src/host/adapters/linux/runner/childRunner.ts';
import { propertyOf } from '../../src/host/adapters/vmware/esxi/api/collector.ts';
import { LoginGuard } from '../../src/host/adapters/vmware/esxi/api/loginGuard.ts';
import { Api, managerOf } from '../../src/host/adapters/vmware/esxi/api/session.ts';
import { field, valueOf } from '../../src/host/adapters/vmware/esxi/api/soap.ts';
import { recentTasks, taskOf } from '../../src/host/adapters/vmware/esxi/api/tasks.ts';
import { esxiHosts } from '../../src/host/adapters/vmware/esxi/esxiHosts.ts';
import { accountOf } from '../../src/host/adapters/vmware/ssh/credentials.ts';
import type { VmwareHost } from '../../src/host/ports/vmware.ts';
import { children, type XmlElement } from '../../src/util/xml.ts';
import { noteProgress } from '../support/progress.ts';

// The client of the API against VMware's own simulator. That knows nothing of SSH, changed areas or NFC.

const login = { clusterId: 'c1', clusterKey: Buffer.alloc(32, 1) };
const hostKey = 'ecdsa-sha2-nistp256 AAAA';
const account = accountOf(login, { hostKey });
const runner = new ChildRunner();
let folder: string;
let vcsim: ChildProcess;
let address: VmwareAddress;
let admin: Api;

/** Go keeps what it has compiled, so this takes a minute only once. */
async function build(program: string): Promise<void> {
  const env = { ...process.env, GO111MODULE: 'off', GOPATH: '/usr/share/gocode', CGO_ENABLED: '0' };
  const go = spawn('go', ['build', '-v', '-o', program, 'test/lab/vcsim/main.go'], { env });
  let said = '';
  createInterface(go.stderr).on('line', (line) => {
    said = line;
    noteProgress(`compiled ${line}`);
  });
  if ((await once(go, 'close'))[0] !== 0) throw new Error(`Go cannot build vcsim: ${said}`);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'vcsim-'));
  await build(join(folder, 'vcsim'));
  const env = { VCSIM_USER: account.user, VCSIM_PASSWORD: account.password, TMPDIR: folder };
  const started = spawn(join(folder, 'vcsim'), { env, stdio: ['pipe', 'pipe', 'ignore'] });
  vcsim = started;
  const [port = '', certificate = ''] = String(
    (await once(createInterface(started.stdout), 'line'))[0],
  ).split(' ');
  address = { name: 'esx1', address: '127.0.0.1', sshPort: 1, apiPort: Number(port), hostKey, certificate };
  admin = new Api({
    endpoint: { service: 'vcsim', address: address.address, port: address.apiPort, certificate },
    account,
    guard: new LoginGuard(runner, join(folder, 'admin'), 'vcsim'),
    timeoutMs: 30_000,
  });
});

afterAll(async () => {
  await admin.close();
  vcsim.stdin?.end();
  await once(vcsim, 'close');
  await rm(folder, { recursive: true });
});

function open(changes: Partial<VmwareAddress> = {}): VmwareHost {
  const host = esxiHosts({ runner, folder }).open({ ...address, ...changes }, login);
  onTestFinished(() => host.close());
  return host;
}

async function carryOut(method: string, id: string, ...given: XmlElement[]): Promise<void> {
  const task = await admin.use((session) => session.call(method, { type: 'VirtualMachine', id }, ...given));
  if (task === undefined) return;
  await expect
    .poll(async () => (await admin.use((session) => taskOf(session, valueOf(task)))).isDone)
    .toBe(true);
}

const idOf = async (host: VmwareHost, index: number): Promise<string> =>
  (await host.state()).vms[index]?.id ?? '';

test('reads the host with its VMs, and gives the same object while nothing changes', async () => {
  const host = open();
  const state = await host.state();
  expect(state).toMatchObject({
    ...{
      product: 'VMware ESXi',
      version: '6.5.0',
      hardwareVersion: 13,
      freeLicence: false,
      maintenance: false,
    },
    networks: ['VM Network'],
    datastores: [{ name: 'LocalDS_0', accessible: true }],
  });
  expect(state.cpu.mhz).toBeGreaterThan(1000);
  expect(state.memory.total).toBeGreaterThan(2 ** 30);
  expect(state.vms).toHaveLength(30);
  expect(state.vms[0]).toMatchObject({
    ...{
      name: 'ha-host_VM0',
      power: 'on',
      valid: true,
      memory: 32 * 2 ** 20,
      vcpus: 1,
      networks: ['VM Network'],
    },
    vmx: `${state.datastores[0]?.path}/ha-host_VM0/ha-host_VM0.vmx`,
    disks: [{ slot: 'scsi0:0', kind: 'file', independent: false, shared: false }],
  });
  expect(new Set(state.vms.map(({ uuid }) => uuid)).size).toBe(30);
  expect(await host.state()).toBe(state);
});

test('follows power, names, snapshots and VMs that go', async () => {
  const host = open();
  const id = await idOf(host, 1);
  const vm = async () => (await host.state()).vms.find((one) => one.id === id);
  await carryOut('PowerOffVM_Task', id);
  expect((await vm())?.power).toBe('off');
  const name = ` <a> "b" & $(c) `;
  await carryOut('Rename_Task', id, field('newName', name));
  expect((await vm())?.name).toBe(name);
  for (const one of ['first', 'second'])
    await carryOut(
      'CreateSnapshot_Task',
      id,
      field('name', one),
      field('memory', false),
      field('quiesce', false),
    );
  expect((await vm())?.snapshots.map((one) => one.name)).toEqual(['first', 'second']);
  await carryOut('UnregisterVM', id);
  expect(await vm()).toBeUndefined();
  expect((await host.state()).vms).toHaveLength(29);
});

test('switches tracking on, and reads why a task has failed', async () => {
  const host = open();
  const id = await idOf(host, 2);
  await host.enableTracking(id);
  expect((await host.state()).vms[2]?.tracksChanges).toBe(true);
  await admin.use(async (session) => {
    const task = valueOf(await session.call('PowerOnVM_Task', { type: 'VirtualMachine', id }));
    await expect.poll(() => taskOf(session, task)).toMatchObject({ error: { type: 'InvalidPowerState' } });
    expect(await recentTasks(session, 'no-such-vm')).toEqual([]);
  });
});

test('logs in again after its login was ended, and lists no fewer VMs', async () => {
  const host = open();
  const before = await host.state();
  await admin.use(async (session) => {
    const manager = managerOf(session, 'sessionManager');
    const own = valueOf(await propertyOf(session, manager, 'currentSession'), 'key');
    const others = children(await propertyOf(session, manager, 'sessionList'))
      .map((one) => valueOf(one, 'key'))
      .filter((key) => key !== own);
    expect(others).toHaveLength(1);
    await session.call('TerminateSession', manager, ...others.map((key) => field('sessionId', key)));
  });
  expect((await host.state()).vms).toEqual(before.vms);
});

test('refuses another certificate, and reports a wrong password', async () => {
  await expect(open({ certificate: '0'.repeat(64) }).state()).rejects.toMatchObject({
    kind: 'host-key-changed',
  });
  await expect(open({ hostKey: `${hostKey}B` }).state()).rejects.toMatchObject({ kind: 'auth-failed' });
});

test('says that a host cannot tell what has changed', async () => {
  const host = open();
  const id = await idOf(host, 0);
  const disk = (await host.state()).vms[0]?.disks[0];
  if (disk === undefined) throw new Error('The VM has no disk.');
  await expect(host.changedAreas(id, undefined, { ...disk, size: 2 ** 20 }, '*')).rejects.toMatchObject({
    kind: 'unsupported',
  });
});
