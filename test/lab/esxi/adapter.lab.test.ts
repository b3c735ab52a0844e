import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { buildHostProgram } from '../../../scripts/build/hostProgram.ts';
import type { ErrorKind } from '../../../src/contract/errors.ts';
import { ownPrefix, type VmwareAddress } from '../../../src/contract/vmware/vmwareAddress.ts';
import type { VmwareDisk, VmwareVm } from '../../../src/contract/vmware/vmwareState.ts';
import { ChildRunner } from '../../../src/host/adapters/linux/runner/childRunner.ts';
import { hostsCommand } from '../../../src/host/adapters/vmware/esxi/calls.ts';
import type { EsxiOptions } from '../../../src/host/adapters/vmware/esxi/esxiHost.ts';
import { esxiHosts } from '../../../src/host/adapters/vmware/esxi/esxiHosts.ts';
import { HostsProcess } from '../../../src/host/adapters/vmware/esxi/hostsProcess.ts';
import { accountOf } from '../../../src/host/adapters/vmware/ssh/credentials.ts';
import type { Area, VmwareHost } from '../../../src/host/ports/vmware.ts';
import { editVmx } from '../../../src/vmware/vmx.ts';
import { esxiConformance } from '../../support/esxiConformance.ts';
import { waitUntil } from '../../support/progress.ts';
import type { EsxiHost } from './host.ts';
import type { VmOptions } from './hostd/vms/newVm.ts';
import { EsxiSite } from './site.ts';
import { defaultSwitches, likely, type Switches, unlikely } from './switches.ts';

// Every call of the port, by the real adapter, on simulated hosts.

const MiB = 2 ** 20;
const login = { clusterId: 'cafe0123-4567', clusterKey: Buffer.alloc(32, 1) };
const own = ownPrefix(login.clusterId);
const oddName = `it's $(touch x) \`id\` & <ü> 100%`;
const runner = new ChildRunner();
const quickLocks = { vmfs: 2500, nfs: 2500, nfs41: 2500 };

let folder: string;
let site: EsxiSite;
let [e1, e2] = [] as unknown as [EsxiHost, EsxiHost];
let [one, two] = [] as unknown as [VmwareHost, VmwareHost];

const addressOf = ({ name, address, sshPort, apiPort, hostKey, certificate }: EsxiHost): VmwareAddress => ({
  name,
  address,
  sshPort,
  apiPort,
  hostKey,
  certificate: certificate.fingerprint256.replaceAll(':', '').toLowerCase(),
});

const hostsWith = (times: EsxiOptions['times'] = {}) =>
  esxiHosts({ runner, folder, times: { locks: quickLocks, ...times } });

/** As another process would have it. */
function another(times?: EsxiOptions['times'], address = addressOf(e1)): VmwareHost {
  const host = hostsWith(times).open(address, login);
  onTestFinished(() => host.close());
  return host;
}

const failsWith = (work: Promise<unknown>, kind: ErrorKind): Promise<void> =>
  expect(work).rejects.toMatchObject({ info: { kind } });

async function vmOn(host: VmwareHost, id: string): Promise<VmwareVm> {
  const vm = (await host.state()).vms.find((found) => found.id === id);
  if (vm === undefined) throw new Error(`There is no VM ${id}.`);
  return vm;
}
const addVm = async (options: VmOptions): Promise<VmwareVm> => vmOn(one, (await e1.addVm(options)).id);

async function freeze({ id }: VmwareVm, name: string): Promise<{ id: string; disk: VmwareDisk }> {
  const { id: snapshot, disks } = await one.snapshot(id, `${own}${name}`, false);
  if (disks[0] === undefined) throw new Error('The snapshot has no disk.');
  return { id: snapshot, disk: disks[0] };
}

const covers = (areas: Area[], offset: number): boolean =>
  areas.some(({ start, length }) => start <= offset && offset < start + length);

