import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { waitUntil } from '../../../../../test/support/progress.ts';
import { beatFile } from '../../../../contract/cluster/heartbeats.ts';
import { vmMark } from '../../../util/vmMark.ts';
import { heardIn, monotonicMs, viewSchema } from './view.ts';

/** The real script, for two hosts whose roots are folders. The shared folder is on another file system, as it must be. */

const script = join(import.meta.dirname, '../../../../../resources/host/bin/heartbeat');
const uuid = randomUUID();
let base = '';
let shared = '';
const children: ReturnType<typeof spawn>[] = [];

function run(host: string, ...[program = '', ...args]: string[]) {
  const env = { ...process.env, MINIME_HEARTBEAT_ROOT: join(base, host) };
  const child = spawn(program, args, { env });
  children.push(child);
  return child;
}

function write(host: string, path: string, content: unknown) {
  fs.mkdirSync(join(base, host, path, '..'), { recursive: true });
  fs.writeFileSync(join(base, host, path), String(content));
}

beforeEach(() => {
  base = fs.mkdtempSync('/var/tmp/minime-heartbeat-');
  shared = fs.mkdtempSync('/dev/shm/minime-heartbeat-');
  for (const nodeName of ['n1', 'n2']) {
    const quorumDisks = [{ home: 'n1' }, { home: 'n2' }];
    const folder = join(base, nodeName, 'shared');
    const config = {
      nodeName,
      clusterId: 'c',
      quorumDisks,
      sharedFolders: [folder],
      fencing: { method: 'sbd-disk' },
    };
    write(nodeName, 'etc/minime/host.json', JSON.stringify(config));
    write(nodeName, 'etc/minime/cluster.key', 'ab'.repeat(32));
    for (const path of ['run/minime/heartbeats', 'var/lib/minime'])
      fs.mkdirSync(join(base, nodeName, path), { recursive: true });
    fs.symlinkSync(shared, folder);
  }
  fs.copyFileSync('/bin/sleep', join(base, 'sbd'));
  write('n2', 'run/sbd.pid', run('n2', join(base, 'sbd'), '600').pid);
});

afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
  for (const folder of [base, shared]) fs.rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

function startVm() {
  const qemu = run('n2', 'sh', '-c', 'read line', 'qemu', '-uuid', uuid);
  write('n2', 'run/libvirt/qemu/web.pid', qemu.pid);
  return qemu;
}

/** Waits until `listener` hears this of n2. */
async function untilHeard(listener: string, wanted: object) {
  const path = join(base, listener, 'run/minime/heartbeats/0.json');
  await waitUntil(`${listener} hears ${JSON.stringify(wanted)}`, () => {
    if (!fs.existsSync(path)) return false;
    const view = viewSchema.parse(JSON.parse(fs.readFileSync(path, 'utf8')));
    const heard = heardIn(view, monotonicMs()).find(({ host }) => host === 'n2');
    const flat = { ...heard, ...heard?.last };
    return expect.objectContaining(wanted).asymmetricMatch(flat);
  });
}

function unmount() {
  fs.rmSync(join(base, 'n2/shared'));
  fs.mkdirSync(join(base, 'n2/shared'));
}

function mount() {
  fs.rmdirSync(join(base, 'n2/shared'));
  fs.symlinkSync(shared, join(base, 'n2/shared'));
}

it('names the VMs of a host while it lives, and stops with it', async () => {
  run('n1', 'perl', script);
  await untilHeard('n1', { state: 'missing' });
  startVm();
  const n2 = run('n2', 'perl', script);
  await untilHeard('n1', { state: 'beating', vms: 1, marks: [vmMark(uuid)], canBeFenced: true });
  n2.kill('SIGKILL');
  await untilHeard('n1', { state: 'stopped', vms: 1, canBeFenced: true });

  const path = beatFile(shared, 'c', 'n2');
  expect(fs.statSync(path).size).toBe(4096);
  fs.writeFileSync(path, fs.readFileSync(path, 'utf8').replace('"vms":1', '"vms":0'));
  await untilHeard('n1', { state: 'unreadable', cause: 'Its beat is damaged or gone.' });
});

