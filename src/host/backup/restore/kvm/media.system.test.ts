import { randomBytes } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { parseXml } from '../../../../util/xml.ts';
import { pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { mediaIn } from '../../sources/libvirt/media/namedMedia.ts';
import { readMedia } from '../../sources/libvirt/media/readMedia.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { signingKeys } from '../../targets/repository/key.ts';
import { images, mib, runner, SampleRepository, signal, uuid } from '../../testing/sampleRepository.ts';
import { type RestoreTo, restore } from './restore.ts';

let folder: string;
let fake: FakeHost;
let site: SampleRepository;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'minime-media-'));
  for (const name of ['repository', 'media', 'disks']) mkdirSync(join(folder, name));
  site = await SampleRepository.create(join(folder, 'repository'));
  fake = new FakeHost(folder);
  fake.config = undefined;
  site.keys = await signingKeys(fake.host);
  return () => rmSync(folder, { recursive: true });
});

function file(name: string, content: Buffer | string = `content of ${name}`): string {
  writeFileSync(join(folder, 'media', name), content);
  return join(folder, 'media', name);
}
const drive = (target: string, path: string, device = 'cdrom', format = 'raw'): string =>
  `<disk type="file" device="${device}"><driver type="${format}"/><source file="${path}"/><target dev="${target}"/></disk>`;
const domain = (devices: string, others = ''): string =>
  `<domain><name>web</name><uuid>${uuid}</uuid>${others}<devices>${drive('vda', '/old/web', 'disk')}${devices}</devices></domain>`;

async function backUp(xml: string): Promise<Source> {
  site.content = { xml, tpm: [] };
  site.moreFiles = (await readMedia(runner, xml, [])).files;
  const point = await site.backUp();
  return { images, points: [point], point, signal };
}

/** The path of each medium of the restored VM, by its name. */
async function restored(source: Source, to: RestoreTo = { kind: 'in-place' }) {
  const options = { format: 'raw', onProgress: () => undefined } as const;
  const { vm, notes } = await restore(fake.host, source, { ...to, folder: join(folder, 'disks') }, options);
  return { paths: pathsIn(fake.vms.get(vm?.uuid ?? '')?.content.xml ?? ''), notes };
}
const pathsIn = (xml: string): Record<string, string> =>
  Object.fromEntries(
    mediaIn(parseXml(xml, 'domain')).map(({ name, source }) => [name, pathOf(source) ?? '']),
  );
const contentsAt = (paths: Record<string, string>) =>
  Object.fromEntries(Object.entries(paths).map(([name, path]) => [name, readFileSync(path, 'latin1')]));

it('brings back every kind of medium that the host has lost', async () => {
  const xml = domain(
    `${drive('sda', file('seed.iso', Buffer.concat([randomBytes(9), Buffer.alloc(mib)])))}${drive('fda', file('key.img'), 'floppy')}
    <interface type="user"><rom file="${file('ipxe.rom')}"/></interface>`,
    `<os>${['kernel', 'initrd', 'dtb', 'shim'].map((tag) => `<${tag}>${file(tag)}</${tag}>`).join('')}
      <acpi><table type="slic">${file('slic.dat')}</table></acpi></os>
    <sysinfo type="fwcfg"><entry name="opt/com.coreos/config" file="${file('a.ign')}"/></sysinfo>
    <qemu:commandline><qemu:arg value="-fw_cfg"/>
      <qemu:arg value="name=opt/org.flatcar-linux/config,file=${file('b,c.ign').replace(',', ',,')}"/></qemu:commandline>`,
  );
  const before = contentsAt(pathsIn(xml));
  expect(Object.keys(before).join(' ')).toBe('sda fda kernel initrd dtb shim acpi0 fwcfg0 rom0 option1');
  const source = await backUp(xml);
  rmSync(join(folder, 'media'), { recursive: true });

  expect(contentsAt((await restored(source)).paths)).toEqual(before);
});