function onHostsWith(preset: Partial<Switches>): void {
  const switches = { ...defaultSwitches, ...preset, lockLapseMs: 1500, objectsPerPage: 3, areasPerPage: 2 };
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'adapter-'));
    const datastores = (['vmfs', 'nfs', 'vsan'] as const).map((type) => ({ name: `${type} [1]`, type }));
    site = await EsxiSite.start({ hosts: 2, switches, datastores });
    [e1, e2] = [site.host('e1'), site.host('e2')];
    const setUp = async (host: EsxiHost): Promise<VmwareHost> => {
      const { certificate, ...unpinned } = addressOf(host);
      host.authorize(hostsWith().publicKey(login));
      const opened = hostsWith().open(unpinned, login);
      expect(await opened.setUp()).toEqual({ certificate });
      return opened;
    };
    [one, two] = await Promise.all([setUp(e1), setUp(e2)]);
  });
  afterEach(async () => {
    for (const host of site.hosts) await host.set(switches);
    expect(site.hosts.flatMap((host) => [...host.refused(), ...host.destroyed()])).toEqual([]);
  });
  afterAll(async () => {
    await Promise.all([one, two].map((host) => host?.close()));
    await site.stop();
    rmSync(folder, { recursive: true });
  });
}

describe.each([
  ['likely', likely],
  ['unlikely', unlikely],
])('on hosts that behave as is %s', (_, preset) => {
  onHostsWith(preset);

  test('tells the state, with every kind of VM', async () => {
    const kinds = ['thin', 'independent', 'multi-writer', 'virtual-rdm', 'physical-rdm'] as const;
    const vmx = { 'uuid.bios': '56 4d be 1b 45 52 d6 bc-1b 4d 4b 5f 56 53 4d b6' };
    const odd = await addVm({
      name: `${oddName} "a/b"`,
      disks: kinds.map((kind) => ({ kind })),
      vmx,
      vcpus: 2,
    });
    const twin = await addVm({ name: 'twin', vmx, encrypted: true, start: false, datastore: 'vsan [1]' });
    expect(odd).toMatchObject({
      name: `${oddName} "a/b"`,
      uuid: '1bbe4d56-5245-bcd6-1b4d-4b5f56534db6',
      power: 'on',
      valid: true,
      memory: 32 * MiB,
      vcpus: 2,
      hasTools: true,
      tracksChanges: true,
      networks: ['VM Network'],
      disks: [
        { slot: 'scsi0:0', size: 64 * MiB, kind: 'file', independent: false, shared: false },
        ...[{ independent: true }, { shared: true }, { kind: 'virtual-rdm' }, { kind: 'physical-rdm' }],
      ],
    });
    expect((await one.readFile(odd.vmx, MiB)).toString()).toContain('uuid.bios');
    expect(twin).toMatchObject({ uuid: odd.uuid, encrypted: true, power: 'off' });
    const state = await one.state();
    expect(state).toMatchObject({
      version: '8.0.3',
      hardwareVersion: 21,
      freeLicence: false,
      networks: ['VM Network'],
    });
    expect(state.datastores.map(({ type }) => type).sort()).toEqual(['nfs', 'vmfs', 'vmfs', 'vsan']);
    expect(state.datastores).toContainEqual(expect.objectContaining({ path: e1.datastorePath('nfs [1]') }));
    expect(await one.state()).toBe(state);
    await e1.lapseLogins();
    expect((await one.state()).vms.map(({ id }) => id)).toEqual([odd.id, twin.id]);
  });

  test('keeps the names of files as text, and removes only its own folders', async () => {
    const store = e1.datastorePath('vmfs [1]');
    const path = `${store}/${own}${oddName}\n"*`;
    const renamed = `${store}/-${oddName}`;
    const bytes = randomBytes(300_000);
    await one.makeFolder(path);
    expect(await one.list(path)).toEqual([]);
    for (const name of ['*', '.a\nb']) await one.writeFile(`${path}/${name}`, bytes);
    expect((await one.list(path)).sort()).toEqual(['*', '.a\nb']);
    expect((await one.readFile(`${path}/*`, bytes.length)).equals(bytes)).toBe(true);
    await failsWith(one.readFile(`${path}/*`, bytes.length - 1), 'invalid-input');
    await failsWith(one.readFile(`${path}/none`, 1), 'not-found');
    await failsWith(one.list(`${path}/none`), 'not-found');
    await failsWith(one.writeFile(`${path}/none/a`, bytes), 'not-found');
    await failsWith(one.makeFolder(path), 'conflict');
    await failsWith(one.renameFolder(path, store), 'conflict');
    await one.renameFolder(path, renamed);
    for (const other of [
      renamed,
      store,
      `${renamed}/${own}a`,
      `${store}/${own}a/..`,
      `/vmfs/volumes/../${own}a`,
    ])
      await failsWith(one.removeOwnFolder(other), 'not-permitted');
    await failsWith(one.removeOwnFolder(`/vmfs/volumes/gone/${own}a`), 'storage');
    await one.renameFolder(renamed, path);
    await Promise.all([one.removeOwnFolder(path), one.removeOwnFolder(`${store}/${own}never`)]);
    expect(existsSync(e1.file(path))).toBe(false);
  });

  test('starts, stops, unregisters and registers a VM, also under the free licence', async () => {
    const { id, vmx } = await addVm({ name: `power ${oddName}`, start: false, tracking: false });
    await e1.set({ freeLicence: true });
    expect((await another().state()).freeLicence).toBe(true);
    await failsWith(one.enableTracking(id), 'not-permitted');
    await one.start(id);
    await one.start(id);
    await failsWith(one.unregister(id), 'conflict');
    await failsWith(one.register(vmx), 'conflict');
    await one.shutdown(id);
    await expect.poll(async () => (await vmOn(one, id)).power).toBe('off');
    for (const on of [true, false]) {
      await one.setAutostart(id, on);
      expect((await vmOn(one, id)).autostart).toBe(on);
    }
    await one.writeFile(vmx, Buffer.from(editVmx(await one.readFile(vmx, MiB), { numvcpus: '3' })));
    await one.reload(id);
    expect((await vmOn(one, id)).vcpus).toBe(3);
    await one.unregister(id);
    await failsWith(one.start(id), 'not-found');
    await failsWith(one.register(`${vmx}.none.vmx`), 'not-found');
    const again = await one.register(vmx);
    await e1.set({ freeLicence: false });
    await one.enableTracking(again);
    await one.start(again);
    await one.powerOff(again);
    expect(await vmOn(one, again)).toMatchObject({ vmx, power: 'off', tracksChanges: true });
    await failsWith(one.shutdown((await addVm({ name: 'no tools', tools: false })).id), 'unsupported');
    expect(readdirSync(e1.file('/tmp')).filter((name) => name.startsWith(own))).toEqual([]);
  });

  test.each(['6.7', '7.0', '7.0.3', '8.0'] as const)(
    'reads what has changed, over NFC of ESXi %s',
    async (version) => {
      const vm = await addVm({ name: `${version} ${oddName}`, disks: [{ sizeMiB: 16 }] });
      await e1.set({ version });
      await e1.write(vm.id, 'scsi0:0', MiB, randomBytes(3 * MiB));
      await e1.exec(['vim-cmd', 'vmsvc/snapshot.create', vm.id, 'of the admin']);
      await expect.poll(async () => (await vmOn(one, vm.id)).snapshots).toHaveLength(1);
      const first = await freeze(vm, 'first');
      const offsets = [6, 8, 10, 12, 15].map((at) => at * MiB + 512);
      for (const offset of offsets) await e1.write(vm.id, 'scsi0:0', offset, randomBytes(512));
      const second = await freeze(vm, oddName);
      const areas = await one.changedAreas(vm.id, second.id, second.disk, first.disk.changeId ?? '');
      expect([MiB, ...offsets].map((offset) => covers(areas, offset))).toEqual([
        false,
        ...offsets.map(() => true),
      ]);
      const reader = await one.openDisk(vm.id, second.disk.file);
      const frozen = await e1.read(vm.id, 'scsi0:0', { snapshot: `${own}${oddName}` });
      const [all, some, allocated] = await Promise.all([
        reader.read(0, reader.size),
        reader.read(MiB + 7, 999),
        reader.allocated(),
      ]);
      expect([all.equals(frozen), some.equals(frozen.subarray(MiB + 7, MiB + 1006))]).toEqual([true, true]);
      expect([MiB, 8 * MiB + 512, 14 * MiB].map((offset) => covers(allocated, offset))).toEqual([
        true,
        true,
        false,
      ]);
      await reader.close();
      const [admins] = (await vmOn(one, vm.id)).snapshots;
      await failsWith(one.removeSnapshot(vm.id, admins?.id ?? ''), 'not-permitted');
      for (const { id } of [first, second]) await one.removeSnapshot(vm.id, id);
      await expect.poll(async () => (await vmOn(one, vm.id)).snapshots).toEqual([admins]);
    },
  );

  test('never gives too few changes after tracking was reset', async () => {
    const vm = await addVm({ name: 'reset' });
    const first = await freeze(vm, 'a');
    await one.removeSnapshot(vm.id, first.id);
    await e1.write(vm.id, 'scsi0:0', 0, randomBytes(512));
    await e1.resetTracking(vm.id);
    const { id, disk } = await freeze(vm, 'b');
    await expect(one.changedAreas(vm.id, id, disk, first.disk.changeId ?? '')).rejects.toThrow('cannot tell');
    await failsWith(one.openDisk(vm.id, (await vmOn(one, vm.id)).disks[0]?.file ?? ''), 'tool-failed');
  });

  test('reads a frozen disk from a clone, and ends a clone', async () => {
    const vm = await addVm({ name: `clone ${oddName}`, disks: [{ sizeMiB: 8 }], datastore: 'nfs [1]' });
    await e1.write(vm.id, 'scsi0:0', MiB, randomBytes(MiB));
    const { disk } = await freeze(vm, 'a');
    const target = `${e1.datastorePath('vmfs [1]')}/${own}${oddName}`;
    const clone = (name: string, signal: AbortSignal, onShare: (share: number) => void = () => undefined) =>
      one.cloneDisk(disk.file, `${target}/${name}.vmdk`, { signal, onShare });
    const stop = new AbortController();
    const { signal } = new AbortController();
    const shares = [] as number[];
    await one.makeFolder(target);
    await clone('a', signal, (share) => shares.push(share));
    expect(shares.at(-1)).toBe(1);
    await failsWith(clone('a', signal), 'conflict');
    const reader = await one.openFlatDisk(`${target}/a.vmdk`);
    expect((await reader.read(0, reader.size)).equals(await e1.read(vm.id, 'scsi0:0'))).toBe(true);
    await Promise.all([failsWith(reader.read(0, 8 * MiB), 'cancelled'), reader.close()]);
    await failsWith(one.openFlatDisk((await vmOn(one, vm.id)).disks[0]?.file ?? ''), 'unsupported');
    await e1.set({ cloneMs: 60_000 });
    await failsWith(
      clone('b', stop.signal, () => stop.abort()),
      'cancelled',
    );
    let removal: Promise<void> | undefined;
    const cloning = clone('c', signal, () => {
      removal ??= another().removeOwnFolder(target);
    });
    await expect(cloning).rejects.toThrow('e1 cannot');
    await removal;
    expect(existsSync(e1.file(target))).toBe(false);
  });

  test('writes and reads many scattered areas of many disks over one connection', async () => {
    const target = `${e1.datastorePath('vmfs [1]')}/${own}new`;
    const host = another();
    const before = await e1.counts();
    await host.makeFolder(target);
    const files = Array.from({ length: 12 }, (__, index) => `${target}/${oddName}${index}.vmdk`);
    const size = 5 * 2 ** 30;
    const writers = await Promise.all(files.map((file) => host.createDisk(file, size)));
    const areas = Array.from(
      { length: 500 },
      (__, index) => [index * 10 * MiB + 3, randomBytes(5000)] as const,
    );
    for (const [offset, bytes] of areas) await writers[0]?.write(offset, bytes);
    await failsWith(writers[0]?.write(size, Buffer.of(1)) ?? Promise.resolve(), 'invalid-input');
    await Promise.all(writers.map((writer) => writer.close()));
    await failsWith(host.createDisk(files[0] ?? '', size), 'conflict');
    const reader = await host.openFlatDisk(files[0] ?? '');
    expect(await reader.allocated()).toEqual([{ start: 0, length: size }]);
    for (const [offset, bytes] of areas) expect((await reader.read(offset, 5000)).equals(bytes)).toBe(true);
    await reader.close();
    await host.removeOwnFolder(target);
    expect((await e1.counts()).sshConnections - before.sshConnections).toBe(1);
  });

  test('changes, grows and removes the disk of a replica', async () => {
    const [host, target] = [another(), `${e1.datastorePath('vmfs [1]')}/${own}replica+1`];
    const [file, bytes] = [`${target}/sda.vmdk`, randomBytes(5000)];
    await host.makeFolder(target);
    await (await host.createDisk(file, MiB)).close();
    const small = await host.changeDisk(file);
    await small.write(3, bytes);
    await small.close();
    await host.growDisk(file, 3 * MiB);
    await host.growDisk(file, 3 * MiB);
    const large = await host.changeDisk(file);
    expect([large.size, await large.read(3, 5000), await large.read(2 * MiB, 9)]).toEqual([
      3 * MiB,
      bytes,
      Buffer.alloc(9),
    ]);
    const { size, at } = await host.diskStamp(file);
    expect([size, Math.abs(Date.now() - at) < 600_000]).toEqual([3 * MiB, true]);
    await large.close();
    await host.removeDisk(file);
    expect(await host.list(target)).toEqual([]);
    await host.removeOwnFolder(target);
  });

  test('a lock keeps a VM from a second host until the first is dead, and its UUID stays', async () => {
    const { vmx, uuid, disks } = await addVm({ name: 'moves' });
    const id = await two.register(vmx);
    await failsWith(two.start(id), 'busy');
    await failsWith(two.openFlatDisk(disks[0]?.file ?? ''), 'busy');
    await e1.powerCut();
    await two.start(id);
    expect(await vmOn(two, id)).toMatchObject({ power: 'on', valid: true, uuid });
    await failsWith(one.state(), 'unreachable');
    expect((await one.signsOfLife()).ssh).toBe(false);
    await e1.boot();
    const stale = (await one.state()).vms.find((vm) => vm.vmx === vmx)?.id ?? '';
    await one.powerOff(stale);
    await one.unregister(stale);
    expect((await e2.vm(id)).on).toBe(true);
  });

  test('powers off a copy that has lost its locks', async () => {
    const { id, vmx } = await addVm({ name: 'copy' });
    await e1.loseStorage();
    expect((await one.state()).datastores).toContainEqual(
      expect.objectContaining({ path: dirname(dirname(vmx)), accessible: false }),
    );
    await two.start(await two.register(vmx));
    await e1.heal();
    await expect
      .poll(async () => vmOn(one, id))
      .toSatisfy((vm: VmwareVm) => vm.question !== undefined || vm.power === 'off');
    const { question } = await vmOn(one, id);
    expect(question?.kind).toBe(preset.answersLostLock ? undefined : 'msg.hbacommon.locklost');
    await one.powerOff(id);
    await one.unregister(id);
  });

  test('answers the question of a VM whose datastore was full', async () => {
    const vm = await addVm({ name: 'full', datastore: 'datastore1' });
    await freeze(vm, 'a');
    await e1.setFree('datastore1', 0);
    const written = e1.write(vm.id, 'scsi0:0', 0, randomBytes(MiB));
    await expect.poll(async () => (await vmOn(one, vm.id)).question).toBeDefined();
    await expect
      .poll(async () => (await one.state()).datastores.find(({ name }) => name === 'datastore1')?.free)
      .toBe(0);
    await failsWith(one.start(vm.id), 'conflict');
    await e1.setFree('datastore1', 2 ** 34);
    const { question } = await vmOn(one, vm.id);
    await failsWith(one.answer(vm.id, 'another', '0'), 'not-found');
    await one.answer(
      vm.id,
      question?.id ?? '',
      question?.choices.find(({ label }) => /retry/i.test(label))?.id ?? '',
    );
    await written;
  });

  test('can be set up again, and leaves nothing of its own when it is torn down', async () => {
    const keys = e2.file('/etc/ssh/keys-root/authorized_keys');
    e2.authorize('ssh-rsa AAAA admin');
    await two.setUp();
    await two.tearDown();
    const { accounts, roles } = e2.settings();
    expect([Object.keys(accounts), roles, readFileSync(keys, 'utf8')]).toEqual([
      ['root'],
      {},
      'ssh-rsa AAAA admin\n',
    ]);
    await failsWith(another({}, addressOf(e2)).list('/'), 'auth-failed');
  });
});

