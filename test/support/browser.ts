import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { chromiumPath } from '../e2e/prerequisites.ts';
import { pageTimeoutMs } from './pageTimeout.ts';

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

/** Opens a page with cookies and storage of its own. Closing the page removes them. */
export async function openPage(browser: Browser, options: BrowserContextOptions = {}): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, ...options });
  page.setDefaultTimeout(pageTimeoutMs);
  return page;
}
