// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { NewVmButton } from './NewVmButton.tsx';

afterEach(cleanup);

it('still shows the command for the selected host while the link to the hosts drops', async () => {
  const { bridge } = await act(() =>
    renderConsole((cluster) => <NewVmButton cluster={cluster} />, healthy()),
  );
  fireEvent.click(screen.getByRole('button', { name: 'New VM…' }));
  fireEvent.change(screen.getByRole('combobox'), { target: { value: 'kvm2' } });
  await act(async () => bridge.setLink(false));
  expect(screen.getByRole<HTMLSelectElement>('combobox').value).toBe('kvm2');
  expect(screen.getByText(/^virt-manager .*kvm2/)).toBeTruthy();
});
