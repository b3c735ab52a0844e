import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { newVm, vmrunSource } from '../../../../../test/lab/workstation/newVm.ts';
import { waitUntil } from '../../../../../test/support/progress.ts';
import { vmwareCase } from '../../../../../test/support/vmwareCase.ts';
import { MiB } from '../../../../util/units.ts';
import { publicKeyOf } from '../ssh/credentials.ts';
import { workstationHost } from './workstationHost.ts';

/** The adapter with Python, QEMU and the simulated vmrun. A local shell stands for SSH, which the lab has. */

const login = { clusterId: 'c0ffee', clusterKey: randomBytes(32) };
let root = '';
let vms = '';
let machines: ReturnType<typeof machine>[] = [];

function machine(name: string, path = `${root}/bin:/usr/bin`) {
  const env = { PATH: path, VMRUN_MACHINE: `${root.slice(-6)}${name}` };
  const open = async (what) => {
    const process = spawn('/bin/sh', ['-c', `echo Welcome; ${what.command}`], { cwd: root, env });
    process.stdin.on('error', () => undefined);
    const ended = new Promise((resolve) => process.once('close', (code) => resolve({ code, said: '' })));
    return { process, ended, stop: () => process.kill() };
  };
  const address = { name, workstation: { user: 'root', folders: [vms] } };
  const host = workstationHost(address, login, { name, open, close: () => undefined });
  const vmrun = (...given: string[]) =>
    execFileSync(vmrunSource, ['-T', 'ws', ...given], {
      env,
      stdio: given[0] === 'start' ? 'ignore' : 'pipe',
    });
  const all = {
    ...host,
    vmrun,
    names: async () => (await host.state()).vms.map((vm) => `${vm.name} ${vm.power}`),
    cutPower: () => {
      const run = `/tmp/vmware-${process.getuid?.()}-${env.VMRUN_MACHINE}`;
      for (const file of existsSync(run) ? readdirSync(run).filter((one) => one.endsWith('.json')) : []) {
        const { pid } = JSON.parse(readFileSync(`${run}/${file}`, 'utf8'));
        const children = `/proc/${pid}/task/${pid}/children`;
        const qemu = existsSync(children) ? readFileSync(children, 'utf8').trim() : '';
        if (qemu !== '') for (const each of [pid, Number(qemu)]) process.kill(each, 'SIGKILL');
      }
      rmSync(run, { recursive: true, force: true });
    },
  };
  machines.push(all);
  return all;
}

async function added(name: string, path?: string) {
  const one = machine(name, path);
  await one.setUp();
  return one;
}

const vmxOf = (name: string): string => `${vms}/${name}/${name}.vmx`;
const kindOf = (work: Promise<unknown>) => work.then(() => 'done').catch((error) => error.kind ?? error);

beforeEach(() => {
  root = realpathSync(mkdtempSync(`${tmpdir()}/workstation-`));
  vms = `${root}/my VMs`;
  for (const folder of [vms, `${root}/bin`, `${root}/.ssh`]) mkdirSync(folder);
  for (const name of ['vmrun', 'vmware']) symlinkSync(vmrunSource, `${root}/bin/${name}`);
});
afterEach(async () => {
  for (const each of machines) {
    await each.close();
    each.cutPower();
  }
  machines = [];
  rmSync(root, { recursive: true });
});