it('lets SBD stop only once the storage says so, however late that storage is', async () => {
  startVm();
  run('n1', 'perl', script);
  run('n2', 'perl', script);
  await untilHeard('n1', { state: 'beating', canBeFenced: true });
  unmount();
  await untilHeard('n2', { state: 'stopped', cause: 'It is not mounted.' });
  const disarm = run('n2', 'perl', script, 'disarm');
  const said = await new Promise((resolve) => disarm.stderr.once('data', resolve));
  expect(String(said)).toContain('SBD keeps running');
  expect(disarm.exitCode).toBeNull();

  mount();
  await waitUntil('SBD may stop', () => disarm.exitCode === 0);
  expect(fs.readFileSync(beatFile(shared, 'c', 'n2'), 'utf8')).toContain('"canBeFenced":false');
  await untilHeard('n1', { state: 'beating', canBeFenced: false });
});

it('lets SBD stop without the storage once no VM runs', async () => {
  const qemu = startVm();
  run('n2', 'perl', script);
  await untilHeard('n2', { state: 'beating', canBeFenced: true });
  unmount();
  const disarm = run('n2', 'perl', script, 'disarm');
  await new Promise((resolve) => disarm.stderr.once('data', resolve));
  qemu.kill();
  await waitUntil('SBD may stop', () => disarm.exitCode === 0);
  expect(fs.readdirSync(join(base, 'n2/shared'))).toEqual([]);
});

it.each([
  ['a symbolic link', fs.symlinkSync],
  ['a hard link', fs.linkSync],
])('does not write through %s in the shared folder', async (_, link) => {
  const image = join(shared, 'web.raw');
  fs.writeFileSync(image, 'data');
  link(image, beatFile(shared, 'c', 'n2'));
  run('n2', 'perl', script);
  await untilHeard('n2', { state: 'stopped' });
  expect(fs.readFileSync(image, 'utf8')).toBe('data');
});

/** Makes a path of n2 fail when it is opened (ELOOP) or read (EIO). Returns what undoes that. */
function spoil(name: string, code: 'ELOOP' | 'EIO') {
  const path = join(base, 'n2', name);
  if (fs.existsSync(path)) fs.renameSync(path, `${path}.good`);
  fs.symlinkSync(code === 'EIO' ? '/proc/self/mem' : path, path);
  return () => fs.renameSync(`${path}.good`, path);
}

it.each([
  ['run/libvirt/qemu', 'ELOOP', { vms: 1 }],
  ['run/libvirt/qemu/web.pid', 'ELOOP', { vms: 1 }],
  ['run/libvirt/qemu/web.pid', 'EIO', { vms: 1 }],
  ['run/minime/sbd-stopping', 'EIO', { canBeFenced: false }],
] as const)('still beats if %s fails with %s, and says %o', async (path, code, beat) => {
  startVm();
  spoil(path, code);
  run('n2', 'perl', script);
  await untilHeard('n2', { state: 'beating' });
  const [, text = ''] = fs.readFileSync(beatFile(shared, 'c', 'n2'), 'utf8').split(' ');
  expect(JSON.parse(text)).toMatchObject(beat);
});

it.each(['run/sbd.pid', 'etc/minime/cluster.key'])('keeps SBD running until %s can be read', async (path) => {
  startVm();
  const mend = spoil(path, 'EIO');
  const disarm = run('n2', 'perl', script, 'disarm');
  const said = await new Promise((resolve) => disarm.stderr.once('data', resolve));
  expect(String(said)).toContain(`${path}: Input/output error`);
  mend();
  await waitUntil('SBD may stop', () => disarm.exitCode === 0);
  expect(fs.readFileSync(beatFile(shared, 'c', 'n2'), 'utf8')).toContain('"canBeFenced":false');
});

// Unlike memory, a disk refuses direct I/O from a buffer that is not aligned.
it.each(['disk', 'Plätte', '存储'])('beats on a disk, in the folder %s', async (name) => {
  const folder = join(base, name);
  fs.mkdirSync(folder);
  fs.writeFileSync(beatFile(folder, 'c', 'n1'), '');
  const config = JSON.parse(fs.readFileSync(join(base, 'n2/etc/minime/host.json'), 'utf8'));
  write('n2', 'etc/minime/host.json', JSON.stringify({ ...config, sharedFolders: [folder] }));
  run('n2', 'perl', script);
  await untilHeard('n2', { state: 'beating', place: folder, canBeFenced: true });
  expect(fs.statSync(beatFile(folder, 'c', 'n2')).size).toBe(4096);
});
