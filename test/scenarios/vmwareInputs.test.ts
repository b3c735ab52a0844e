import { expect, it } from 'vitest';
import { devicesOf } from '../../src/host/adapters/vmware/esxi/api/devices.ts';
import { applyUpdate } from '../../src/host/adapters/vmware/esxi/api/inventory.ts';
import { noObjects } from '../../src/host/adapters/vmware/esxi/api/properties.ts';
import { stateOf } from '../../src/host/adapters/vmware/esxi/api/stateOf.ts';
import { identityNotes, restoredIdentity } from '../../src/host/backup/restore/vmware/restoredIdentity.ts';
import { usableDatastores } from '../../src/host/cluster/vmware-access/datastores.ts';
import { obstacleOf } from '../../src/host/cluster/vmware-access/obstacles.ts';
import { child, children, parseXml } from '../../src/util/xml.ts';
import { withIdentity } from '../../src/vmware/diskIdentity.ts';
import { machineOf } from '../../src/vmware/machine.ts';
import { parseVmx } from '../../src/vmware/vmx.ts';
import { vmwareCase } from '../support/vmwareCase.ts';

const update = vmwareCase('read-only-datastore/update.xml').toString();
const writable = update.replace('readOnly', 'readWrite');

it.each([
  ['read-only', update, ['datastore1']],
  ['writable', writable, ['iso', 'datastore1']],
  ['unmounted', writable.replace('<mounted>true', '<mounted>false'), ['iso']],
  [
    'in maintenance',
    writable.replace('NFS</type>', '$&<maintenanceMode>inMaintenance</maintenanceMode>'),
    ['datastore1'],
  ],
])('knows where to write on a host with a datastore that is %s', (_, text, names) => {
  const objects = noObjects();
  const content = parseXml(text, 'returnval');
  for (const one of children(child(content, 'filterSet'))) applyUpdate(objects, one);
  expect(usableDatastores(stateOf({ service: 'e1', content }, objects)).map(({ name }) => name)).toEqual(
    names,
  );
});

it('gives a restored disk what its guest saw, or says that it cannot', () => {
  const saved = `${vmwareCase('disk-uuid-after-restore/web.vmdk').toString()}ddb.geometry.biosHeads = "64"\nddb.geometry.heads = "x"\n`;
  const vmx = parseVmx(vmwareCase('disk-uuid-after-restore/web.vmx'));
  const files = new Map([['vmware/sda.vmdk', Buffer.from(saved)]]);
  const uuid = '60 00 C2 91 02 03 04 05-06 07 08 09 0a 0b 0c 0d';
  const others = 'ddb.adapterType = "lsilogic"\nddb.geometry.biosHeads = "64"\n';
  const restored = (isCopy: boolean) =>
    withIdentity('ddb.uuid = "new"\n', restoredIdentity(files, { target: 'sda' }, isCopy));
  expect([restored(false), restored(true)]).toEqual([
    `ddb.uuid = "${uuid}"\n${others}`,
    `ddb.uuid = "new"\n${others}`,
  ]);
  const trackedImage = 'vmware:6000C291-0203-0405-0607-08090a0b0c0d:52 f3/2';
  expect(restoredIdentity(files, { target: 'sdb', trackedImage }, false).get('uuid')).toBe(uuid);
  expect(identityNotes(vmx, [restoredIdentity(files, { target: 'sdb' }, false)]).join()).toContain('by-id');
  expect(machineOf(vmx).findings).toMatchObject([{ id: 'vmware-disk-serial' }]);
});

const passed = (type: string, backing = '') =>
  devicesOf(parseXml(`<val><d xsi:type="${type}"><backing xsi:type="${backing}"/></d></val>`, 'val'));
const withDisk = (disk: object) => ({ disks: [{ slot: 'scsi0:1', kind: 'file', ...disk }] });

it.each([
  ['ESXi', 'a PCI device', passed('VirtualPCIPassthrough'), true],
  ['ESXi', 'an SR-IOV card', passed('VirtualSriovEthernetCard'), true],
  ['ESXi', 'a vGPU', passed('VirtualPCIPassthrough', 'VirtualPCIPassthroughVmiopBackingInfo'), false],
  ['ESXi', 'a USB device', passed('VirtualUSB'), false],
  ['ESXi', 'an independent disk', withDisk({ independent: true }), false],
  ['Workstation', 'an independent disk', withDisk({ independent: true }), true],
  ['Workstation', 'a physical disk', withDisk({ kind: 'other' }), true],
])('knows whether %s takes a snapshot of a running VM with %s', (product, _, devices, isRefused) => {
  const obstacle = (power: string) =>
    obstacleOf(
      { product: `VMware ${product}`, datastores: [] },
      { name: 'web', passedDevices: [], ...devices, power },
    );
  expect(obstacle('on')?.info.remedy?.includes('while it is off') === true).toBe(isRefused);
  expect(obstacle('off')).toBeUndefined();
});
