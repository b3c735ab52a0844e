import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import type { VmImport } from '../../../contract/vmware/vmImport.ts';
import {
  disksAt,
  item,
  ovfWith,
  sampleOvf,
  sampleVmx,
  withoutFirmware,
} from '../../../vmware/testing/sampleVmx.ts';
import { parseDomain } from '../../adapters/linux/libvirt/definitions/domainXml.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { images, mib, signal } from '../testing/sampleRepository.ts';
import { makeUefiDisk, readUefiFile } from '../testing/uefiDisk.ts';
import { type ImportOptions, importVm } from './importVm.ts';
import { withSource } from './openSource.ts';
import { seSparseDelta, vmfsSparseDelta } from './testing/deltas.ts';

let from: string;
let into: string;
let fake: FakeHost;

const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { cwd: from, encoding: 'utf8', stdio: 'pipe' });
const put = (name: string, content: string | Uint8Array): void => fs.writeFileSync(join(from, name), content);
const get = (name: string): Buffer => fs.readFileSync(join(from, name));
const makeVmdk = (name: string, subformat: string): string =>
  run('qemu-img', 'convert', '-O', 'vmdk', '-o', `subformat=${subformat}`, '../raw', name);
const descriptor = (type: string, extent: string, more = 'CID=1\nparentCID=ffffffff'): string =>
  `# Disk DescriptorFile\nversion=1\n${more}\ncreateType="${type}"\nRW 16384 ${extent}\n`;

function withFooter(stream: Buffer): Buffer {
  const footer = Buffer.concat([Buffer.alloc(512), stream.subarray(0, 512), Buffer.alloc(512)]);
  footer.writeUInt32LE(3, 12);
  stream.writeBigInt64LE(-1n, 56);
  return Buffer.concat([stream, Buffer.alloc(-stream.length & 511), footer]);
}

const imported = (wanted: Partial<VmImport> = {}, options: Partial<ImportOptions> = {}) =>
  importVm(
    { host: fake.host, images },
    { path: from, folder: into, ...wanted },
    { signal, onProgress: () => undefined, ...options },
  );
const expectSameAs = (name: string): void =>
  expect(run('qemu-img', 'compare', name, join(into, 'web-sda.qcow2'))).toContain('identical');

const said = async (importing: ReturnType<typeof imported>): Promise<string> =>
  (await importing).findings.map(({ title }) => title).join('\n');
const definition = (): string => [...fake.vms.values()][0]?.content.xml ?? '';

async function expectRefusal(text: string, importing: Promise<unknown> = imported()): Promise<void> {
  const error: unknown = await importing.catch((thrown: unknown) => thrown);
  expect(error instanceof MinimeError ? JSON.stringify(error.info) : String(error)).toContain(text);
  expect([fs.readdirSync(into), fake.vms.size]).toEqual([[], 0]);
}

beforeEach(() => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'minime-import-'));
  [from, into] = [join(folder, 'from'), join(folder, 'into')];
  for (const one of [from, into]) fs.mkdirSync(one);
  const content = Buffer.alloc(8 * mib);
  for (const at of [0, 2 * mib - 70_000, 8 * mib - 200_000]) randomBytes(200_000).copy(content, at);
  put('../raw', content);
  fake = new FakeHost(folder);
  fake.config = undefined;
  return () => fs.rmSync(folder, { recursive: true });
});

/** Reads a VM whose file has some bytes changed, among its first `within`. */
async function fuzz(name: string, within: number): Promise<void> {
  const whole = get(name);
  const place = fc.oneof(fc.nat(160), fc.nat(within));
  await fc.assert(
    fc.property(fc.array(fc.tuple(place, fc.nat(255)), { minLength: 1, maxLength: 5 }), async (edits) => {
      const damaged = Buffer.from(whole);
      for (const [at, byte] of edits) damaged[at] = byte;
      put(name, damaged);
      const reading = withSource(from, signal, async ({ disks }) =>
        disks[0]?.content?.overlay(Buffer.alloc(mib), 0),
      );
      await reading.catch((error: unknown) =>
        error instanceof MinimeError ? undefined : Promise.reject(error),
      );
    }),
  );
}

