import type { Page } from 'playwright-core';
import { pageTimeoutMs } from '../../support/pageTimeout.ts';

const lookEveryMs = 500;

/** The pixels of the VM screen, and their number of colours. A black screen has one. */
async function picture(page: Page): Promise<{ text: string; colours: number }> {
  return await page.locator('canvas').evaluate((canvas) => {
    const shown = canvas as HTMLCanvasElement;
    const { width, height } = shown;
    const data = shown.getContext('2d')?.getImageData(0, 0, width, height).data ?? new Uint8ClampedArray();
    return { text: shown.toDataURL(), colours: new Set(new Uint32Array(data.buffer)).size };
  });
}

/** Waits until the screen of a VM shows something, presses a key, and waits until the picture changes. */
export async function seesKey(page: Page, key: string): Promise<void> {
  const until = async (what: string, isSo: (now: Awaited<ReturnType<typeof picture>>) => boolean) => {
    for (let waited = 0; waited < pageTimeoutMs; waited += lookEveryMs) {
      const now = await picture(page);
      if (isSo(now)) return now;
      await page.waitForTimeout(lookEveryMs);
    }
    throw new Error(`Waited in vain for ${what}.`);
  };
  const { text } = await until('something on the screen', ({ colours }) => colours > 1);
  await page.locator('canvas').click();
  await page.keyboard.press(key);
  await until(`the screen to change after ${key}`, (now) => now.colours > 1 && now.text !== text);
}