it('keeps a medium that is unchanged, and overwrites none that has changed', async () => {
  const [same, changed] = [file('same.iso'), file('seed.iso', 'monday')];
  const source = await backUp(domain(drive('sda', same) + drive('sdb', changed)));
  file('seed.iso', 'friday');

  const { paths, notes } = await restored(source);

  expect(paths).toEqual({ sda: same, sdb: join(folder, 'disks/web-sdb.iso') });
  expect([contentsAt(paths).sdb, readFileSync(changed, 'utf8')]).toEqual(['monday', 'friday']);
  expect(notes.join()).toContain(`because ${changed} has changed since`);
});

it('gives a new VM a floppy of its own', async () => {
  const source = await backUp(domain(drive('fda', file('key.img'), 'floppy')));
  const { paths } = await restored(source, { kind: 'new-vm', name: 'copy' });
  expect(paths).toEqual({ fda: join(folder, 'disks/copy-fda.img') });
  expect(contentsAt(paths)).toEqual({ fda: 'content of key.img' });
});

it('restores the VM without a medium that is damaged, and says so', async () => {
  const source = await backUp(domain(drive('sda', file('seed.iso'))));
  rmSync(join(folder, 'media'), { recursive: true });
  writeFileSync(join(source.point.folder, 'media/sda.gz'), 'damage');
  const { paths, notes } = await restored(source);
  expect(paths).toEqual({});
  expect(notes.join()).toMatch(/sda is not restored\. media\/sda.gz .* is damaged/);
});

it('leaves no medium if the restore fails', async () => {
  const source = await backUp(domain(drive('sda', file('seed.iso'))));
  rmSync(join(folder, 'media'), { recursive: true });
  fake.host.hypervisor.define = () => Promise.reject(new Error('libvirt has died'));
  await expect(restored(source)).rejects.toThrow('died');
  expect(readdirSync(join(folder, 'disks'))).toEqual([]);
});

it('keeps the smallest media within the limits, and says why each other one is left out', async () => {
  const [installer, configDrive] = [file('installer.iso'), file('config.img')];
  truncateSync(installer, 600 * mib);
  truncateSync(configDrive, 64 * mib);
  const xml = domain(
    [
      drive('sda', file('large.iso', randomBytes(6 * mib))),
      drive('sdb', file('small.iso', randomBytes(3 * mib))),
      drive('sdc', configDrive),
      drive('sdd', installer),
      drive('sde', join(folder, 'gone.iso')),
      drive('sdf', file('seed.qcow2'), 'cdrom', 'qcow2'),
      drive('sdg', file('secret.iso')),
      '<disk type="network" device="cdrom"><source protocol="rbd" name="a/b"/><target dev="sdh"/></disk>',
    ].join(''),
    `<os><loader>/usr/share/OVMF/OVMF_CODE.fd</loader>
      <kernel>${file('vmlinuz')}</kernel><initrd>${file('initrd', randomBytes(9 * mib))}</initrd></os>`,
  );

  const { kept, leftOut, files } = await readMedia(runner, xml, ['sdg']);

  expect(kept).toEqual(['sdc', 'sdb']);
  expect(files.reduce((sum, { bytes }) => sum + bytes.length, 0)).toBeLessThan(3.1 * mib);
  const containing = (text: string): unknown => expect.stringContaining(text);
  expect(Object.fromEntries(leftOut.map(({ target, why }) => [target, why]))).toEqual({
    sda: containing('does not fit into the 8 MiB'),
    sdd: containing('of 600 MiB, and only media up to 128 MiB are kept'),
    sde: containing('cannot be read: There is no such file'),
    sdf: containing('in the format qcow2'),
    sdg: containing('excluded'),
    sdh: containing('no file or device of this host'),
    kernel: containing('of no use without initrd'),
    initrd: containing('does not fit'),
  });
});
