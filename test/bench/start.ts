import { join } from 'node:path';
import { startWebConsole } from '../e2e/console/webConsole.ts';
import { headlessPath } from '../e2e/prerequisites.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { quantile } from './quantile.ts';

const RUNS = 7;

/** From the command `minime` until it gives its address, and until a browser that is open shows the first screen. */
export async function startBench(): Promise<object> {
  const browser = await openBrowser(headlessPath);
  const ready: number[] = [];
  const firstScreen: number[] = [];
  try {
    for (let run = 0; run < RUNS; run++) {
      const page = await openPage(browser);
      const started = performance.now();
      const web = await startWebConsole(join(import.meta.dirname, '../../bin/minime.cjs'));
      try {
        ready.push(performance.now() - started);
        await page.goto(web.address);
        await page.getByText('Add your first host').waitFor();
        firstScreen.push(performance.now() - started);
      } finally {
        await page.close();
        await web.close();
      }
    }
  } finally {
    await browser.close();
  }
  return { runs: RUNS, readyMs: summary(ready), firstScreenMs: summary(firstScreen) };
}

function summary(samples: readonly number[]): { median: number; worst: number } {
  const sorted = samples.map(Math.round).sort((one, other) => one - other);
  return { median: quantile(sorted, 0.5), worst: quantile(sorted, 1) };
}