describe('a folder with a .vmx', () => {
  beforeEach(() => put('web.vmx', sampleVmx()));

  it.each(['monolithicSparse', 'monolithicFlat', 'twoGbMaxExtentSparse', 'streamOptimized'])(
    'becomes a VM with the content of a %s disk',
    async (subformat) => {
      makeVmdk('WEB.vmdk', subformat);
      const { vm } = await imported({ networks: { 'VM Network': { kind: 'bridge', name: 'br0' } } });
      expectSameAs('../raw');
      expect(fs.statSync(join(into, 'web-sda.qcow2')).size).toBeLessThan(2 * mib);
      expect(parseDomain(fake.vms.get(vm.uuid)?.content.xml ?? '')).toMatchObject({
        uuid: '02014d56-0403-0605-0708-090a0b0c0d0e',
        nics: [{ kind: 'bridge', bridge: 'br0' }],
      });
    },
  );

  it('merges the snapshots of Workstation, unless one does not fit', async () => {
    makeVmdk('base.vmdk', 'twoGbMaxExtentSparse');
    run(
      'qemu-img',
      'create',
      '-f',
      'vmdk',
      '-o',
      'zeroed_grain=on',
      '-F',
      'vmdk',
      '-b',
      'base.vmdk',
      'web.vmdk',
    );
    run('qemu-io', '-c', 'write -P 7 1000k 1200k', '-c', 'write -z 64k 64k', 'web.vmdk');
    const base = get('base.vmdk');
    put('base.vmdk', base.toString().replace(/^CID=.*/m, 'CID=1'));
    await expectRefusal('was changed after this snapshot');
    put('base.vmdk', base);
    expect((await imported()).disks).toMatchObject([{ snapshots: 1 }]);
    expectSameAs('web.vmdk');
  });

  it.each([
    ['vmfsSparse', vmfsSparseDelta, 512],
    ['seSparse', seSparseDelta, 4096],
  ])("reads ESXi's %s snapshots as QEMU does, and survives damaged ones", async (type, delta, grain) => {
    fs.copyFileSync(join(from, '../raw'), join(from, 'base-flat.vmdk'));
    put('base.vmdk', descriptor('vmfs', 'VMFS "base-flat.vmdk"'));
    const parent = 'CID=2\nparentCID=1\nparentFileNameHint="base.vmdk"';
    put('web.vmdk', descriptor(type, `${type.toUpperCase()} "delta.vmdk"`, parent));
    put(
      'delta.vmdk',
      delta(16_384, new Map([9, 10, 3, 4].map((at) => [at, at === 4 ? undefined : randomBytes(grain)]))),
    );
    await imported();
    expectSameAs('web.vmdk');
    await fuzz('delta.vmdk', 2700);
  });

  it.each(['monolithicSparse', 'streamOptimized'])(
    'refuses a %s disk that is cut short or damaged',
    async (subformat) => {
      makeVmdk('web.vmdk', subformat);
      const whole = get('web.vmdk');
      put('web.vmdk', whole.subarray(0, -150_000));
      await expectRefusal('damaged or incomplete');
      put('web.vmdk', whole);
      await fuzz('web.vmdk', 16_000);
    },
  );

  it('reads no file outside its folder', async () => {
    for (const path of ['../raw', join(from, '../raw')]) {
      put('web.vmdk', descriptor('vmfs', `VMFS "${path}"`));
      await expectRefusal('which is not in');
    }
    fs.symlinkSync('../raw', join(from, 'raw'));
    await expectRefusal('symbolic link');
  });

  it('takes only .vmdk files as data, and lists what it reads and what not', async () => {
    for (const name of ['.private-notes', 'web-flat.vmdk', 'web.nvram', 'vmware.log'])
      put(name, get('../raw'));
    put('web.vmdk', descriptor('vmfs', 'FLAT ".private-notes" 0'));
    await expectRefusal('does not end in .vmdk');
    put('web.vmdk', descriptor('vmfs', 'FLAT "web-flat.vmdk" 0'));
    const { disks, findings } = await imported({}, { preview: true });
    expect(disks[0]?.files).toEqual(['web.vmdk', 'web-flat.vmdk']);
    expect(findings.at(-1)?.title).toBe('web does not get these files: .private-notes, web.nvram.');
  });

  it('limits the extents of all disks together', async () => {
    const slots = Array.from({ length: 17 }, (_, unit) => `scsi0:${unit}`);
    put('web.vmx', sampleVmx(disksAt(...slots)));
    for (const slot of slots)
      put(`${slot.replace(':', '-')}.vmdk`, descriptor('vmfs', 'ZERO') + 'RW 1 ZERO\n'.repeat(4095));
    await expectRefusal('more than 65536 extents');
  });

  it('may be a template, with very long notes', async () => {
    fs.rmSync(join(from, 'web.vmx'));
    makeVmdk('web.vmdk', 'monolithicSparse');
    put('web.vmtx', Buffer.concat([sampleVmx(), Buffer.from(`annotation = "${'|22'.repeat(345_000)}"`)]));
    expect(await said(imported())).toContain('annotation after 16384 characters');
    expectSameAs('../raw');
  });

  it.each(['/iso/elsewhere.iso', 'link.iso', 'notes'])(
    'names the CD %s, and does without it',
    async (file) => {
      makeVmdk('web.vmdk', 'monolithicSparse');
      put('notes', 'private');
      fs.symlinkSync('notes', join(from, 'link.iso'));
      put(
        'web.vmx',
        sampleVmx({ ...disksAt('sata0:0'), 'sata0:0.deviceType': 'cdrom-image', 'sata0:0.fileName': file }),
      );
      expect(await said(imported())).toContain(`${file} is not in a drive`);
      expect(fs.readdirSync(into)).toEqual(['web-sda.qcow2']);
    },
  );

  it('leaves a card unconnected if the admin says so', async () => {
    makeVmdk('web.vmdk', 'monolithicSparse');
    const { cards } = await imported({
      networks: { 'VM Network': { kind: 'bridge', name: 'br0' } },
      unconnected: ['VM Network'],
    });
    expect(cards).toMatchObject([{ to: undefined }]);
  });

  it('refuses two disks with one name, a chain without an end, and a device', async () => {
    put('web.vmdk', descriptor('vmfs', 'ZERO', 'CID=1\nparentCID=1\nparentFileNameHint="web.vmdk"'));
    await expectRefusal('one file twice');
    put('web.vmdk', descriptor('vmfsRawDeviceMap', 'VMFSRDM "lun.vmdk"'));
    await expectRefusal('not in files');
    makeVmdk('web.vmdk', 'monolithicSparse');
    put('web.vmx', sampleVmx({ ...disksAt('scsi0:1'), 'scsi0:1.fileName': '/vmfs/volumes/b/web/web.vmdk' }));
    await expectRefusal('two files that are called web.vmdk');
  });

  it('refuses a VM that runs, is suspended, or is written meanwhile', async () => {
    makeVmdk('web.vmdk', 'monolithicSparse');
    await expectRefusal(
      'changed during',
      imported({}, { onProgress: () => fs.utimesSync(join(from, 'web.vmdk'), 1, 1) }),
    );
    put('web.vmx', sampleVmx({ 'checkpoint.vmState': 'web.vmss' }));
    await expectRefusal('suspended');
    fs.mkdirSync(join(from, 'web.vmdk.lck'));
    put('web.vmdk.lck/M1.lck', '');
    await expectRefusal('is running');
  });

  it('leaves nothing after a preview, a cancellation, a refusal of libvirt or a lack of room', async () => {
    makeVmdk('web.vmdk', 'monolithicSparse');
    expect((await imported({}, { preview: true })).findings).toMatchObject([
      { id: 'vmware-card-unconnected' },
    ]);
    await expectRefusal(
      'no network card on',
      imported({ networks: { typo: { kind: 'bridge', name: 'br0' } } }),
    );
    const stop = new AbortController();
    await expectRefusal('aborted', imported({}, { signal: stop.signal, onProgress: () => stop.abort() }));
    fake.host.hypervisor.define = () => Promise.reject(new Error('refused'));
    await expectRefusal('refused');
    run('mount', '-t', 'tmpfs', '-o', 'size=2000m', 'tmpfs', into);
    await expectRefusal('too little room').finally(() => run('umount', into));
  });

  it('never replaces a VM, but makes a copy', async () => {
    makeVmdk('web.vmdk', 'monolithicSparse');
    await imported();
    await expect(imported({ name: 'two' })).rejects.toThrow('exists already');
    await expect(imported({ asCopy: true })).rejects.toThrow('There is a file');
    expect((await imported({ name: 'two', asCopy: true })).cards).toMatchObject([{ mac: undefined }]);
    expect(fake.vms.size).toBe(2);
  });

  it('gives a UEFI guest the loader that it lacks', async () => {
    const grub = randomBytes(5000);
    const raw = join(from, '../raw');
    fs.rmSync(raw);
    makeUefiDisk(raw, { mib: 1, bits: 12, label: 'gpt' }, { 'debian/grubx64.efi': grub });
    makeVmdk('web.vmdk', 'monolithicSparse');
    put('web.vmx', sampleVmx({ firmware: 'efi' }));
    expect((await imported()).findings.at(-1)?.id).toBe('vmware-boot-loader-copied');
    run('qemu-img', 'convert', join(into, 'web-sda.qcow2'), raw);
    expect(readUefiFile(raw, 'BOOT/BOOTX64.EFI').equals(grub)).toBe(true);
  });
});

