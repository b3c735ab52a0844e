// @vitest-environment happy-dom

import { act, cleanup, fireEvent } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { giveHeights } from '../../../testing/steps.ts';
import { VmsScreen } from '../VmsScreen.tsx';

afterEach(() => {
  cleanup();
  vi.restoreAllMocks();
});

it('watches the height of every row, whichever VM its element showed first', async () => {
  giveHeights();
  const watched = new Set<Element>();
  vi.spyOn(ResizeObserver.prototype, 'observe').mockImplementation((row) => void watched.add(row));
  vi.spyOn(ResizeObserver.prototype, 'unobserve').mockImplementation((row) => void watched.delete(row));
  await act(async () => await renderConsole((cluster) => <VmsScreen cluster={cluster} />, healthy()));
  const filter = document.querySelector('input[aria-label="Filter by name, host or uuid"]');
  if (filter === null) throw new Error('There is no filter.');
  // The element of web-1 is reused for mail. Then web-1 gets another one.
  for (const value of ['web', 'mail', ''])
    await act(async () => fireEvent.change(filter, { target: { value } }));
  const rows = [...document.querySelectorAll('tbody[data-index]')];
  expect(rows.length).toBeGreaterThan(5);
  expect(rows.filter((row) => !watched.has(row))).toEqual([]);
});
