import { expect, it } from 'vitest';
import { attribute, child, children, parseXml } from '../util/xml.ts';
import { onlyNumbersSlots } from './cards.ts';
import { type DomainOptions, domainName, domainOf } from './domain.ts';
import { disksAt, sampleMachine } from './testing/sampleVmx.ts';

function translated(changes: Parameters<typeof sampleMachine>[0], options: Partial<DomainOptions> = {}) {
  const networks = { 'VM Network': { kind: 'bridge', name: 'br0' } } as const;
  const { xml, findings, targets } = domainOf(sampleMachine(changes), {
    networks,
    pathOf: (slot) => `/${slot}`,
    format: 'raw',
    ...options,
  });
  const disks = children(child(parseXml(xml, 'domain'), 'devices'), 'disk');
  const buses = disks.map((disk) => attribute(child(disk, 'target'), 'bus'));
  return { xml, targets, buses, ids: findings.map(({ id }) => id) };
}

it('keeps the order and the names of disks, whichever controllers the host has', () => {
  const more = disksAt('sata0:0', 'scsi0:10', 'scsi0:2');
  const all = translated(more);
  const few = translated(more, { devices: new Set(['e1000e']) });
  expect([...all.targets].join(' ')).toBe('scsi0:0,sda scsi0:2,sdb scsi0:10,sdc sata0:0,sdd');
  expect(few.targets).toEqual(all.targets);
  expect([all.buses, all.ids]).toEqual([['scsi', 'scsi', 'scsi', 'sata'], []]);
  expect(few.buses).toEqual(['sata', 'sata', 'sata', 'sata']);
  expect(few.ids).toEqual(['vmware-controller-replaced', 'vmware-card-replaced']);
});

it('gives each disk on SAS an address, without which Linux does not see it', () => {
  const { xml } = translated({ 'scsi0.virtualDev': 'lsisas1068', ...disksAt('scsi0:1') });
  expect(new Set(xml.match(/<wwn>5[\da-f]{15}</g)).size).toBe(2);
});

it('boots UEFI from SATA, and an IDE disk from IDE', () => {
  expect(translated({ firmware: 'efi' }).buses).toEqual(['sata']);
  const old = translated(disksAt('ide0:0'));
  expect([old.buses, old.ids]).toEqual([['scsi', 'ide'], ['vmware-card-renamed']]);
  expect(old.xml).toMatch(/machine="pc".*"\/ide0:0"[^\n]*(\n.*){2}\n *<boot order="1"/s);
});

it.each([
  ['192', '192'],
  ['33', '33'],
  ['1184', '161'],
])('gives the card in slot %s the name ens%s', (slot, number) => {
  expect(translated({ 'ethernet0.pciSlotNumber': slot }).xml).toContain(
    `"slot" type="unsigned" value="${number}"`,
  );
});

it('keeps a card whose port group is not known, without a connection', () => {
  const { xml, ids } = translated({ 'ethernet0.networkName': 'constructor' });
  expect(xml).toMatch(/type="user">\s*<mac address="00:50:56:aa:bb:01".*<link state="down".*value="192"/s);
  expect(ids).toEqual(['vmware-card-unconnected']);
});

it('tells its own options for QEMU from all others', () => {
  const count = (xml: string): number => children(parseXml(xml, 'domain')).filter(onlyNumbersSlots).length;
  const { xml } = translated({});
  expect(count(xml)).toBe(2);
  expect(count(xml.replace('"-global"', '"-drive"').replace('name="slot"', 'name="romfile"'))).toBe(0);
});

it.each([
  [{ 'vtpm.present': 'TRUE' }, 'vmware-tpm'],
  [{ 'pciPassthru0.present': 'TRUE' }, 'vmware-device-left-out'],
  [{ 'scsi0.sharedBus': 'physical' }, 'vmware-disk-shared'],
  [{ 'scsi0:0.mode': 'independent-nonpersistent' }, 'vmware-disk-nonpersistent'],
  [{ 'encryption.keySafe': 'vmware:key' }, 'vmware-encrypted'],
])('says what cannot come along: %o', (changes, id) => {
  expect(translated(changes).ids).toEqual([id]);
});

it('makes a name that is no path and no option, and fits a file', () => {
  expect(['../a/b', '-x "$(y)"', '\0'].map(domainName)).toEqual(['_a_b', 'x "$(y)"', 'vm']);
  expect(Buffer.byteLength(domainName('日'.repeat(300)))).toBe(150);
});
