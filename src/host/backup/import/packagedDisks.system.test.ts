import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it } from 'vitest';
import type { VmImport } from '../../../contract/vmware/vmImport.ts';
import { item, ovfWith, sampleOvf, withoutFirmware } from '../../../vmware/testing/sampleVmx.ts';
import { parseDomain } from '../../adapters/linux/libvirt/definitions/domainXml.ts';
import { mib } from '../testing/sampleRepository.ts';
import { makeUefiDisk } from '../testing/uefiDisk.ts';
import {
  definition,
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
