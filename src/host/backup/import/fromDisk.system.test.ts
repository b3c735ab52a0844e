import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { beforeEach, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { memoryIn, type VmImport } from '../../../contract/vmware/vmImport.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { images, mib, signal } from '../testing/sampleRepository.ts';
import { importVm } from './importVm.ts';
import { withSource } from './openSource.ts';
import { checksumOf } from './vhdx.ts';

let from: string;
let into: string;
let fake: FakeHost;

const run = (line: string): string =>
  execFileSync('sh', ['-c', line], { cwd: from, encoding: 'utf8', stdio: 'pipe' });
const put = (name: string, content: string | Uint8Array): void => fs.writeFileSync(join(from, name), content);
const get = (name: string): Buffer => fs.readFileSync(join(from, name));
const convert = (name: string, format: string): string =>
  run(`qemu-img convert -f raw -O ${format} ../raw '${name}'`);

function change(name: string, edit: (content: Buffer) => void): void {
  const content = get(name);
  edit(content);
  put(name, content);
}

const imported = (name: string, wanted: Partial<VmImport> = {}) =>
  importVm(
    { host: fake.host, images },
    { path: join(from, name), folder: into, ...wanted },
    { signal, onProgress: () => undefined },
  );

const expectContent = (raw = '../raw'): void =>
  expect(run(`qemu-img compare -f raw -F qcow2 ${raw} ../into/*-sda.qcow2`)).toContain('identical');

async function expectRefusal(name: string, text: string): Promise<void> {
  const error: unknown = await imported(name).catch((thrown: unknown) => thrown);
  expect(error instanceof MinimeError ? JSON.stringify(error.info) : String(error)).toContain(text);
  expect([fs.readdirSync(into), fake.vms.size]).toEqual([[], 0]);
}

beforeEach(() => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'minime-import-'));
  [from, into] = [join(folder, 'from'), join(folder, 'into')];
  for (const one of [from, into]) fs.mkdirSync(one);
  const content = Buffer.alloc(8 * mib);
  for (const at of [4096, 2 * mib - 70_000, 8 * mib - 200_000]) randomBytes(200_000).copy(content, at);
  content.write('55aa', 510, 'hex');
  put('../raw', content);
  fake = new FakeHost(folder);
  fake.config = undefined;
  return () => fs.rmSync(folder, { recursive: true });
});

it.each([
  ['a.qcow2', 'qcow2 -c'],
  ['cloud.img', 'qcow2'],
  ['a.vmdk', 'vmdk -o subformat=streamOptimized'],
  ['a.vmdk', 'vmdk -o subformat=monolithicFlat'],
  ['a.vhdx', 'vhdx'],
  ['a.VHDX', 'vhdx -o subformat=fixed,block_size=1M'],
  ['a.vhd', 'vpc'],
  ['a.vhd', 'vpc -o subformat=fixed,force_size=on'],
  ['a.vdi', 'vdi'],
  ['a.vdi', 'vdi -o static=on'],
  ['a.raw', 'raw'],
  ['vm-100-disk-0', 'raw'],
])('%s (%s) becomes a VM with the same content', async (name, format) => {
  convert(name, format);
  const { findings, ...vm } = await imported(name);
  expect(vm).toMatchObject({ memory: 2 ** 32, vcpus: 2, isBareDisk: true });
  expect(findings.map(({ id }) => id)).toEqual(['import-hardware-assumed', 'vmware-card-unconnected']);
  expect(JSON.stringify(findings)).not.toContain('VMware');
  expectContent();
});

it('gets the hardware that the admin states', async () => {
  convert('a.qcow2', 'qcow2');
  const networks = { LAN: { kind: 'bridge', name: 'br0' } } as const;
  const { vm } = await imported('', { memory: memoryIn('1.5G'), vcpus: 6, bus: 'virtio', networks });
  expect(fake.vms.get(vm.uuid)?.content.xml).toMatch(
    /<name>a<.*>1572864<\/memory>\s*<vcpu>6<.*bus="virtio".*bridge="br0"\/>\s*<model type="virtio"/s,
  );
});

it("takes the folder of Hyper-V's export, and names the disks that stay behind", async () => {
  run("mkdir 'Virtual Hard Disks' 'Virtual Machines'");
  for (const name of ['files', 'data']) convert(`Virtual Hard Disks/${name}.vhdx`, 'vhdx');
  await expectRefusal('', 'Name the disk that the VM boots from');
  const { findings } = await imported('Virtual Hard Disks/files.vhdx');
  expect(findings.at(-1)).toMatchObject({ severity: 'warning', title: expect.stringContaining('data.vhdx') });
  expectContent();
  run("rm 'Virtual Hard Disks/files.vhdx'");
  expect((await imported('')).vm.name).toBe('data');
});

it('finds the blocks of a VHDX beyond the first 4 GiB', async () => {
  run("qemu-img create -f vhdx -o block_size=1M a.vhdx 9G && qemu-io -c 'write -P 7 8200M 1M' a.vhdx");
  const data = Buffer.alloc(3 * mib);
  await withSource(from, signal, async ({ disks }) => disks[0]?.content?.overlay(data, 8199 * mib));
  expect([data.indexOf(7), data.lastIndexOf(7)]).toEqual([mib, 2 * mib - 1]);
});

it('takes the sectors of a VHD for zeros that were never written', async () => {
  convert('a.vhd', 'vpc');
  change('a.vhd', (content) => content.writeUInt8(0x7f, content.readUInt32BE(1536) * 512 + 1));
  change('../raw', (content) => content.fill(0, 4096, 4608));
  await imported('a.vhd');
  expectContent();
});