describe('an export', () => {
  const disk = `web ${'long '.repeat(25)}.vmdk`;
  const pack = (...options: string[]): void => {
    const sum = (name: string): string =>
      `SHA256(${name})= ${createHash('sha256').update(get(name)).digest('hex')}\n`;
    if (!fs.existsSync(join(from, 'web.mf'))) put('web.mf', sum('web.ovf') + sum(disk));
    run('tar', '-cPf', 'web.ova', '--remove-files', ...options, 'web.ovf', 'web.mf', disk);
  };

  beforeEach(() => {
    makeVmdk(disk, 'streamOptimized');
    put('web.ovf', sampleOvf(`ovf:href="${encodeURIComponent(disk)}"`));
  });

  it.each(['gnu', 'posix'])('is read from a %s archive, whatever paths that has', async (format) => {
    pack(`--format=${format}`, '--transform=s,^,../,');
    const { disks, findings } = await imported({ path: join(from, 'web.ova') });
    expectSameAs('../raw');
    expect(disks.map(({ size }) => size)).toEqual([8 * mib, mib]);
    expect(findings.map(({ id }) => id)).toEqual(['vmware-card-unconnected']);
    expect(fs.readdirSync(join(from, '..')).filter((name) => name.startsWith('web'))).toEqual([]);
    await fuzz('web.ova', 8000);
  });

  it('is read as VMware writes it, with the place of its directory at the end', async () => {
    put(disk, withFooter(get(disk)));
    await imported();
    expectSameAs(disk);
    put(disk, gzipSync(get(disk)));
    await imported({ name: 'packed' });
    expect(run('qemu-img', 'compare', '../raw', '../into/packed-sda.qcow2')).toContain('identical');
  });

  it('is refused if a checksum is wrong', async () => {
    put('web.mf', `SHA1(${disk})= ${'0'.repeat(40)}\n`);
    pack();
    await expectRefusal('not the one in the manifest');
  });

  it('may have a disk that is compressed and in chunks', async () => {
    const packed = gzipSync(get(disk));
    put('web.ovf', sampleOvf('ovf:href="d.gz" ovf:compression="gzip" ovf:chunkSize="9000"'));
    put('d.gz.000000000', packed.subarray(0, 9000));
    await expectRefusal('gzip');
    put('d.gz.000000001', packed.subarray(9000));
    await imported();
    expectSameAs('../raw');
    expect(fs.readdirSync(into)).toEqual(['web-sda.qcow2', 'web-sdb.qcow2']);
  });
});

