// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { useState } from 'react';
import { afterEach, expect, it, vi } from 'vitest';
import type { PointView } from '../../../../contract/backups/backupWork.ts';
import { restorePoints } from '../../../testing/fixtures/backups.ts';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { backupHandlers } from '../../../testing/harness/backupHandlers.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { holdTimers, previewed } from '../../../testing/steps.ts';
import { RestoreDialog } from './RestoreDialog.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const { points } = restorePoints();
const latest = points.at(-1);
const open = async (isEmbedded: boolean, isGone = false, point = latest) => {
  if (point === undefined) throw new Error('there is no restore point');
  const close = vi.fn<() => void>();
  const dialog = (
    <RestoreDialog
      {...{ clusterId: CLUSTER_ID, vm: { uuid: 'uuid-erp-db', name: 'erp-db' }, repository: 'Backups' }}
      {...{
        isEmbedded,
        point,
        isGone,
        keeper: 'kvm1',
        hosts: ['kvm1', 'kvm2'],
        close,
      }}
    />
  );
  const { 'backups.pools': pools, 'backups.previewRestore': preview } = backupHandlers;
  const handlers = { 'backups.pools': pools, 'backups.previewRestore': preview };
  const shown = await act(() =>
    renderConsole(dialog, healthy(), { ...handlers, 'backups.ask': () => ({ id: 'task' }) }),
  );
  return { ...shown, close };
};
const chooseImages = () => act(async () => fireEvent.click(screen.getByLabelText('Disk images only')));
const write = () =>
  act(async () => fireEvent.click(screen.getByRole('button', { name: 'Write disk images' })));

it('proposes a new VM that does not start, since that changes nothing', async () => {
  const { bridge } = await open(false);
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Create the VM' })));
  expect(bridge.calls.find(({ name }) => name === 'backups.ask')?.input).toMatchObject({
    request: { to: { kind: 'new-vm', name: 'erp-db-restored', start: 'no' } },
  });
});

it('rolls a VM back if the admin selected that', async () => {
  holdTimers();
  const { bridge } = await open(false);
  await act(async () => fireEvent.click(screen.getByLabelText('Roll back erp-db')));
  await previewed();
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Roll back erp-db' })));
  expect(bridge.calls.find(({ name }) => name === 'backups.ask')?.input).toMatchObject({
    request: { to: { kind: 'in-place', start: 'when-complete' } },
  });
});

const enter = (label: string, value: string) =>
  act(async () => fireEvent.change(screen.getByLabelText(label), { target: { value } }));

it('rolls a VM back to new volumes of a pool', async () => {
  holdTimers();
  const { bridge } = await open(false);
  await act(async () => fireEvent.click(screen.getByLabelText('Roll back erp-db')));
  await enter('Storage for its disks', 'pool:vg0');
  await previewed();
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Roll back erp-db' })));
  expect(bridge.calls.find(({ name }) => name === 'backups.ask')?.input).toMatchObject({
    request: { to: { kind: 'in-place', places: [{ pool: 'vg0' }] } },
  });
});

it('overwrites a device only after a preview and a confirmation of that very device', async () => {
  holdTimers();
  const { bridge } = await open(false);
  const button = () => screen.getByRole<HTMLButtonElement>('button', { name: 'Create the VM' });
  const confirm = () => act(async () => fireEvent.click(screen.getByLabelText(/^Overwrite \/dev/)));
  await enter('Storage for its disks', 'devices');
  await enter('Device for vda', '/dev/sdb');
  await confirm();
  expect(button().disabled).toBe(true);
  await enter('Device for vda', '/dev/sdc');
  await previewed();
  expect(screen.getByText(/vda overwrites all of \/dev\/sdc/)).toBeDefined();
  expect(button().disabled).toBe(true);
  await confirm();
  await act(async () => fireEvent.click(button()));
  expect(bridge.calls.find(({ name }) => name === 'backups.ask')?.input).toMatchObject({
    request: { to: { kind: 'new-vm', places: [{ disk: 'vda', device: '/dev/sdc' }] } },
  });
});

it('proposes to bring a VM back that is gone, since that discards nothing', async () => {
  await open(false, true);
  expect(screen.getByLabelText<HTMLInputElement>('Bring erp-db back').checked).toBe(true);
});

it('warns of a restore point that is damaged or did not boot', async () => {
  await open(false, false, points[4]);
  expect(screen.getByText(/^The disk vda is damaged/)).toBeTruthy();
  cleanup();
  await open(false, false, points[1]);
  expect(screen.getByText(/^It stopped within 12 s/)).toBeTruthy();
});

it('asks the selected host for disk images, once a folder is given', async () => {
  const { bridge, close } = await open(false);
  await chooseImages();
  fireEvent.change(screen.getByLabelText('Format'), { target: { value: 'vmdk' } });
  fireEvent.change(screen.getByLabelText('Host'), { target: { value: 'kvm2' } });
  fireEvent.click(screen.getByLabelText('vdb'));
  await write();
  expect(screen.getByText(/absolute path/)).toBeTruthy();
  expect(bridge.calls.some(({ name }) => name === 'backups.ask')).toBe(false);
  fireEvent.change(screen.getByRole('textbox', { name: /Folder/ }), { target: { value: '/srv/images' } });
  await write();
  expect(bridge.calls.find(({ name }) => name === 'backups.ask')?.input).toMatchObject({
    node: 'kvm2',
    request: { to: { kind: 'images', disks: ['vda'], folder: '/srv/images', format: 'vmdk' } },
  });
  expect(close).toHaveBeenCalled();
});

it('offers embedded hosts only formats that they can write', async () => {
  await open(true);
  await chooseImages();
  expect(screen.getByLabelText('Format').textContent).toBe('Raw');
});

function Returning({ point }: { point: PointView }) {
  const [isGone, setGone] = useState(true);
  return (
    <>
      <button onClick={() => setGone(false)}>The VM turns up</button>
      <RestoreDialog
        {...{ clusterId: CLUSTER_ID, vm: { uuid: 'uuid-erp-db', name: 'erp-db' }, repository: 'Backups' }}
        {...{ isEmbedded: false, point, isGone, keeper: 'kvm1', hosts: ['kvm1', 'kvm2'] }}
        close={() => undefined}
      />
    </>
  );
}

it('does not turn bringing a VM back into a rollback if a host turns out to have the VM', async () => {
  if (latest === undefined) throw new Error('there is no restore point');
  await act(() => renderConsole(<Returning point={latest} />, healthy()));
  expect(screen.getByLabelText<HTMLInputElement>('Bring erp-db back').checked).toBe(true);
  fireEvent.click(screen.getByText('The VM turns up'));
  expect(screen.getByLabelText<HTMLInputElement>('Roll back erp-db').checked).toBe(false);
});
