import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { openBrowser, openPage } from '../support/browser.ts';
import { axeFindings, cutOff } from '../support/pageFindings.ts';
import { buildHarness } from './harness.ts';
import { shots } from './shots/index.ts';
import type { Shot } from './shots/shot.ts';

/**
 * Takes screenshots of the renderer's screens with scripted data, and lists what axe finds and what is cut off. For a
 * quick look while working on the renderer. `tsx test/ui/look.ts --out DIR [--only NAME,NAME…] [--theme dark]
 * [--size 1100x700] [--long-names]`. With `--docs` it renews those that the documentation shows.
 */
const { values } = parseArgs({
  options: {
    out: { type: 'string', default: 'out/look' },
    only: { type: 'string' },
    theme: { type: 'string' },
    size: { type: 'string' },
    'long-names': { type: 'boolean', default: false },
    docs: { type: 'boolean', default: false },
    'no-axe': { type: 'boolean', default: false },
  },
});

const harness = await buildHarness();
const browser = await openBrowser();

const out = values.docs
  ? path.resolve(import.meta.dirname, '../../docs/screenshots')
  : path.resolve(values.out);
await mkdir(out, { recursive: true });
const sizes = (values.size === undefined ? ['1440x900'] : [values.size]).map((size) =>
  size.split('x').map(Number),
);
const themes = values.theme === undefined ? ['light', ...(values.docs ? [] : ['dark'])] : [values.theme];
const wanted = (values.only ?? '').split(',');
const pictureOf = ({ name, picture = `${name}-light.png` }: Shot): string => picture;
/** A picture belongs to the shot that names it, or else to the shot of its own name. */
const isDocumented = (shot: Shot): boolean =>
  shot.picture !== undefined ||
  (existsSync(path.join(out, pictureOf(shot))) && !shots.some(({ picture }) => picture === pictureOf(shot)));
const chosen = shots.filter(
  (shot) => wanted.some((part) => shot.name.includes(part)) && (!values.docs || isDocumented(shot)),
);
let findings = 0;

for (const [width = 1440, height = 900] of sizes) {
  for (const theme of themes) {
    for (const shot of chosen) {
      const viewport = { width, height: (values.docs ? shot.height : undefined) ?? height };
      const page = await openPage(browser, { viewport, reducedMotion: 'reduce' });
      page.on('pageerror', (error) => console.log(`${shot.name}: ${error.message}`));
      page.on('console', (message) => {
        if (message.type() === 'error') console.log(`${shot.name}: ${message.text()}`);
      });
      await harness.open(page, { ...shot, theme, fail: shot.fail ?? '', longNames: values['long-names'] });
      try {
        await shot.act?.(page);
      } catch (error) {
        console.log(`${shot.name} ${theme} ${width}: ${String(error)}`);
        findings += 1;
      }
      await page.waitForTimeout(400);
      const file = values.docs ? pictureOf(shot) : `${shot.name}-${theme}-${width}.png`;
      await page.screenshot({ path: path.join(out, file) });
      const found = values['no-axe'] ? [] : [...(await axeFindings(page)), ...(await cutOff(page))];
      for (const finding of found) console.log(`${shot.name} ${theme} ${width}: ${finding}`);
      findings += found.length;
      await page.close();
    }
  }
}

await browser.close();
await harness.close();
console.log(`${findings} findings; pictures in ${out}`);
process.exitCode = findings === 0 ? 0 : 1;
