// @vitest-environment happy-dom
import { cleanup, fireEvent, render, screen } from '@testing-library/react';
import { useLayoutEffect } from 'react';
import { afterEach, expect, it, vi } from 'vitest';
import { FormDialog } from './FormDialog.tsx';
import { Modal } from './Modal.ts';
import { ViewDialog } from './ViewDialog.tsx';

afterEach(() => {
  cleanup();
  vi.useRealTimers();
});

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

const form = (
  <FormDialog title="Rename" action="Save" submit={async () => true} close={() => undefined}>
    <input aria-label="Name" />
  </FormDialog>
);

it('focuses the first field of a form', () => {
  vi.useFakeTimers();
  render(form);
  vi.runOnlyPendingTimers();
  expect(document.activeElement).toBe(screen.getByLabelText('Name'));
});

it('focuses the close button if the wanted element is missing', () => {
  vi.useFakeTimers();
  render(<Modal isOpen aria-label="Empty" onClose={() => undefined} elementToFocus="#missing" />);
  vi.runOnlyPendingTimers();
  expect(document.activeElement).toBe(screen.getByLabelText('Close'));
});

/** Lets timers fire after React has changed the page, but before it has cleaned up the effects of what it removed. */
function TimersFire(): null {
  useLayoutEffect(() => void vi.runOnlyPendingTimers(), []);
  return null;
}

it('leaves the focus with its opener if it closes before it has taken the focus', () => {
  vi.useFakeTimers();
  render(<input aria-label="Opener" />);
  screen.getByLabelText('Opener').focus();
  render(form).rerender(<TimersFire />);
  expect(document.activeElement).toBe(screen.getByLabelText('Opener'));
});