describe('with faults', () => {
  onHostsWith(likely);

  test('a wrong password is tried once by all processes together, until the host is set up again', async () => {
    const { user, password } = accountOf(login, e1);
    await e1.exec([
      'esxcli',
      'system',
      'account',
      'set',
      '-i',
      user,
      '-p',
      'an0ther-One!',
      '-c',
      'an0ther-One!',
    ]);
    const hosts = Array.from({ length: 8 }, () => another());
    for (const _ of [1, 2]) await Promise.all(hosts.map((host) => failsWith(host.state(), 'auth-failed')));
    expect((await e1.counts()).wrongPasswords).toBe(1);
    await one.setUp();
    for (const host of hosts) expect((await host.state()).product).toBe('VMware ESXi');
    const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    );
    const kept = files.map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8')).join('');
    expect([kept.includes(password), kept.includes('PRIVATE KEY')]).toEqual([false, false]);
  });

  test('without SSH, the state is still read, and changes say what is missing', async () => {
    const { id } = await addVm({ name: 'no ssh' });
    expect(await one.signsOfLife()).toEqual({ ssh: true, ping: true });
    await e1.set({ ssh: false });
    await expect(another().powerOff(id)).rejects.toMatchObject({
      info: { kind: 'unreachable', remedy: expect.stringContaining('TSM-SSH') as string },
    });
    expect(await one.signsOfLife()).toEqual({ ssh: false, ping: true });
  });

  test('a hostd that hangs runs into time limits, and the same object goes on afterwards', async () => {
    const { id } = await addVm({ name: 'hangs' });
    const host = another({ api: 2000, command: 2000 });
    await host.state();
    await e1.set({ hostdHangs: true });
    await failsWith(host.state(), 'timeout');
    expect((await host.signsOfLife()).ssh).toBe(true);
    await e1.set({ hostdHangs: false, vimCmdMs: 4000 });
    await failsWith(host.reload(id), 'timeout');
    await e1.set({ vimCmdMs: 0 });
    await host.powerOff(id);
    await e1.dropConnections();
    await expect.poll(() => host.list('/vmfs/volumes')).toContain('datastore1');
    expect((await vmOn(host, id)).power).toBe('off');
  });

  test('garbage gives errors, and never a wrong state or wrong bytes', async () => {
    const vm = await addVm({ name: 'garbage' });
    const { disk } = await freeze(vm, 'a');
    const isClear = { info: { kind: expect.stringMatching(/tool-failed|unreachable|timeout/) as string } };
    const host = another({ disk: 3000 });
    await e1.set({ garbage: 'api' });
    for (let tries = 0; tries < 8; tries++) await expect(one.state()).rejects.toMatchObject(isClear);
    await e1.set({ garbage: 'nfc' });
    await expect(host.openDisk(vm.id, disk.file).then((reader) => reader.read(0, 512))).rejects.toMatchObject(
      isClear,
    );
    await e1.set({ garbage: 'nothing', nfc: false });
    await failsWith(host.openDisk(vm.id, disk.file), 'unreachable');
    await e1.set({ garbage: 'commands' });
    await expect(host.register(`${vm.vmx}.other.vmx`)).rejects.toMatchObject(isClear);
  });

  test('starts more VMs at once than SSH has channels, and says why one does not start', async () => {
    const vms: VmwareVm[] = [];
    for (let index = 0; index < 12; index++) vms.push(await addVm({ name: `many ${index}`, start: false }));
    const large = await addVm({ name: 'large', start: false, vcpus: 9 });
    await e1.set({ vimCmdMs: 1000, freeLicence: true });
    await Promise.all(vms.map(({ id }) => one.start(id)));
    for (const { id } of vms) expect((await e1.vm(id)).on).toBe(true);
    await expect(one.start(large.id)).rejects.toMatchObject({
      info: { kind: 'tool-failed', cause: expect.stringContaining('not enough licenses') as string },
    });
  });

  test('reads a disk that has grown in its new size', async () => {
    const vm = await addVm({ name: 'grows', disks: [{ sizeMiB: 8 }] });
    const first = await freeze(vm, 'a');
    await one.removeSnapshot(vm.id, first.id);
    await e1.growDisk(vm.id, 'scsi0:0', 9 * MiB);
    const { id, disk } = await freeze(vm, 'b');
    await failsWith(one.changedAreas(vm.id, id, disk, first.disk.changeId ?? ''), 'unsupported');
    const reader = await one.openDisk(vm.id, disk.file);
    expect([disk.size, reader.size]).toEqual([9 * MiB, 9 * MiB]);
    await reader.close();
  });

  test('keeps its login while a disk is read', async () => {
    const vm = await addVm({ name: 'long' });
    const { disk } = await freeze(vm, 'a');
    await e1.set({ sessionMs: 1500, answerMs: 300 });
    const logins = (): number => e1.calls().filter((call) => call === 'Login').length;
    const host = another({ keepAlive: 200 });
    const reader = await host.openDisk(vm.id, disk.file);
    const before = logins();
    for (let index = 0; index < 12; index++) await reader.read(index * MiB, MiB);
    await host.state();
    expect(logins()).toBe(before);
  });

  test('a removal of a snapshot goes on without its caller', async () => {
    const vm = await addVm({ name: 'slow removal' });
    const { id } = await freeze(vm, 'a');
    await e1.set({ consolidationMs: 8000, consolidationFails: true });
    const host = another();
    await host.removeSnapshot(vm.id, id);
    await host.close();
    await expect.poll(() => vmOn(one, vm.id)).toMatchObject({ snapshots: [], needsConsolidation: true });
  });

  test.each(['start', 'shutdown'])('a %s waits for the removal of a snapshot', async (action) => {
    const vm = await addVm({ name: `busy at ${action}` });
    await (action === 'start' ? one.powerOff(vm.id) : one.start(vm.id));
    const { id } = await freeze(vm, 'a');
    await e1.set({ consolidationMs: 8000 });
    await one.removeSnapshot(vm.id, id);
    await one[action](vm.id);
    await expect
      .poll(() => vmOn(one, vm.id))
      .toMatchObject({ snapshots: [], power: action === 'start' ? 'on' : 'off' });
  });

  test.each(['snapshot', 'unregister'])('so does a call of %s', async (action) => {
    const vm = await addVm({ name: `busy at ${action}` });
    await one.powerOff(vm.id);
    const { id } = await freeze(vm, 'a');
    await e1.set({ consolidationMs: 8000 });
    await one.removeSnapshot(vm.id, id);
    await one[action](vm.id, 'next', false);
    const after = (await one.state()).vms.find((each) => each.id === vm.id);
    expect(after?.snapshots.map(({ name }) => name)).toEqual(action === 'snapshot' ? ['next'] : undefined);
  });

  test('the process of the agent answers for it, starts again after its death, and ends when idle', async () => {
    const program = join(folder, 'program', 'vmcl.cjs');
    mkdirSync(dirname(program));
    await buildHostProgram(program);
    const started: ChildProcess[] = [];
    const start = (): ChildProcess => {
      const child = fork(program, [hostsCommand], { serialization: 'advanced', execArgv: [] });
      started.push(child);
      return child;
    };
    const vm = await addVm({ name: 'apart' });
    const host = new HostsProcess(start, folder, { idleMs: 3000, silenceMs: 30_000 }).open(
      addressOf(e1),
      login,
    );
    expect(started).toEqual([]);
    const [state, same] = await Promise.all([host.state(), host.state()]);
    expect(same).toBe(state);
    expect((await host.readFile(vm.vmx, MiB)).toString()).toContain('apart');
    await failsWith(host.start('none'), 'not-found');
    const { disk } = await freeze(vm, 'a');
    await e1.set({ cloneMs: 60_000 });
    const stop = new AbortController();
    const to = `${dirname(vm.vmx)}/clone.vmdk`;
    await failsWith(
      host.cloneDisk(disk.file, to, { signal: stop.signal, onShare: () => stop.abort() }),
      'cancelled',
    );
    const interrupted = host.state();
    started[0]?.kill('SIGKILL');
    await failsWith(interrupted, 'unreachable');
    const { sessions } = await e1.counts();
    await host.powerOff(vm.id);
    expect(started).toHaveLength(2);
    expect(await once(started[1] as ChildProcess, 'exit')).toEqual([0, null]);
    expect((await e1.counts()).sessions).toBe(sessions);
    rmSync(dirname(program), { recursive: true });
  });

  test('sends no password to another certificate, and no command to another host key', async () => {
    const pinned = addressOf(e1);
    await e1.changeCertificate();
    const calls = e1.calls().length;
    await failsWith(another({}, pinned).state(), 'host-key-changed');
    expect(e1.calls()).toHaveLength(calls);
    expect(await another({}, pinned).setUp()).toEqual({ certificate: addressOf(e1).certificate });
    await e1.changeHostKey();
    await failsWith(another({}, pinned).setUp(), 'host-key-changed');
  });
});

