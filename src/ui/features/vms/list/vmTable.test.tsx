// @vitest-environment happy-dom
import { act, cleanup, fireEvent } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { VmsScreen } from '../VmsScreen.tsx';

afterEach(() => {
  cleanup();
  vi.restoreAllMocks();
});

function Vms() {
  const [cluster] = useConsole(selectClusters);
  return cluster === undefined ? null : <VmsScreen cluster={cluster} />;
}

it('watches the height of every row, whichever VM its element showed first', async () => {
  // Without a layout, everything has a height of 0, and no row would be in view.
  for (const property of ['clientHeight', 'offsetHeight'] as const)
    vi.spyOn(HTMLElement.prototype, property, 'get').mockImplementation(function height(this: HTMLElement) {
      return this.className.includes('scroller') ? 900 : 38;
    });
  const watched = new Set<Element>();
  vi.spyOn(ResizeObserver.prototype, 'observe').mockImplementation((row) => void watched.add(row));
  vi.spyOn(ResizeObserver.prototype, 'unobserve').mockImplementation((row) => void watched.delete(row));
  await act(async () => await renderConsole(<Vms />, healthy()));
  const filter = document.querySelector('input[aria-label="Filter by name, host or uuid"]');
  if (filter === null) throw new Error('There is no filter.');
  // The element of web-1 is reused for mail. Then web-1 gets another one.
  for (const value of ['web', 'mail', ''])
    await act(async () => fireEvent.change(filter, { target: { value } }));
  const rows = [...document.querySelectorAll('tbody[data-index]')];
  expect(rows.length).toBeGreaterThan(5);
  expect(rows.filter((row) => !watched.has(row))).toEqual([]);
});