describe('the disk of a package', () => {
  const convert = (...options: string[]): string => run('qemu-img', 'convert', ...options, '../raw', 'disk');
  const pack = (...options: string[]): string =>
    run('tar', '-cf', 'web.tar', '--remove-files', ...options, ...fs.readdirSync(from));
  const rawOvf = (more = ''): string =>
    sampleOvf(`ovf:href="disk" ${more}`).replace('ovf:fileRef', 'ovf:format="raw" $&');

  beforeEach(() => put('web.ovf', sampleOvf('ovf:href="disk"')));

  it.each([
    '-c',
    '-o compat=0.10',
    '-c -o cluster_size=512',
    '-c -o cluster_size=2M',
    '-o preallocation=metadata',
    '-o extended_l2=on,cluster_size=16k',
    '-o extended_l2=on,cluster_size=2M',
    '-c -o extended_l2=on',
  ])('may be a qcow2 image (%s)', async (options) => {
    convert('-O', 'qcow2', ...options.split(' '));
    run('qemu-img', 'snapshot', '-c', 'before', 'disk');
    run('qemu-io', '-c', 'write -P 7 3000k 1200k', '-c', 'write -z 64k 64k', 'disk');
    put('../expected', get('disk'));
    pack();
    expect(await said(imported())).toContain('without its snapshots');
    expectSameAs('../expected');
  });

  it.each([
    ['-f qcow2 -F raw -b ../raw', 'builds on a backing file'],
    ['-f qcow2 -o data_file=../data', 'takes its data from another file'],
    ['-f qcow2 -o compression_type=zstd', 'zstd'],
    ['-f qed', 'format is QED'],
  ])('is refused with the reason (%s)', async (options, reason) => {
    run('qemu-img', 'create', ...options.split(' '), 'disk', '8M');
    await expectRefusal(reason);
  });

  it.each(['vdi', 'vhdx', 'vpc -o force_size=on'])('may have the format %s, also packed', async (format) => {
    convert('-O', ...format.split(' '));
    await imported({}, { preview: true });
    put('disk', gzipSync(get('disk')));
    await imported();
    expectSameAs('../raw');
  });

  it('is refused if it is cut short or damaged', async () => {
    convert('-O', 'qcow2', '-c', '-o', 'cluster_size=1k');
    put('disk', get('disk').subarray(0, -70_000));
    await expectRefusal('damaged or incomplete');
    await fuzz('disk', 6000);
    put('web.ovf', rawOvf(`ovf:size="${8 * mib}"`));
    put('disk', get('../raw').subarray(0, mib));
    pack();
    await expectRefusal('damaged or incomplete');
  });

  it('may be raw, whatever its guest has written into it, but not any file of a folder', async () => {
    run('qemu-img', 'create', '-f', 'qcow2', '-F', 'raw', '-b', '../raw', 'disk');
    fs.truncateSync(join(from, 'disk'), 8 * mib);
    put('../expected', get('disk'));
    put('web.ovf', rawOvf());
    await expectRefusal('does not end in .raw or .img');
    pack();
    await imported();
    expect(run('qemu-img', 'compare', '-f', 'raw', '../expected', '../into/web-sda.qcow2')).toContain(
      'identical',
    );
  });

  it.each(['gnu', 'posix'])('is refused as a sparse member of a %s archive', async (format) => {
    convert('-O', 'raw');
    put('web.ovf', rawOvf());
    pack('--sparse', `--format=${format}`);
    await expectRefusal('has sparse files');
  });

  it('may lie among files that are sparse or have one name, as the padding of oVirt has', async () => {
    convert('-O', 'qcow2');
    put('pad', '');
    run('truncate', '-s', '9M', 'holes');
    run('qemu-io', '-f', 'raw', ...[1, 2, 3, 4, 5, 6].flatMap((at) => ['-c', `write ${at}M 4k`]), 'holes');
    const tar = (...names: string[]): Partial<VmImport> => {
      run('tar', '-cSf', 'web.ova', '--hard-dereference', 'web.ovf', ...names);
      return { path: join(from, 'web.ova') };
    };
    put('disk', get('disk'));
    await expectRefusal('two files disk', imported(tar('disk', 'disk')));
    expect(await said(imported(tar('pad', 'holes', 'pad', 'disk')))).toContain('these files: pad, holes.');
    expectSameAs('../raw');
  });

  it('is raw if oVirt says so, and may then lack its end', async () => {
    put('web.ovf', rawOvf().replace('"raw"', '"vmdk.html#sparse" ovf:volume-format="RAW"'));
    put('disk', get('../raw').subarray(0, mib));
    pack();
    expect(await said(imported())).toContain('disk is smaller than the .ovf says');
    fs.truncateSync(join(from, '../raw'), mib);
    expectSameAs('../raw');
  });

  it('shows more of its header than the mark before it is unpacked', async () => {
    const preview = (content: Buffer): ReturnType<typeof imported> => {
      put('disk', gzipSync(Buffer.concat([content, Buffer.alloc(3 * mib, 'y')])));
      return imported({}, { preview: true });
    };
    await expectRefusal('not the header of a VMDK', preview(Buffer.from('KDMV')));
    await expectRefusal('not the header of a VMDK', preview(Buffer.from('# Disk DescriptorFile')));
    run('qemu-img', 'create', '-f', 'qcow2', '-F', 'raw', '-b', '../raw', 'disk');
    await expectRefusal('backing file', preview(get('disk')));
    run('qemu-img', 'create', '-f', 'qcow2', 'disk', '20M');
    expect((await preview(get('disk'))).disks[0]?.size).toBe(20 * mib);
  });

  it('may be a packed descriptor', async () => {
    makeVmdk('d.vmdk', 'monolithicFlat');
    put('disk', gzipSync(get('d.vmdk')));
    expect((await imported()).disks[0]?.files).toEqual(['disk', 'd-flat.vmdk']);
    expectSameAs('../raw');
  });

  it.each([false, true])(
    'may be a packed snapshot of another file (with a footer: %s)',
    async (hasFooter) => {
      makeVmdk('base.vmdk', 'monolithicFlat');
      run(
        'qemu-img',
        'create',
        '-f',
        'vmdk',
        '-o',
        'subformat=streamOptimized',
        '-F',
        'vmdk',
        '-b',
        'base.vmdk',
        'disk',
      );
      run('qemu-io', '-c', 'write -P 7 64k 64k', 'disk');
      put('../raw', get('../raw').fill(7, 65_536, 131_072));
      put('disk', gzipSync(hasFooter ? withFooter(get('disk')) : get('disk')));
      put('web.mf', `SHA1(base-flat.vmdk)= ${'0'.repeat(40)}\n`);
      await expectRefusal('not the one in the manifest');
      fs.rmSync(join(from, 'web.mf'));
      expect((await imported()).disks[0]?.files).toEqual(['disk', 'base.vmdk', 'base-flat.vmdk']);
      expectSameAs('../raw');
    },
  );

  it('is not read where it only grows', async () => {
    convert('-O', 'qcow2');
    put(
      'web.ovf',
      get('web.ovf')
        .toString()
        .replace('1048576', String(2 ** 36)),
    );
    const shares: unknown[] = [];
    await imported({}, { onProgress: ({ share }) => shares.push(share) });
    expect(shares.length).toBeLessThan(10);
    expect(shares.at(-1)).toBe(1);
  });

  function exportFromVirtualBox(): void {
    const VirtualSystem = `<vbox:Machine uuid="{7c1f0a52-3d6e-4b19-9a40-52e8c1d07b33}"><Hardware><Network>
      <Adapter enabled="true" MACAddress="080027010203"/></Network></Hardware></vbox:Machine>`;
    put('web.ovf', ovfWith({ VirtualSystem }, get('web.ovf').toString()));
    makeVmdk('disk', 'streamOptimized');
  }

  it('makes a copy of the second of two imports that were previewed before either began', async () => {
    exportFromVirtualBox();
    const newUuid = (await imported({}, { preview: true })).vm.uuid;
    for (const name of ['one', 'two']) await imported({ name }, { newUuid });
    expect(fake.vms.size).toBe(2);
  });

  it('makes a copy of the later of two imports that run side by side', async () => {
    exportFromVirtualBox();
    let turn: Promise<unknown> = Promise.resolve();
    fake.host.exclusively = (what, work) => (what === 'import' ? (turn = turn.then(work)) : work());
    const both = await Promise.all(['one', 'two'].map((name) => imported({ name })));
    expect(both.flatMap(({ cards }) => cards[0]?.mac ?? [])).toEqual(['08:00:27:01:02:03']);
    expect(new Set(both.map(({ vm }) => vm.uuid))).toEqual(new Set(fake.vms.keys()));
  });

  it("makes a copy when VirtualBox's export is imported again", async () => {
    exportFromVirtualBox();
    expect((await imported()).cards).toMatchObject([{ mac: '08:00:27:01:02:03' }]);
    const second = imported({ name: 'two' });
    expect(await said(second)).toContain('two gets a new UUID and new MAC addresses');
    expect([fake.vms.size, (await second).cards[0]?.mac]).toEqual([2, undefined]);
  });

  it('is never that of another VM', async () => {
    convert('-O', 'qcow2');
    await imported();
    for (const vm of fake.vms.values()) vm.spec = { ...vm.spec, disks: parseDomain(definition()).disks };
    put('../into/other.ovf', sampleOvf('ovf:href="web-sda.qcow2"'));
    await expect(imported({ path: into, name: 'other' })).rejects.toThrow('which is a disk of');
    const withSnapshot = definition().replace(
      /<source file="[^>]*>/,
      '<source file="/top"/><backingStore>$&</backingStore>',
    );
    for (const vm of fake.vms.values()) vm.spec = { ...vm.spec, disks: parseDomain(withSnapshot).disks };
    await expect(imported({ path: into, name: 'other' })).rejects.toThrow('which is a disk of');
  });

  it('is unpacked only if its header fits, and its zeros take no room', async () => {
    put('disk', gzipSync(Buffer.alloc(64 * mib)));
    await expectRefusal('begins like no disk image', imported({}, { preview: true }));
    put('web.ovf', rawOvf());
    pack();
    run('mount', '-t', 'tmpfs', '-o', 'size=2060m', 'tmpfs', into);
    expect((await imported().finally(() => run('umount', into))).disks).toHaveLength(2);
  });

  it('boots before the CD, which comes along; other files are named', async () => {
    const iso = randomBytes(20_480);
    const References = '<File ovf:id="cd" ovf:href="setup.iso"/><File ovf:id="x" ovf:href="absent.flp"/>';
    const VirtualHardwareSection = item({ ResourceType: '15', HostResource: 'ovf:/file/cd' });
    put('web.ovf', ovfWith({ References, VirtualHardwareSection }, get('web.ovf').toString()));
    convert('-O', 'qcow2');
    put('setup.iso', iso);
    put('README', 'Read me.');
    pack();
    expect(await said(imported())).toContain('does not get these files: absent.flp, README.');
    expect(get('../into/web-sdc.iso').equals(iso)).toBe(true);
    expect(definition()).toMatch(/web-sda.qcow2.*boot order="1".*"cdrom".*web-sdc.iso.*boot order="2"/s);
  });

  describe('decides the firmware', () => {
    beforeEach(() => {
      makeUefiDisk(
        join(from, 'd.img'),
        { mib: 1, bits: 12, label: 'gpt' },
        { 'debian/grubx64.efi': randomBytes(5000) },
      );
      put('web.ovf', withoutFirmware(sampleOvf('ovf:href="d.img"')));
    });

    it('also if it is packed', async () => {
      put('d.img', gzipSync(get('d.img')));
      expect(await said(imported({}, { preview: true }))).toContain('only once the disk is unpacked');
      expect(await said(imported())).toMatch(/gets UEFI, since.*a copy of GRUBX64/s);
      expect(definition()).toContain('firmware="efi"');
    });

    it('for a BIOS only if the code in its first sector has a partition', async () => {
      put('d.img', get('d.img').fill(0x90, 0, 400));
      expect((await imported({}, { preview: true })).firmware).toBe('efi');
      execFileSync('sfdisk', ['-aq', join(from, 'd.img')], {
        input: 'size=64, type=21686148-6449-6E6F-744E-656564454649',
      });
      expect(await said(imported({}, { preview: true }))).toContain('gets a BIOS. Its disk can also');
    });

    it('unless the files or the admin name one', async () => {
      put('web.ovf', sampleOvf('ovf:href="d.img"'));
      expect(await said(imported({}, { preview: true }))).toContain('gets a BIOS, but its disk');
      await imported({ firmware: 'efi' });
      expect(definition()).toContain('firmware="efi"');
    });
  });
});
