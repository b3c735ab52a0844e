// @vitest-environment happy-dom
import { cleanup, render, screen } from '@testing-library/react';
import { createElement } from 'react';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';

// These tests demand that the shortcuts in test/support/quickScreens.ts hide nothing from the tests of screens.

afterEach(cleanup);

it('finds no element that inherits being hidden', () => {
  render(
    <>
      <div style={{ visibility: 'hidden' }}>
        <h1>Hidden</h1>
      </div>
      <h1>Shown</h1>
    </>,
  );
  expect(screen.getByRole('heading').textContent).toBe('Shown');
});

it('shows the page if an element never appears', async () => {
  render(<p>Present</p>);
  await expect(screen.findByText('Absent', {}, { timeout: 1 })).rejects.toThrow(/Absent.*Present/s);
});

it('keeps the warnings of React', () => {
  const error = vi.spyOn(console, 'error').mockImplementation(() => undefined);
  onTestFinished(() => error.mockRestore());
  render(createElement('p', { unknownToTheDom: 'x' }));
  expect(error.mock.calls.flat()).toContain('unknownToTheDom');
});