it.each([
  ['twoGbMaxExtentSparse', 0],
  ['monolithicSparse', 1],
  ['monolithicFlat', 0],
])(
  'reads and hashes a frozen %s disk with %i snapshots of the admin, while the guest writes on',
  async (subformat, own) => {
    const name = `büro 'db' $(x)`;
    const disk = Buffer.concat([Buffer.alloc(512), randomBytes(3 * MiB)], 64 * MiB);
    const uuid = await newVm(vms, name, { content: disk, subformat });
    const a = await added('a');
    const vmx = vmxOf(name);
    const write = (offset: number, byte: number): void => {
      a.vmrun('monitor', vmx, `qemu-io sata0-0 "write -P ${byte} ${offset} 4096"`);
      disk.fill(byte, offset, offset + 4096);
    };
    if (own > 0) a.vmrun('snapshot', vmx, 'mine');
    await a.start(vmx);
    write(MiB + 512, 1);
    write(40 * MiB, 2);
    const taken = await a.snapshot(vmx, 'ours', false);
    const frozen = Buffer.from(disk);
    write(2 * MiB, 3);
    const reader = await a.openDisk(vmx, taken.disks[0].file);
    expect(Buffer.compare(await reader.read(7, 4 * MiB), frozen.subarray(7, 4 * MiB + 7))).toBe(0);
    const sum = execFileSync('sha256sum', { input: frozen.subarray(40 * MiB, 41 * MiB) })
      .toString()
      .slice(0, 64);
    expect((await reader.hashes(40 * MiB, 2 * MiB, MiB)).toString('hex')).toBe(sum + '0'.repeat(64));
    const sparse = [
      { start: 0, length: 4 * MiB },
      { start: 40 * MiB, length: MiB },
    ];
    expect(await reader.allocated()).toEqual(
      subformat === 'monolithicFlat' ? [{ start: 0, length: 64 * MiB }] : sparse,
    );
    await a.removeSnapshot(vmx, taken.id);
    await waitUntil('it is removed', async () => (await a.state()).vms[0].snapshots.length === own);
    expect((await a.state()).vms).toMatchObject([
      {
        uuid,
        name,
        power: 'on',
        hasTools: true,
        snapshots: [{ name: 'mine' }].slice(0, own),
        disks: [{ size: 64 * MiB }],
      },
    ]);
  },
);

it('gives each VM of a shared folder to one host, and follows a start by hand', async () => {
  await newVm(vms, 'web', { content: Buffer.alloc(0) });
  const a = await added('a');
  const b = await added('b');
  expect((await a.state()).datastores[0].id).toBe((await b.state()).datastores[0].id);
  expect([await a.names(), await b.names()]).toEqual([['web off'], []]);
  b.vmrun('start', vmxOf('web'), 'nogui');
  expect([await b.names(), await a.names()]).toEqual([['web on'], []]);
  expect(await kindOf(b.unregister(vmxOf('web')))).toBe('conflict');
  await b.powerOff(vmxOf('web'));
  await b.unregister(vmxOf('web'));
  expect([await a.names(), await b.names()]).toEqual([[], []]);
});

it('removes only the locks of hosts that are off, and the VM keeps its UUID', async () => {
  const uuid = await newVm(vms, 'web', { content: Buffer.alloc(0) });
  const a = await added('a');
  const b = await added('b');
  const vmx = vmxOf('web');
  await a.start(vmx);
  a.cutPower();
  await b.register(vmx);
  expect([await b.takeOver(vmx, []), await b.takeOver(vmx, ['c'])]).toEqual([false, false]);
  expect(await kindOf(b.start(vmx))).toBe('busy');
  expect(await kindOf(b.openDisk(vmx, vmx.replace(/vmx$/, 'vmdk')))).toBe('busy');
  expect(await b.takeOver(vmx, ['a'])).toBe(true);
  await b.start(vmx);
  expect((await b.state()).vms).toMatchObject([{ uuid, power: 'on' }]);
  await b.powerOff(vmx);
  // A machine that Minime does not know has taken it over.
  machine('stranger').vmrun('start', vmx, 'nogui');
  expect(await a.takeOver(vmx, ['a', 'b'])).toBe(false);
});

it('refuses to tell a state that would lack VMs', async () => {
  await newVm(vms, 'web', { content: Buffer.alloc(0) });
  mkdirSync(`${vms}/broken`);
  writeFileSync(vmxOf('broken'), Buffer.from('8b01e73d12ff', 'hex'));
  execFileSync('mkfifo', [`${vms}/broken/pipe.vmx`]);
  const a = await added('a');
  expect((await a.state()).vms.map(({ valid }) => valid)).toEqual([false, false, true]);
  renameSync(vms, `${root}/unmounted`);
  mkdirSync(vms);
  expect(await kindOf(a.state())).toBe('storage');
  rmSync(`${root}/bin/vmrun`);
  writeFileSync(`${root}/bin/vmrun`, '#!/bin/sh\necho Total running VMs: 1\n', { mode: 0o755 });
  expect(await kindOf(machine('b').setUp())).toBe('tool-failed');
});

