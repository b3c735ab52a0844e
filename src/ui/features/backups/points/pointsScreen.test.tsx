// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { backedUp, restorePoints } from '../../../testing/fixtures/backups.ts';
import { backedUpHostDown, outdatedCopies } from '../../../testing/fixtures/copies.ts';
import { withVaults } from '../../../testing/fixtures/vaults.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { holdTimers, previewed } from '../../../testing/steps.ts';
import { PointsScreen } from './PointsScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

function Shown({ uuid = 'uuid-erp-db', repository = 'Backups' }) {
  const [cluster] = useConsole(selectClusters);
  return cluster === undefined ? null : (
    <PointsScreen cluster={cluster} uuid={uuid} repository={repository} />
  );
}

it('keeps what was entered for a restore while the link to the hosts drops', async () => {
  const { bridge } = await act(() =>
    renderConsole(<Shown />, backedUp(), { 'backups.points': () => restorePoints() }),
  );
  await act(async () => fireEvent.click(screen.getByRole('button', { name: /^Restore / })));
  const name = () => screen.getByRole<HTMLInputElement>('textbox', { name: /^Name/ });
  fireEvent.change(name(), { target: { value: 'erp-db-of-monday' } });
  await act(async () => bridge.setLink(false));
  expect(screen.getByText(/^No host that has this repository can be reached/)).toBeTruthy();
  expect(name().value).toBe('erp-db-of-monday');
});

it('still shows the selected restore point after no host could be reached for a moment', async () => {
  const { bridge } = await act(() =>
    renderConsole(<Shown />, backedUp(), { 'backups.points': () => restorePoints() }),
  );
  const slider = () => screen.getByRole<HTMLInputElement>('slider', { name: 'Restore point' });
  await act(async () => fireEvent.change(slider(), { target: { value: 3 } }));
  await act(async () => bridge.setLink(false));
  expect(screen.queryByRole('slider')).toBeNull();
  await act(async () => bridge.setLink(true));
  expect(slider().value).toBe('3');
});

it('does not open the files of a restore point again if another host can be asked too', async () => {
  const snapshot = backedUp();
  const [first] = snapshot.hosts;
  if (first === undefined) throw new Error('no host');
  const { connection } = first;
  first.connection = { ...connection, state: 'reconnecting' };
  const { bridge } = await act(() =>
    renderConsole(<Shown />, snapshot, {
      'backups.points': () => restorePoints(),
      'files.open': () => ({ volumes: [] }),
      'files.close': () => ({}),
    }),
  );
  await act(async () => fireEvent.click(screen.getByRole('button', { name: /^Files of / })));
  await act(async () =>
    bridge.emit('host.connection', { hostId: 'kvm1', connection, lastHeardAt: Date.now() }),
  );
  const opened = bridge.calls.filter(({ name }) => name === 'files.open');
  expect(opened.map(({ input }) => input)).toMatchObject([{ node: 'kvm2' }]);
});

it('says what a vault downloads before it verifies or restores, and starts no VM past damage', async () => {
  const seal = { until: 0, isLocked: true, fingerprint: 'a', download: 3 * 2 ** 30 };
  const points = restorePoints()
    .points.slice(-1)
    .map((point) => ({ ...point, seal }));
  const { bridge } = await act(() =>
    renderConsole(<Shown repository="off-site" />, withVaults(), {
      'backups.points': () => ({ points, damaged: [], download: 5 * 2 ** 30 }),
      'backups.ask': () => ({ id: 'task' }),
    }),
  );
  const asked = () =>
    bridge.calls.filter(({ name }) => name === 'backups.ask').map(({ input }) => input.request);
  const press = (name) => act(async () => fireEvent.click(screen.getByRole('button', { name })));
  await press('Verify all');
  expect([screen.getByText(/downloads about 5(\.0)? GiB/), asked()]).toEqual([expect.anything(), []]);
  await press('Download and start');
  await press(/^Restore /);
  expect(screen.getByText(/downloads up to 3(\.0)? GiB/)).toBeTruthy();
  fireEvent.click(screen.getByLabelText('Once its disks are restored'));
  fireEvent.click(screen.getByLabelText('Go on past damage'));
  await press('Create the VM');
  expect(asked()).toMatchObject([{ kind: 'verify' }, { to: { pastDamage: true, start: 'no' } }]);
});

function withoutJobs() {
  const snapshot = outdatedCopies();
  for (const { sections } of snapshot.hosts) sections.backups?.vms.splice(0);
  return snapshot;
}

it.each([
  ['the VM of a dead host', backedUpHostDown, 'old-wiki', 'Bring old-wiki back', 'kvm1'],
  ['the VM, not its outdated copy', withoutJobs, 'web-1', 'Roll back web-1', 'kvm2'],
])('restores %s, and only after the preview', async (_, snapshot, vm, label, node) => {
  holdTimers();
  const { bridge } = await act(() =>
    renderConsole(<Shown uuid={`uuid-${vm}`} />, snapshot(), {
      'backups.points': () => restorePoints(),
      'backups.previewRestore': () => ({ notes: ['That copy becomes outdated.'] }),
      'backups.ask': () => ({ id: 'task' }),
    }),
  );
  await act(async () => fireEvent.click(screen.getByRole('button', { name: /^Restore / })));
  fireEvent.click(screen.getByLabelText(label));
  const button = screen.getByRole<HTMLButtonElement>('button', { name: label });
  expect(button.disabled).toBe(true);
  await previewed();
  expect(screen.getByText('That copy becomes outdated.')).toBeTruthy();
  await act(async () => fireEvent.click(button));
  expect(bridge.calls.find(({ name }) => name === 'backups.ask')?.input).toMatchObject({
    node,
    request: { to: { kind: 'in-place' } },
  });
});

it.each([
  ['Backups', /^Next backup /],
  ['off-site', /^Next copy /],
])('says what comes next in %s', async (repository, next) => {
  const handlers = { 'backups.points': () => restorePoints() };
  await act(() => renderConsole(<Shown repository={repository} />, withVaults(), handlers));
  expect(screen.getByText(next)).toBeTruthy();
});
