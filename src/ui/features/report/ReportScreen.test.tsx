// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { localDay } from '../../../contract/backups/logbook.ts';
import { addDays } from '../../../health/logbook/days.ts';
import { logbookOf, reported } from '../../testing/fixtures/logbook.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { ReportScreen } from './ReportScreen.tsx';

afterEach(cleanup);
const content = (cluster) => <ReportScreen cluster={cluster} />;

it('prints the month that was chosen, and shows no other while that is read', async () => {
  const snapshot = reported();
  let wait = Promise.resolve();
  const read = (range) => wait.then(() => logbookOf(snapshot, range, Date.now()));
  await act(() => renderConsole(content, snapshot, { 'backups.logbook': read }));
  expect(await screen.findByText(/^The month is not over/)).toBeTruthy();
  const answer = Promise.withResolvers();
  wait = answer.promise;
  const end = addDays(`${localDay(Date.now()).slice(0, 7)}-01`, -1);
  await act(async () =>
    fireEvent.change(screen.getByLabelText('Month'), { target: { value: end.slice(0, 7) } }),
  );
  expect(screen.queryByRole('table')).toBeNull();
  await act(async () => answer.resolve());
  const row = within(screen.getByRole('table', { name: 'Virtual machines' }))
    .getByText('dc01')
    .closest('tr');
  expect(row.cells[2].textContent).toBe(end.slice(8));
  expect(row.textContent).toMatch(/passed, last on .* the longest until/);
  window.print = vi.fn<() => void>();
  fireEvent.click(screen.getByRole('button', { name: /^Print/ }));
  expect(window.print).toHaveBeenCalledOnce();
});

it('makes no report without the logbook, and says why', async () => {
  const read = () => Promise.reject(new Error('No host has sent its logbook.'));
  await act(() => renderConsole(content, reported(), { 'backups.logbook': read }));
  expect(await screen.findByRole('button', { name: 'Try again' })).toBeTruthy();
  expect(screen.queryByText('Nothing is missing.')).toBeNull();
  expect(screen.getByRole('button', { name: /^Print/ }).disabled).toBe(true);
});
