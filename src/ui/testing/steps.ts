import { act, fireEvent, screen, within } from '@testing-library/react';
import { expect, onTestFinished, vi } from 'vitest';

export const click = (element: HTMLElement) => act(async () => fireEvent.click(element));
export const dialog = () => within(document.querySelector<HTMLElement>('[role=dialog]') ?? document.body);
export const confirm = (text: string) => click(dialog().getByRole('button', { name: text }));
export const type = (label: string | RegExp, value: string) =>
  fireEvent.change(dialog().getByLabelText(label), { target: { value } });
const menuOf = (name: string) => screen.getByLabelText(`Actions for ${name}`, { selector: 'button' });
export const rowOf = (name: string) => menuOf(name).closest('tr')?.textContent;

/** Resolves with the texts of its entries. */
export async function openMenu(name: string) {
  await click(menuOf(name));
  const items = await screen.findAllByText(() => true, { selector: '[role=menuitem]' }, { timeout: 30_000 });
  return items.map(({ textContent }) => textContent);
}

export async function choose(name: string, item: string) {
  await openMenu(name);
  await click(screen.getByText(item, { selector: '[role=menuitem] *' }));
}

/** Without a layout, everything has a height of 0, and no row of the list of VMs would be in view. */
export function giveHeights(row = 38): void {
  for (const property of ['clientHeight', 'offsetHeight'] as const) {
    const spy = vi.spyOn(HTMLElement.prototype, property, 'get').mockImplementation(function height(
      this: HTMLElement,
    ) {
      return /scroller|mm-prio-plan$/.test(this.className) ? 900 : row;
    });
    onTestFinished(() => spy.mockRestore());
  }
}

/** Holds back what a dialog does after a pause in typing, however slow the machine is. `findBy…` hangs meanwhile. */
export function holdTimers(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
}

/** Demands that a restore waits for its preview, and lets that arrive. Call `holdTimers` before the form changes. */
export async function previewed(): Promise<void> {
  expect(screen.queryByText(/^Checking what/)).not.toBeNull();
  await act(() => vi.runOnlyPendingTimersAsync());
  expect(screen.queryByText(/^Checking what/)).toBeNull();
}
