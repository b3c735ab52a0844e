// @vitest-environment happy-dom

import { act, cleanup, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import { selectProblems } from '../../../health/problems/problems.ts';
import { restorePoints } from '../../testing/fixtures/backups.ts';
import { connection } from '../../testing/fixtures/hosts.ts';
import * as fixtures from '../../testing/fixtures/vmware.ts';
import { type Content, renderConsole } from '../../testing/renderConsole.tsx';
import type { Handlers } from '../../testing/scriptedBridge.ts';
import {
  choose,
  click,
  confirm,
  dialog,
  giveHeights,
  holdTimers,
  openMenu,
  previewed,
  rowOf,
  type,
} from '../../testing/steps.ts';
import { PointsScreen } from '../backups/points/PointsScreen.tsx';
import { ClusterHostsScreen } from '../hosts/ClusterHostsScreen.tsx';
import { VmwareHostScreen } from '../hosts/VmwareHostScreen.tsx';
import { ImportButton } from '../vm-import/ImportButton.tsx';
import { VmsScreen } from '../vms/VmsScreen.tsx';
import { FoundEsxiDialog } from './hosts/FoundEsxiDialog.tsx';
import { VmwareScreen } from './VmwareScreen.tsx';

afterEach(cleanup);

const vms = (cluster) => <VmsScreen cluster={cluster} />;
const hosts = (cluster) => <ClusterHostsScreen cluster={cluster} />;
const both = (cluster) => (
  <>
    {vms(cluster)}
    {hosts(cluster)}
  </>
);

const done = () => ({});
const handlers: Handlers = {
  'vmware.add': done,
  'vmware.dismiss': done,
  'vmware.move': done,
  'vmware.networks': done,
  'vmware.remove': done,
  'hosts.places': () => ({ folders: [], networks: [{ kind: 'bridge', name: 'br7' }] }),
  'vm.power': () => ({ operationId: 'x' }),
  'vmware.previewImport': ({ from }) =>
    from.path.endsWith('.vhdx') ? fixtures.diskPreview(from) : fixtures.importPreview,
  'backups.ask': () => ({ id: 'task' }),
  'backups.points': () => ({
    damaged: [],
    points: restorePoints(1).points.map((point) => ({ ...point, ofVmware: true })),
  }),
};

async function show(snapshot: Snapshot, content: Content = (cluster) => <VmwareScreen cluster={cluster} />) {
  giveHeights();
  const { bridge, client } = await act(() => renderConsole(content, snapshot, handlers));
  const orders = () =>
    bridge.calls.filter(
      ({ name }) => name.startsWith('vmware.') || name === 'backups.ask' || name === 'vm.power',
    );
  return { orders, problems: () => selectProblems(client.store.getState()).map(({ finding }) => finding.id) };
}

it('never shows a silent host or its VMs as healthy, and offers nothing that the probe has not passed', async () => {
  const { problems } = await show(fixtures.vmwareTroubled(), both);
  expect(rowOf('esxi-2')).toMatch(/Not answering.*ago/);
  expect(rowOf('phones')).toContain('was running');
  expect(problems()).toContain('vmware-host-silent');
  await openMenu('accounting');
  expect(screen.getByText('esxi-1 has not passed its probe').closest('button')?.disabled).toBe(true);
});

it('shows a host with its own VMs and problems', async () => {
  await show(fixtures.vmwareTroubled(), (cluster) => <VmwareHostScreen cluster={cluster} name="esxi-2" />);
  expect(screen.getByRole('row', { name: /phones/ }).textContent).toContain('was running');
  expect(screen.queryByText('accounting')).toBeNull();
  expect(screen.getByRole('region', { name: /is wrong/ }).textContent).toContain('esxi-2');
  expect(screen.getByRole('region', { name: 'Datastores' }).textContent).toContain('esxi-1, esxi-2');
});

it('knows nothing about the hosts while their keeper is out of reach', async () => {
  const snapshot = fixtures.vmware();
  for (const host of snapshot.hosts.slice(0, 1)) host.connection = connection({ state: 'reconnecting' });
  await show(snapshot, hosts);
  expect(rowOf('esxi-1')).toContain('Unknown');
});

it('says that tracking restarts a VM under the free licence', async () => {
  const { orders } = await show(fixtures.vmware(), vms);
  await choose('print', 'Track changes…');
  expect(dialog().getByText(/it is shut down and started again/)).toBeTruthy();
  expect(orders()).toEqual([]);
  await confirm('Track changes of print');
  expect(orders()).toMatchObject([
    { input: { vms: [{ node: 'esxi-2', uuid: 'uuid-print', onVmware: true }], action: 'track-changes' } },
  ]);
});

it('begins a move only once each port group has a network, and saves those first', async () => {
  const { orders } = await show(fixtures.vmware(), vms);
  await choose('phones', 'Move to KVM…');
  type(/Folder for their disks/, '/srv/new/');
  await confirm('Start copying');
  expect(orders()).toEqual([]);
  type('Network on KVM for DMZ', 'br1');
  await confirm('Start copying');
  expect(orders()).toMatchObject([
    { name: 'vmware.networks', input: { networks: { DMZ: { kind: 'bridge', name: 'br1' } } } },
    {
      input: {
        order: {
          kind: 'prepare',
          uuids: ['uuid-phones'],
          to: 'kvm1',
          folder: '/srv/new',
          repository: 'Backups',
        },
      },
    },
  ]);
});

it('proposes the only bridge for the only port group', async () => {
  await show(JSON.parse(JSON.stringify(fixtures.vmware()).replaceAll('"VM Network",', '')), vms);
  await choose('phones', 'Move to KVM…');
  expect(await dialog().findByDisplayValue('br7')).toBeTruthy();
});

it('switches without force unless the admin allows it, and says what going back loses', async () => {
  const { orders } = await show(fixtures.vmware());
  await click(screen.getByLabelText('Switch: crm'));
  await confirm('Switch');
  await click(screen.getByLabelText('Go back: mail'));
  expect(dialog().getByText(/It loses all that it has written since/)).toBeTruthy();
  await confirm('Go back');
  expect(orders().map(({ input }) => input)).toMatchObject([
    { order: { kind: 'switch', uuids: ['uuid-crm'], force: false } },
    { order: { kind: 'go-back', uuids: ['uuid-mail'] } },
  ]);
});

it('warns against deleting old files that are not compared yet', async () => {
  await show(fixtures.vmware());
  await click(screen.getByLabelText('Remove from the list: mail'));
  expect(dialog().getByText(/Keep its old files/)).toBeTruthy();
});

it('finds any of 2,000 VMs', async () => {
  await show(fixtures.vmwareThousands(), vms);
  type(/^Filter by name/, 'esxi vm-1999');
  expect(rowOf('vm-1999')).toMatch(/running.*ESXi/);
});

it('forgets a silent host only if the admin says so', async () => {
  const { orders } = await show(fixtures.vmwareTroubled(), hosts);
  await choose('esxi-2', 'Remove…');
  await click(dialog().getByLabelText(/Forget it anyway/));
  await confirm('Forget anyway');
  expect(orders()).toMatchObject([{ name: 'vmware.remove', input: { name: 'esxi-2', force: true } }]);
});

it('adds a found host with the address by which the Linux hosts reach it', async () => {
  const { orders } = await show(fixtures.esxiFound(), <FoundEsxiDialog />);
  type(/^Address/, 'two words');
  await confirm('Add ESXi host');
  expect(dialog().getByText('Enter a host name or an IP address.')).toBeTruthy();
  type(/^Address/, '198.51.100.3');
  await confirm('Add ESXi host');
  expect(orders()[0]?.input).toMatchObject({
    host: { name: 'esxi-3', address: '198.51.100.3', sshPort: 22, apiPort: 443 },
  });
});

it('sets a known host up again under its name, although its key has changed', async () => {
  const found = { ...fixtures.foundEsxi, address: '192.0.2.22' };
  const { orders } = await show({ ...fixtures.vmware(), foundEsxi: [found] }, <FoundEsxiDialog />);
  await confirm('Set up again');
  expect(orders()[0]?.input).toMatchObject({ host: { name: 'esxi-2', address: '192.0.2.22' } });
});

it('lets a host wait for a Linux host, until the admin forgets it', async () => {
  const { orders } = await show(fixtures.esxiFoundFirst(), <FoundEsxiDialog />);
  screen.getByText(/It waits until/);
  await confirm('Forget it');
  expect(orders().map(({ name }) => name)).toEqual(['vmware.dismiss']);
});

async function restore(snapshot: Snapshot) {
  const shown = await show(snapshot, (cluster) => (
    <PointsScreen cluster={cluster} uuid="uuid-phones" repository="Backups" />
  ));
  await click(await screen.findByText('Restore…'));
  return shown;
}

it('restores a VM of ESXi beside itself, on the keeper, and offers no rollback', async () => {
  const { orders } = await restore(fixtures.vmware());
  expect(dialog().queryByLabelText(/Roll back|Bring/)).toBeNull();
  await confirm('Create the VM');
  expect(orders()[0]?.input).toMatchObject({
    node: 'kvm1',
    request: { to: { kind: 'vmware', host: 'esxi-2', datastore: 'id-san', name: 'phones-restored' } },
  });
});

it('brings the VM of a silent host back, on KVM only with a folder', async () => {
  const { orders } = await restore(fixtures.vmwareTroubled());
  holdTimers();
  await click(dialog().getByLabelText('Bring phones back on KVM'));
  await confirm('Bring phones back on KVM');
  expect(dialog().getByText(/absolute path/)).toBeTruthy();
  await click(dialog().getByLabelText('Bring phones back on VMware'));
  await previewed();
  await confirm('Bring phones back on VMware');
  expect(orders()).toMatchObject([
    { input: { request: { to: { kind: 'vmware', host: 'esxi-1', name: undefined } } } },
  ]);
});

it('imports only what was previewed', async () => {
  const { orders } = await show(fixtures.vmware(), (cluster) => <ImportButton cluster={cluster} />);
  await click(screen.getByText('Import a VM…'));
  type(/^Files of the VM/, '/mnt/shop.ova');
  type(/^Folder for its disks/, '/srv/vms');
  await confirm('Preview');
  expect(dialog().getByText('Its TPM does not come along')).toBeTruthy();
  type('Network on KVM for DMZ', 'br1');
  await confirm('Preview');
  await confirm('Import');
  const from = { path: '/mnt/shop.ova', networks: { DMZ: { kind: 'bridge', name: 'br1' } } };
  expect(orders().at(-1)?.input).toMatchObject({ request: { kind: 'import', vm: { name: 'shop' }, from } });
  expect(screen.getByText('Import of shop')).toBeTruthy();
});

it('asks for the memory and processors of a disk image', async () => {
  const { orders } = await show(fixtures.vmware(), (cluster) => <ImportButton cluster={cluster} />);
  await click(screen.getByText('Import a VM…'));
  type(/^Files of the VM/, '/mnt/files.vhdx');
  type(/^Folder for its disks/, '/srv/vms');
  await confirm('Preview');
  type(/^Memory/, '16');
  await confirm('Preview');
  expect(dialog().getByText(/^Enter a size from 16 MiB/)).toBeTruthy();
  type(/^Memory/, '16 GB');
  type(/^Processors/, '6');
  type('Disk bus', 'virtio');
  await confirm('Preview');
  await confirm('Import');
  expect(orders().at(-1)?.input).toMatchObject({
    request: { from: { memory: 2 ** 34, vcpus: 6, bus: 'virtio' } },
  });
});

it('imports with the chosen firmware, and not on a host that ignores the choice', async () => {
  const { orders } = await show(fixtures.vmware(), (cluster) => <ImportButton cluster={cluster} />);
  const { firmware } = fixtures.importPreview;
  await click(screen.getByText('Import a VM…'));
  type(/^Files of the VM/, '/mnt/shop.ova');
  type(/^Folder for its disks/, '/srv/vms');
  type('Firmware', firmware === 'efi' ? 'bios' : 'efi');
  await confirm('Preview');
  expect(dialog().getByText(/too old to change the firmware/)).toBeTruthy();
  type('Firmware', firmware);
  await confirm('Preview');
  await confirm('Import');
  expect(orders().at(-1)?.input).toMatchObject({ request: { from: { firmware } } });
});
