import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openBrowser, openPage } from '../support/browser.ts';
import { buildHarness, type Harness } from '../ui/harness.ts';
import { shots } from '../ui/shots/index.ts';
import { examine, findingsInBothThemes } from './console/look.ts';
import { headlessPath } from './prerequisites.ts';

/** The screens about backups in real Chromium. */

const backups = shots.filter(({ name }) => name.startsWith('backups'));

let harness: Harness;
let browser: Browser;

beforeAll(async () => {
  harness = await buildHarness(true);
  browser = await openBrowser(headlessPath);
});

afterAll(async () => {
  await browser?.close();
  await harness?.close();
});

async function open(name: string, width: number, height: number): Promise<Page> {
  const shot = backups.find((each) => each.name === name);
  if (shot === undefined) throw new Error(`there is no screen ${name}`);
  const page = await openPage(browser, { viewport: { width, height }, reducedMotion: 'reduce' });
  await harness.open(page, { scenario: shot.scenario, fail: shot.fail ?? '', hash: shot.hash });
  await shot.act?.(page);
  return page;
}

describe('the screens about backups', () => {
  // Scripted, since the embedded cluster has no backups of many days.
  test.each([
    ['backups', 'backups'],
    ['backups-point-booted', 'restore-points'],
    ['backups-restore', 'restore'],
  ])('%s is pictured in the guide', async (name, picture) => {
    const page = await open(name, 1440, 900);
    expect(await examine(page, picture)).toEqual([]);
    await page.close();
  });

  test('the arrow keys lead from one restore point to the next, and Tab to its restore', async () => {
    const page = await open('backups-points', 1440, 900);
    const slider = page.getByRole('slider', { name: 'Restore point' });
    const title = page.getByRole('heading', { level: 3 });
    const latest = await title.textContent();
    await slider.focus();
    await page.keyboard.press('ArrowLeft');
    const earlier = await title.textContent();
    expect(earlier).not.toBe(latest);
    expect(await slider.getAttribute('aria-valuetext')).toContain(earlier);
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.getByRole('dialog', { name: `Restore erp-db as of ${earlier}` }).waitFor();
    await page.close();
  });

  test.each(['backups-points-many', 'backups-points-list'])(
    '%s has no accessibility findings in a small window',
    async (name) => {
      const page = await open(name, 1024, 700);
      expect(await findingsInBothThemes(page, name)).toEqual([]);
      await page.close();
    },
  );
});

test('a folder that is typed just as the host proposes one stays as it is typed', async () => {
  const page = await openPage(browser);
  await harness.open(page, { scenario: 'bare', hash: '#/hosts' });
  await page.evaluate(() => {
    const { call } = window.scripted;
    // A real host answers when the dialog has come to rest.
    window.scripted.call = async (name, input) => {
      if (name === 'hosts.places') await new Promise((resolve) => setTimeout(resolve, 800));
      return await call(name, input);
    };
    const watch = new MutationObserver(() => {
      const labels = [...document.querySelectorAll('label')];
      const field = labels.find(({ textContent }) => textContent.startsWith('Folder'))?.control;
      field?.focus();
      if (!labels.some(({ textContent }) => textContent.startsWith('/srv/vms'))) return;
      watch.disconnect();
      // No keystroke comes before the microtasks of a rendering.
      queueMicrotask(() => document.execCommand('insertText', false, '/mnt/typed'));
    });
    watch.observe(document.body, { childList: true, subtree: true });
  });
  await page.getByRole('button', { name: 'Back up this host' }).first().click();
  await page.getByRole('radio', { name: /minime-backups/ }).waitFor();
  expect(await page.getByLabel(/^Folder/).inputValue()).toBe('/mnt/typed');
  await page.close();
});

test.each(['folder', 'disk', 'machine'])('setting up backups to a %s needs no scrolling', async (place) => {
  const page = await open(`backups-first-${place}`, 1280, 720);
  const body = page.getByRole('dialog').locator('.pf-v6-c-modal-box__body');
  expect(await body.evaluate((box) => box.scrollHeight - box.clientHeight)).toBe(0);
  await page.close();
});

test('a number with a comma stays as it was typed, and its dialog stays open', async () => {
  const page = await open('backups-first-wrong', 1280, 720);
  expect(await page.getByLabel('Keep, Days', { exact: true }).inputValue()).toBe('1,5');
  const reason = await page.getByText('Enter a whole number from 0 to 1000.').boundingBox();
  const body = await page.locator('.pf-v6-c-modal-box__body').boundingBox();
  expect(reason.y + reason.height).toBeLessThan(body.y + body.height);
  await page.close();
});

test('the table of VMs stays inside its panel when backups are overdue', async () => {
  const page = await open('backups-fail', 1280, 720);
  const panel = page.getByRole('region', { name: 'Virtual machines', exact: true });
  await panel.getByRole('img', { name: /night/ }).first().waitFor();
  expect(await panel.evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
  await page.close();
});
