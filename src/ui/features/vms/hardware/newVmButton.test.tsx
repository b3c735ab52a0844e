// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { NewVmButton } from './NewVmButton.tsx';

afterEach(cleanup);

function Shown() {
  const [cluster] = useConsole(selectClusters);
  return cluster === undefined ? null : <NewVmButton cluster={cluster} />;
}

it('still shows the command for the selected host while the link to the hosts drops', async () => {
  const { bridge } = await act(() => renderConsole(<Shown />, healthy()));
  fireEvent.click(screen.getByRole('button', { name: 'New VM…' }));
  fireEvent.change(screen.getByRole('combobox'), { target: { value: 'kvm2' } });
  await act(async () => bridge.setLink(false));
  expect(screen.getByRole<HTMLSelectElement>('combobox').value).toBe('kvm2');
  expect(screen.getByText(/^virt-manager .*kvm2/)).toBeTruthy();
});
