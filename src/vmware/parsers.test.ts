import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { MinimeError } from '../contract/errors.ts';
import { parseXml } from '../util/xml.ts';
import { parseDescriptor } from './descriptor.ts';
import { domainOf } from './domain.ts';
import { type Machine, machineOf } from './machine.ts';
import { parseManifest } from './ovf/manifest.ts';
import { parseOvf } from './ovf/ovf.ts';
import { parseSnapshotList } from './snapshotList.ts';
import { sampleOvf, sampleVmx } from './testing/sampleVmx.ts';
import { parseVmx } from './vmx.ts';

const descriptor = `# Disk DescriptorFile
CID=1A2b
parentCID=00c0ffee
createType="twoGbMaxExtentFlat"
parentFileNameHint="C:\\VMs\\a b.vmdk"
RW 8 FLAT "a=b-f001.vmdk" 4
rw 2 zero
ddb.adapterType = "lsilogic"
\0\0RW 1 FLAT "left over"`;
const manifest = `SHA256(a (1).vmdk)= ${'Ab'.repeat(32)}\r\nSHA1 (a.ovf) = ${'0'.repeat(40)}\n`;

it('reads a descriptor', () => {
  expect(parseDescriptor(Buffer.from(descriptor))).toMatchObject({
    cid: '00001a2b',
    parent: { file: 'C:\\VMs\\a b.vmdk', cid: '00c0ffee' },
    extents: [{ type: 'FLAT', file: 'a=b-f001.vmdk', offset: 4 }, { type: 'ZERO' }],
    size: 5120,
    ddb: new Map([['adaptertype', 'lsilogic']]),
  });
});

it.each([
  descriptor.replace(/parentFile.*/, ''),
  descriptor.replace('RW 8', 'RW 999999999999'),
  descriptor.replace('"a=b-f001.vmdk"', ''),
  descriptor.replace('rw 2 zero\n', 'rw 2 zero\n'.repeat(5000)),
])('refuses a descriptor that would give a wrong or endless disk (%#)', (text) => {
  expect(() => parseDescriptor(Buffer.from(text))).toThrow('cannot be read');
});

it('reads an .ovf and its manifest', () => {
  const { machine, disks } = parseOvf(Buffer.from(sampleOvf()));
  expect(machine).toMatchObject({
    name: 'web',
    memory: 2 ** 31,
    vcpus: 2,
    isWindows: true,
    disks: [{ slot: 'scsi0:0', file: 'web-1.vmdk', controller: 'lsisas1068' }, { slot: 'scsi0:2' }],
    cards: [{ model: 'vmxnet3', network: 'LAN', pciSlot: 160, mac: undefined }],
  });
  expect(disks.get('scsi0:2')).toMatchObject({ file: undefined, capacity: 2 ** 20 });
  expect(parseManifest(Buffer.from(manifest))[0]).toEqual({
    file: 'a (1).vmdk',
    algorithm: 'sha256',
    digest: 'ab'.repeat(32),
  });
});

it('takes the size of a disk from a property', () => {
  const text = sampleOvf()
    .replace('"1048576"', `"\${size}"`)
    .replace('<VirtualH', '<ProductSection><Property ovf:key="size" ovf:value="4096"/></ProductSection>$&');
  const { disks, machine } = parseOvf(Buffer.from(text));
  expect([disks.get('scsi0:2')?.capacity, machine.findings[0]?.id]).toEqual([4096, 'vmware-ovf-properties']);
});

it.each([
  ['several VMs', sampleOvf().replace('</Envelope>', '<VirtualSystem/></Envelope>')],
  ['described like a CD', sampleOvf('ovf:href="web.iso"')],
  ['neither a file nor a size', sampleOvf().replace('fileRef="f"', 'fileRef="g"')],
])('refuses an .ovf rather than lose a part of it: %s', (cause, text) => {
  expect(() => parseOvf(Buffer.from(text))).toThrow(
    expect.objectContaining({ info: expect.objectContaining({ cause: expect.stringContaining(cause) }) }),
  );
});

const snapshotList = `snapshot.numSnapshots = "2"
snapshot0.uid = "10"
snapshot0.displayName = "second |22one|22"
snapshot1.uid = "9"
snapshot1.displayName = "first"
snapshot1.numDisks = "1"
snapshot1.disk0.fileName = "web.vmdk"
snapshot1.disk0.node = "SCSI0:0"
snapshot2.uid = "3"
`;

it('lists the snapshots that a .vmsd counts, the oldest first', () => {
  expect(parseSnapshotList(Buffer.from(snapshotList))).toEqual([
    { id: '9', name: 'first', files: new Map([['scsi0:0', 'web.vmdk']]) },
    { id: '10', name: 'second "one"', files: new Map() },
  ]);
  expect(parseSnapshotList(Buffer.alloc(0))).toEqual([]);
});

const translate = (machine: Machine): unknown =>
  parseXml(domainOf(machine, { networks: {}, pathOf: () => '/a', format: 'raw' }).xml, 'domain');
const noise = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 4 }),
  fc.constantFrom('', '"', '\n', '<', '|00', '%', '-1', '9'.repeat(30), '__proto__', 'constructor'),
);

it.each([
  ['.vmx', Buffer.from(sampleVmx()).toString(), (bytes: Buffer) => translate(machineOf(parseVmx(bytes)))],
  ['.ovf', sampleOvf(), (bytes: Buffer) => translate(parseOvf(bytes).machine)],
  ['descriptor', descriptor, parseDescriptor],
  ['manifest', manifest, parseManifest],
  ['.vmsd', snapshotList, parseSnapshotList],
])('gives a result or a clear error for any damaged %s', async (_name, text, parse) => {
  const words = text.split(/\b/);
  const edits = fc
    .array(fc.tuple(fc.nat(words.length - 1), noise), { maxLength: 4 })
    .map((all) => new Map(all));
  const outcomeOf = (changed: ReadonlyMap<number, string>): string => {
    try {
      parse(Buffer.from(words.map((word, at) => changed.get(at) ?? word).join('')));
      return 'read';
    } catch (error) {
      return error instanceof MinimeError ? error.message : `crash: ${String(error)}`;
    }
  };
  await fc.assert(
    fc.property(edits, (changed) => {
      expect(outcomeOf(changed)).toMatch(/^read$|^The .* cannot be read\.$/);
    }),
    { numRuns: 300 },
  );
});
