// @vitest-environment happy-dom
import { fireEvent, render, screen } from '@testing-library/react';
import { expect, it } from 'vitest';
import { ViewDialog } from './ViewDialog.tsx';

it('only the upper of two dialogs is read aloud, and closed by Escape', () => {
  const closed = [];
  const dialog = (title) => <ViewDialog key={title} title={title} close={() => closed.push(title)} />;
  const { rerender } = render(null);
  for (const titles of [['form'], ['form', 'key'], ['form', 'key'], ['form']]) {
    rerender(titles.map(dialog));
    expect(screen.getByRole('dialog').textContent).toContain(titles.at(-1));
    fireEvent.keyDown(document.body, { key: 'Escape' });
  }
  expect(closed).toEqual(['form', 'key', 'key', 'form']);
});
