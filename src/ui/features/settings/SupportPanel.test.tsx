// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import type { Operation } from '../../../contract/console-api/operation.ts';
import { operation } from '../../testing/fixtures/deployment.ts';
import { healthy } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { SupportPanel } from './SupportPanel.tsx';

afterEach(cleanup);

it('shows the progress, then where the file is and which host it lacks', async () => {
  const step = { id: 'save', host: null, title: '/home/anna/support.txt', detail: '2 of 3 hosts' };
  const running = operation({ id: 'support', kind: 'download', steps: [{ ...step, state: 'running' }] });
  let change: (to: Operation) => void = () => undefined;
  await act(async () =>
    renderConsole(<SupportPanel />, healthy(), {
      'support.save': (_input, bridge) => {
        change = (to) => bridge.emit('operation.changed', to);
        change(running);
        return { operationId: running.id };
      },
    }),
  );
  const button = screen.getByRole<HTMLButtonElement>('button', { name: 'Save a support file' });
  await act(async () => fireEvent.click(button));
  await screen.findByText(/2 of 3 hosts/);
  expect(button.disabled).toBe(true);

  const title = 'The support file lacks the log of kvm3.';
  const findings: Operation['findings'] = [{ id: 'host-left-out', severity: 'warning', title }];
  await act(async () => change({ ...running, state: 'done', findings }));
  await screen.findByText(/\/home\/anna\/support\.txt/);
  await screen.findByText(/lacks the log of kvm3/);
  expect(button.disabled).toBe(false);
});
