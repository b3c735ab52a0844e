// @vitest-environment happy-dom
import { act, cleanup, fireEvent, render, screen } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { ActionMenu } from './ActionMenu.tsx';

afterEach(cleanup);

it('leaves the focus on its button after an entry was chosen, so that a dialog can return it there', async () => {
  const onClick = vi.fn<() => void>();
  render(<ActionMenu text="Cluster" items={[{ label: 'Remove', onClick }]} />);
  const button = screen.getByRole('button', { name: 'Cluster' });
  await act(async () => fireEvent.click(button));
  const entry = screen.getByRole('menuitem', { name: 'Remove' });
  entry.focus();
  await act(async () => fireEvent.click(entry));
  expect(onClick).toHaveBeenCalledOnce();
  expect(document.activeElement).toBe(button);
});

it('keeps its entries in place while it is open', async () => {
  const [shutDown, start] = ['Shut down', 'Start'].map((label) => ({ label, onClick: () => undefined }));
  const menu = (...items: (typeof start)[]) => (
    <ActionMenu text="Host" items={items.flatMap((item) => item ?? [])} />
  );
  const { rerender } = render(menu(start));
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Host' })));
  rerender(menu(shutDown));
  expect(screen.getByRole('menuitem').textContent).toBe('Start');
});
