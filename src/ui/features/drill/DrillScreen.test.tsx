// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { clusterSection } from '../../testing/fixtures/cluster.ts';
import { rehearsed } from '../../testing/fixtures/drill.ts';
import { healthy, NAMES } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { DrillScreen } from './DrillScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const open = () =>
  act(() =>
    renderConsole((cluster) => <DrillScreen cluster={cluster} />, healthy(), {
      'drill.rehearse': ({ target }) => rehearsed(target),
    }),
  );
const click = (name: string) => act(async () => fireEvent.click(screen.getByRole('button', { name })));

it('keeps the result of a dry run while the link to the hosts drops', async () => {
  const { bridge } = await open();
  await click('Dry run');
  await act(async () => bridge.setLink(false));
  expect(screen.getByText('No host with quorum is connected')).toBeTruthy();
  expect(screen.getByText('If kvm1 failed now')).toBeTruthy();
});

it('keeps the result, the selection and an open dialog if that host goes down', async () => {
  const { bridge, client } = await open();
  await click('Dry run');
  await click('Real drill…');
  const dialog = within(screen.getByRole('dialog'));
  await act(async () => {
    for (const hostId of ['kvm2', 'kvm3'])
      bridge.emit('host.section', {
        ...{ hostId, section: 'cluster', at: Date.now() },
        data: clusterSection(hostId, NAMES, ['kvm1']),
      });
    const connection = { state: 'reconnecting' as const, since: 0 };
    bridge.emit('host.connection', { hostId: 'kvm1', connection, lastHeardAt: 0 });
    // The console gathers events until the next answer.
    await client.call('snapshot', {});
  });
  expect(dialog.getByText('Fail kvm1 for real?')).toBeTruthy();
  expect(screen.getByText('If kvm1 failed now')).toBeTruthy();
  expect(screen.getByLabelText<HTMLSelectElement>('Host').value).toBe('kvm1');
});