it.each([
  ['unnoticed', undefined, 'done'],
  ['stopped', true, 'unsupported'],
])(
  'tries to shut down a guest whose Tools are called installed, and are %s',
  async (tools, unconfirmed, outcome) => {
    await newVm(vms, 'web', { content: Buffer.alloc(0), vmx: { 'lab.tools': tools } });
    const a = await added('a');
    await a.start(vmxOf('web'));
    expect(a.vmrun('checkToolsState', vmxOf('web'))).toEqual(
      vmwareCase('tools-state-installed/checkToolsState.txt'),
    );
    const [vm] = (await a.state()).vms;
    expect([vm.hasTools, vm.toolsUnconfirmed]).toEqual([true, unconfirmed]);
    expect(await kindOf(a.shutdown(vmxOf('web')))).toBe(outcome);
    expect(await a.names()).toEqual([outcome === 'done' ? 'web off' : 'web on']);
  },
);

it('tells the UUID of a disk below its snapshot, and why that snapshot stays', async () => {
  await newVm(vms, 'web', { content: Buffer.alloc(0), vmx: { 'lab.keepsSnapshots': 'TRUE' } });
  const uuid = '60 00 C2 91 02 03 04 05-06 07 08 09 0a 0b 0c 0d';
  const descriptor = `${vms}/web/web.vmdk`;
  writeFileSync(descriptor, `${readFileSync(descriptor, 'utf8').replaceAll('\0', '')}ddb.uuid = "${uuid}"\n`);
  const a = await added('a');
  const { id } = await a.snapshot(vmxOf('web'), 'ours', false);
  expect((await a.state()).vms[0].disks).toMatchObject([{ uuid, file: expect.stringContaining('-000001') }]);
  await expect(a.removeSnapshot(vmxOf('web'), id)).rejects.toMatchObject({
    info: { cause: expect.stringContaining('not enough space') },
  });
});

it('shows a write to any file of a disk, also below a snapshot and with the old mtime', async () => {
  await newVm(vms, 'web', { content: Buffer.alloc(MiB), subformat: 'monolithicFlat' });
  const a = await added('a');
  a.vmrun('snapshot', vmxOf('web'), 'mine');
  const { file } = (await a.state()).vms[0].disks[0];
  const before = await a.diskFiles(file);
  expect(before.files[0].fileSystem).toBe(statfsSync(file).type);
  expect(await a.diskFiles(file)).toEqual(before);
  const write = 'set -- *-flat.vmdk; touch -r "$1" time; printf x 1<>"$1"; touch -r time "$1"';
  execFileSync('sh', ['-ec', write], { cwd: `${vms}/web` });
  expect(await a.diskFiles(file)).not.toEqual(before);
});

it('says which program is missing', async () => {
  await expect(added('a', '/usr/bin')).rejects.toThrow('a has no vmrun');
  await expect(added('b', `${root}/bin`)).rejects.toThrow('b cannot run python3');
});

it('writes a disk that QEMU reads, removes only its own folders, and leaves nothing behind', async () => {
  const keys = `${root}/.ssh/authorized_keys`;
  writeFileSync(keys, `ssh-ed25519 AAAA mine\n${publicKeyOf(login)}\n`);
  const a = await added('a');
  const own = `${vms}/minime-c0ffee-restore`;
  const data = randomBytes(MiB);
  await a.makeFolder(own);
  const writer = await a.createDisk(`${own}/new.vmdk`, 2 * MiB);
  await writer.write(MiB, data);
  await writer.close();
  execFileSync('qemu-img', ['convert', '-Oraw', `${own}/new.vmdk`, `${root}/new.raw`]);
  expect(Buffer.compare(readFileSync(`${root}/new.raw`), Buffer.concat([Buffer.alloc(MiB), data]))).toBe(0);
  expect(await kindOf(a.createDisk(`${own}/new.vmdk`, MiB))).toBe('conflict');
  for (const other of [vms, `${vms}/web`, `${own}/..`, `${root}/minime-c0ffee-x`])
    expect(await kindOf(a.removeOwnFolder(other))).toBe('not-permitted');
  await a.removeOwnFolder(own);
  await a.tearDown();
  expect([readdirSync(vms), readFileSync(keys, 'utf8')]).toEqual([[], 'ssh-ed25519 AAAA mine\n']);
});
