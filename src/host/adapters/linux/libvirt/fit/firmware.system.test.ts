import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseXml, writeXml } from '../../../../../util/xml.ts';
import { fitFirmware } from './firmware.ts';
import { type Offer } from './offer.ts';

const domain = parseXml(
  `<domain><os firmware='efi'><loader type='pflash' format='qcow2'>/usr/share/edk2/ovmf/OVMF_CODE_4M.qcow2</loader>
  <nvram format='qcow2'>/own</nvram></os></domain>`,
  'domain',
);

it.each([
  ['-o cluster_size=4096', true],
  ['-o cluster_size=512', true],
  ['-o compat=0.10', true],
  ['-o extended_l2=on', false],
  ['-c', false],
])("Fedora's UEFI variables in qcow2 (%s) are kept: %s", (options, areKept) => {
  const cwd = mkdtempSync(join(tmpdir(), 'minime-variables-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const template = Buffer.alloc(540_672, 0xff);
  template.write('_FVH', 40);
  template.writeUInt16LE(72, 48);
  template.writeUInt32LE(0x40000 - 72, 88);
  const own = Buffer.from(template).fill('Boot0001 ', 100, 50_000).fill(0, 60_000, 140_000);
  writeFileSync(join(cwd, 'raw'), own);
  execFileSync('qemu-img', `convert -f raw -O qcow2 ${options} raw image`.split(' '), { cwd });
  const offer: Offer = {
    ...{ host: undefined, domain: undefined, devices: undefined, lacksCpu: false, sizeOf: () => undefined },
    firmwares: [{ code: '/code', template: '/vars', variables: template, features: [] }],
  };
  const fit = (nvram: Buffer) => fitFirmware({ domain, nvram }, offer, () => undefined);
  const image = readFileSync(join(cwd, 'image'));
  expect(fit(image).nvram?.equals(own)).toBe(areKept || undefined);
  expect(writeXml(fit(image).domain)).not.toContain('qcow2');
  for (const length of [10, 200, image.length / 2])
    expect(fit(image.subarray(0, length)).nvram).toBeUndefined();
});