describe.each([
  ['likely', likely],
  ['unlikely', unlikely],
])('as the embedded hosts, where all is as is %s', (_, facts) => {
  onHostsWith(facts);

  test.each(Object.entries(esxiConformance))('%s', async (_title, run) => {
    const running = run({
      one,
      two,
      facts,
      prefix: own,
      addVm: (name, { settings = {}, ...options }) => e1.addVm({ name, vmx: settings, ...options }),
      set: (traits) => e1.set(traits),
      powerCycle: async () => {
        await e1.powerCut();
        await e1.boot();
        await waitUntil('it answers', () =>
          Promise.all([one.state(), one.list('/tmp')]).then(
            () => true,
            () => false,
          ),
        );
      },
      setStorage: (accessible) => (accessible ? e1.heal() : e1.loseStorage()),
      until: (isDone) => waitUntil('the host has done it', isDone),
    });
    await expect(running).resolves.toBeUndefined();
  });

  test('saves a registration by itself, and measures over SSH what the API will not', async () => {
    const { vmx } = await addVm({ name: 'registered', start: false });
    await two.register(vmx);
    await expect.poll(() => e2.settings().saved?.vms.map((vm) => vm.vmx)).toContain(vmx);
    await e1.set({ freeLicence: true, freeLicenceMeasures: false });
    await another().state();
    await expect
      .poll(() => e1.commands())
      .toContainEqual(['vim-cmd', 'hostsvc/datastore/refresh', 'nfs [1]']);
    await e1.set({ ssh: false });
    const withoutSsh = another();
    await expect.poll(async () => (await withoutSsh.state()).datastores[0]?.freeIsStale).toBe(true);
  });
});
