import { type Browser, chromium } from 'playwright-core';
import { chromiumPath } from '../e2e/prerequisites.ts';

/** Debian's Chromium, without its own network requests. As root it runs without its sandbox. */
export async function openBrowser(executablePath = chromiumPath): Promise<Browser> {
  return await chromium.launch({
    executablePath,
    args: [
      ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
}