it.each([
  ['a.vhdx', 'vhdx', [65_536, 196_608, 3 * mib, 3 * mib + 65_536, 2 * mib]],
  ['a.vhd', 'vpc', [512, 1536]],
  ['a.vdi', 'vdi', [64, 340, 512]],
])('%s is refused if it is cut short, and damage causes no crash', async (name, format, places) => {
  convert(name, `${format}${format === 'vhdx' ? ' -o block_size=1M' : ''}`);
  const whole = get(name);
  put(name, whole.subarray(0, -mib));
  await expectRefusal(name, 'damaged or incomplete');
  put(name, whole);
  const file = fs.openSync(join(from, name), 'r+');
  const edit = fc.tuple(fc.constantFrom(...places), fc.nat(200), fc.nat(255));
  await fc.assert(
    fc.property(fc.array(edit, { minLength: 1, maxLength: 8 }), async (edits) => {
      for (const [place, at, byte] of edits) fs.writeSync(file, Buffer.of(byte), 0, 1, place + at);
      await withSource(from, signal, async ({ disks }) =>
        disks[0]?.content?.overlay(Buffer.alloc(mib), 0),
      ).catch((error: unknown) => (error instanceof MinimeError ? undefined : Promise.reject(error)));
      for (const [place, at] of edits) fs.writeSync(file, whole, place + at, 1, place + at);
    }),
  );
  fs.closeSync(file);
});

it('reads no other file that an image names', async () => {
  run(
    'qemu-img create -f qcow2 -F raw -b ../raw a.qcow2 && qemu-img create -f qcow2 -o data_file=../data b.qcow2 8M',
  );
  await expectRefusal('a.qcow2', 'backing file');
  await expectRefusal('b.qcow2', 'another file');
  const descriptor = (file: string): string =>
    `# Disk DescriptorFile\nversion=1\nCID=1\nparentCID=ffffffff\ncreateType="vmfs"\nRW 16384 VMFS "${file}"\n`;
  put('a.vmdk', descriptor(join(from, '../raw')));
  await expectRefusal('a.vmdk', 'Only files that lie directly there');
  run('cp ../raw secret && ln -s ../raw link.vmdk');
  put('a.vmdk', descriptor('secret'));
  await expectRefusal('a.vmdk', 'does not end in .vmdk');
  put('a.vmdk', descriptor('link.vmdk'));
  await expectRefusal('a.vmdk', 'symbolic link');
});

it('takes a .raw file as it is, whatever its guest has written into it', async () => {
  run('qemu-img create -f qcow2 -F raw -b ../raw a.raw && truncate -s 8M a.raw');
  expect((await imported('a.raw')).findings.at(-1)?.id).toBe('import-format-in-doubt');
  expectContent('a.raw');
});

it('refuses a disk that holds only changes, or lacks the newest', async () => {
  convert('a.vdi', 'vdi');
  change('a.vdi', (content) => content.writeUInt32LE(4, 76));
  await expectRefusal('a.vdi', 'VBoxManage clonemedium');
  convert('a.vhd', 'vpc');
  change('a.vhd', (content) => {
    const footer = content.subarray(-512);
    footer.writeUInt32BE(4, 60);
    footer.writeUInt32BE(footer.readUInt32BE(64) - 1, 64);
  });
  await expectRefusal('a.vhd', 'only the changes');
  convert('a.vhdx', 'vhdx');
  run('cp a.vhdx a_0F3C.avhdx');
  change('a_0F3C.avhdx', (content) => content.writeUInt32LE(2, 3 * mib + 65_536 + 4));
  await expectRefusal('a_0F3C.avhdx', 'only the changes');
  await expectRefusal('a.vhdx', 'That is in a_0F3C.avhdx');
  convert('a.vmdk', 'vmdk');
  run('qemu-img create -f vmdk -F vmdk -b a.vmdk a-000001.vmdk');
  await expectRefusal('a.vmdk', 'That is in a-000001.vmdk');
  await imported('a-000001.vmdk');
  expectContent();
});

it('refuses a VHDX whose log has changes', async () => {
  convert('a.vhdx', 'vhdx');
  change('a.vhdx', (content) => {
    for (const at of [65_536, 131_072]) {
      const header = content.subarray(at, at + 4096).fill(9, 48, 64);
      header.writeUInt32LE(checksumOf(header), 4);
    }
    content.fill(9, mib + 32, mib + 48).write('loge', mib);
  });
  await expectRefusal('a.vhdx', 'It was in use');
});

it.each([
  ['vzdump-qemu-100.vma', 'printf "VMA\\0" >$0', 'vma extract'],
  ['vzdump-qemu-100.vma.zst', 'echo >$0', 'vma extract'],
  ['vm.xva', 'echo >ova.xml && tar -cf $0 ova.xml', 'xe vdi-export'],
  ['image.tar', 'cp ../raw disk.raw && tar -cf $0 disk.raw', 'tar -xf'],
  ['image.img.gz', 'gzip -1 <../raw >$0', 'gzip -d'],
  ['vm.vbox', 'echo >$0', 'VBoxManage export'],
  ['1F2E.vmcx', 'echo >$0', 'Virtual Hard Disks'],
  ['installer.iso', 'cp ../raw $0', 'virt-install'],
  ['a.qed', 'qemu-img create -f qed $0 8M', 'qemu-img convert'],
  ['shadow', 'echo root >$0', 'qemu-img convert'],
])('names the way from %s to a VM', async (name, make, way) => {
  run(make.replace('$0', name));
  await expectRefusal(name, way);
});
