import { createHash, randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it } from 'vitest';
import { disksAt, sampleOvf, sampleVmx } from '../../../vmware/testing/sampleVmx.ts';
import { parseDomain } from '../../adapters/linux/libvirt/definitions/domainXml.ts';
import { mib } from '../testing/sampleRepository.ts';
import { makeUefiDisk, readUefiFile } from '../testing/uefiDisk.ts';
import { seSparseDelta, vmfsSparseDelta } from './testing/deltas.ts';
import {
  descriptor,
  expectRefusal,
  expectSameAs,
  fake,
  from,
  fuzz,
  get,
  imported,
  into,
  makeFolders,
  makeVmdk,
  put,
  run,
  said,
  withFooter,
} from './testing/importFolders.ts';

beforeEach(makeFolders);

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
