// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { type ComponentProps, useState } from 'react';
import { afterEach, expect, it, vi } from 'vitest';
import { restorePoints } from '../../../testing/fixtures/backups.ts';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import type { PointActions } from './PointButtons.tsx';
import { PointsPanel, type PointsView } from './PointsPanel.tsx';
import { slotsOf } from './timeline/timeLine.ts';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const of = { clusterId: CLUSTER_ID, node: 'kvm1', folder: '/srv/backup', vm: 'uuid-erp-db' };
const retention = { last: 3, days: 7, weeks: 0, months: 0, years: 0 };

function Panel(props: Omit<ComponentProps<typeof PointsPanel>, 'view' | 'setView'>) {
  const [view, setView] = useState<PointsView>({ kind: 'timeLine', point: null });
  return <PointsPanel {...props} view={view} setView={setView} />;
}

async function open(nights = 9) {
  const never = () => undefined;
  const restore = vi.fn<PointActions['restore']>();
  const actions = {
    ...{
      restore,
      files: never,
      verify: never,
      testBoot: never,
      showScreen: never,
      keep: never,
      remove: never,
    },
  };
  const found = restorePoints(nights);
  const { bridge } = await act(() =>
    renderConsole(
      <Panel vm="erp-db" slots={slotsOf(found)} retention={retention} of={of} actions={actions} />,
      healthy(),
      { 'backups.screen': () => ({ png: '' }) },
    ),
  );
  const slider = screen.getByRole<HTMLInputElement>('slider', { name: 'Restore point' });
  const select = (index: number) => act(async () => fireEvent.change(slider, { target: { value: index } }));
  return { bridge, found, restore, slider, select };
}

const restoreButton = () => screen.getByRole('button', { name: /^Restore / });

it('shows the latest restore point until another one is selected', async () => {
  const { found, restore, slider, select } = await open();
  expect(slider.value).toBe('9');
  expect(screen.getByText('As one of the most recent, the last of its day')).toBeTruthy();
  fireEvent.click(restoreButton());
  expect(restore).toHaveBeenLastCalledWith(found.points.at(-1));
  await select(3);
  expect(screen.getByText('Permanently')).toBeTruthy();
  fireEvent.click(restoreButton());
  expect(restore).toHaveBeenLastCalledWith(found.points[2]);
});

it('says why a restore point cannot be used, and offers only to delete it', async () => {
  const { found, select } = await open();
  await select(0);
  expect(screen.getByText(found.damaged[0]?.problem ?? '')).toBeTruthy();
  expect(screen.queryByRole('button', { name: /^Restore / })).toBeNull();
  expect(screen.getByRole('button', { name: /^Delete / })).toBeTruthy();
});

it('asks for the picture of a test boot only if the admin stays at that restore point', async () => {
  vi.useFakeTimers();
  try {
    const { bridge, select } = await open();
    const asked = () => bridge.calls.filter(({ name }) => name === 'backups.screen');
    await select(2);
    await select(4);
    expect(asked()).toEqual([]);
    await act(() => vi.advanceTimersByTimeAsync(1000));
    expect(asked()).toHaveLength(1);
  } finally {
    vi.useRealTimers();
  }
});

it('has one place for each of 300 restore points, and also lists them', async () => {
  const { slider } = await open(300);
  expect(slider.max).toBe('300');
  fireEvent.click(screen.getByRole('button', { name: 'List' }));
  const table = screen.getByRole('grid', { name: 'Restore points of erp-db' });
  // A query by role would compute the style of every cell.
  expect(table.querySelectorAll('tr')).toHaveLength(302);
});
