import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseXml } from '../../../../util/xml.ts';
import { disksAt, sampleVmx } from '../../../../vmware/testing/sampleVmx.ts';
import { parseDomain } from '../../../adapters/linux/libvirt/definitions/domainXml.ts';
import { hostThingsOf } from '../../../adapters/linux/libvirt/needs/hostThings.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { signingKeys } from '../../targets/repository/key.ts';
import { images, SampleRepository, signal, uuid } from '../../testing/sampleRepository.ts';
import { listenForVms } from '../../testing/servingSocket.ts';
import { makeUefiDisk, readUefiFile } from '../../testing/uefiDisk.ts';
import { restore } from './restore.ts';

it.each([
  ['in-place', false],
  ['in-place', true],
  ['new-vm', false],
] as const)('restores a VMware VM that this host never had: %s, at once: %s', async (kind, instant) => {
  const folder = mkdtempSync(join(tmpdir(), 'minime-vmware-point-'));
  const raw = join(folder, 'raw');
  const grub = randomBytes(5000);
  makeUefiDisk(raw, { mib: 1, bits: 12, label: 'gpt' }, { 'debian/grubx64.efi': grub });
  mkdirSync(join(folder, 'repository'));
  const site = await SampleRepository.create(join(folder, 'repository'));
  const fake = new FakeHost(folder);
  fake.config = undefined;
  // The backup has left out the first disk.
  const vmx = Buffer.from(sampleVmx({ firmware: 'efi', ...disksAt('scsi0:1') }));
  Object.assign(site, { keys: await signingKeys(fake.host), target: 'sdb' });
  site.moreFiles = [{ path: 'vmware/vm.vmx', bytes: vmx }];
  site.disk.write(0, readFileSync(raw));
  const point = await site.backUp();
  const stop = await listenForVms({
    host: fake.host,
    images,
    source: undefined as never,
    boots: undefined as never,
  });
  onTestFinished(async () => {
    await stop();
    rmSync(folder, { recursive: true });
  });

  const options = { format: 'qcow2', instant, onProgress: () => undefined } as const;
  const source = { images, points: [point], point, signal };
  const { vm, disks, notes } = await restore(fake.host, source, { kind, folder, name: 'web' }, options);

  const path = join(folder, 'web-sdb.qcow2');
  const xml = fake.vms.get(vm?.uuid ?? '')?.content.xml ?? '';
  expect(disks.map((disk) => disk.path)).toEqual([path]);
  expect(parseDomain(xml)).toMatchObject({ name: 'web', disks: [{ target: 'sdb', source: { path } }] });
  expect([xml.includes(uuid), xml.includes('00:50:56:aa:bb:01')]).toEqual([
    kind === 'in-place',
    kind === 'in-place',
  ]);
  expect(xml).toMatch(/qemu:commandline.*value="192"/);
  expect(hostThingsOf(parseXml(xml, 'domain'))).toEqual([]);
  expect(notes.join(' ')).toMatch(/is not connected.*copy of GRUBX64.EFI/);
  // This process serves the point, and cannot while it waits for qemu-img.
  if (instant) execFileSync('qemu-img', ['rebase', '-u', '-F', 'raw', '-b', raw, path]);
  execFileSync('qemu-img', ['convert', path, `${raw}.restored`]);
  expect(readUefiFile(`${raw}.restored`, 'BOOT/BOOTX64.EFI').equals(grub)).toBe(true);
  expect(await site.verdicts()).toEqual([true]);
});
