import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { attribute, child, children, parseXml, text } from '../util/xml.ts';
import { domainOf } from './domain.ts';
import { disksAt, sampleMachine, sampleVmx } from './testing/sampleVmx.ts';

function folderWith(files: Record<string, string | Uint8Array>): string {
  const folder = mkdtempSync(join(tmpdir(), 'minime-vmx-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(folder, name), content, { mode: 0o700 });
  return folder;
}

const many = disksAt(...Array.from({ length: 7 }, (_, unit) => [`scsi1:${unit}`, `sata0:${unit}`]).flat());

it.each([
  { ...many, 'scsi1.virtualDev': 'lsisas1068', displayName: 'a/b |22<&>\n', annotation: 'one\ntwo\x01' },
  {
    firmware: 'efi',
    'uefi.secureBoot.enabled': 'TRUE',
    guestOS: 'windows2019srv-64',
    'vm.genid': '1',
    ...many,
  },
  { ...disksAt('ide0:0', 'ide1:0'), 'ide1:0.deviceType': 'cdrom-raw', 'ethernet0.virtualDev': 'vlance' },
])("writes what libvirt's schema accepts (%#)", (changes) => {
  const { xml } = domainOf(sampleMachine(changes), {
    networks: {},
    pathOf: (slot) => `/${slot}`,
    format: 'qcow2',
  });
  const path = join(folderWith({ 'domain.xml': xml }), 'domain.xml');
  expect(() => execFileSync('virt-xml-validate', [path, 'domain'], { stdio: 'pipe' })).not.toThrow();
});

it("reads a .vmx that it has changed as libvirt's own parser does", () => {
  const changes = {
    ...disksAt('scsi0:10', 'scsi0:2'),
    displayName: 'a "b" %25',
    'ethernet0.addressType': 'static',
    'ethernet0.address': '00:50:56:00:00:07',
    'ethernet0.generatedAddress': undefined,
  };
  // libvirt's driver only looks whether Workstation is there.
  const folder = folderWith({
    'web.vmx': sampleVmx(changes),
    vmrun: '#!/bin/sh\necho Total running VMs: 0\n',
    vmware: '#!/bin/sh\necho VMware Workstation 17.0.0 build-1\n',
  });
  const args = ['-c', 'vmwarews:///session', 'domxml-from-native', 'vmware-vmx', join(folder, 'web.vmx')];
  const env = { PATH: `${folder}:${process.env.PATH}`, HOME: folder };
  const theirs = parseXml(execFileSync('virsh', args, { env, encoding: 'utf8' }), 'domain');
  const { name, memory, vcpus, disks, cards } = sampleMachine(changes);
  const devices = (tag: string, part: string, key: string): string[] =>
    children(child(theirs, 'devices'), tag).map((one) => attribute(child(one, part), key));
  expect([name, memory / 1024, vcpus].map(String)).toEqual(
    ['name', 'memory', 'vcpu'].map((tag) => text(child(theirs, tag))),
  );
  expect(disks.map(({ file }) => file)).toEqual(devices('disk', 'source', 'file'));
  expect(cards.map(({ mac }) => mac)).toEqual(devices('interface', 'mac', 'address'));
});
