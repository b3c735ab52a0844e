import type { Locator } from 'playwright-core';
import { expect } from 'vitest';

/** Presses Tab until the element has the focus. */
async function reach(target: Locator): Promise<void> {
  await expect.poll(() => target.isEnabled()).toBe(true);
  for (let tabs = 0; !(await target.evaluate((element) => element === document.activeElement)); tabs++) {
    if (tabs > 200) throw new Error(`The keyboard does not reach ${String(target)}.`);
    await target.page().keyboard.press('Tab');
  }
}

export async function pressOn(target: Locator, key = 'Enter'): Promise<void> {
  await reach(target);
  await target.page().keyboard.press(key);
}

export async function typeInto(target: Locator, text: string): Promise<void> {
  await reach(target);
  await target.page().keyboard.insertText(text);
}
