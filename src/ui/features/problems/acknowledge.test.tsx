// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { withRisks } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { ProblemsScreen } from './ProblemsScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

it('a risk has one button beside its other actions, whose dialog says how acknowledging and accepting differ', async () => {
  const handlers = { 'problems.acknowledge': () => ({}) };
  const { bridge } = await act(async () => renderConsole(<ProblemsScreen />, withRisks(), handlers));
  const button = screen.getByRole('button', { name: /^Acknowledge or accept: desk, sandbox/ });
  const actions = button.closest('li').querySelectorAll('button, .mm-finding-actions a');
  expect([...actions].map(({ textContent }) => textContent)).toEqual([
    'Open backups',
    'Acknowledge or accept…',
  ]);
  expect(actions[0].parentElement).toBe(button.parentElement);
  fireEvent.click(button);
  const dialog = within(screen.getByRole('dialog'));
  expect(
    dialog.getByText(/^An acknowledged problem returns after its time\. An accepted risk never/),
  ).toBeTruthy();
  await act(async () => fireEvent.click(dialog.getByRole('button', { name: 'Acknowledge' })));
  const [asked] = bridge.calls.at(-1).input.problems;
  expect(asked).toMatchObject({ problem: 'backup-vms-foreign||', forHours: 24 });
  expect(asked.accepted).toBeUndefined();
});
