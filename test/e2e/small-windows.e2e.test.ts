import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openBrowser, openPage } from '../support/browser.ts';
import { axeFindings, cutOff } from '../support/pageFindings.ts';
import { buildHarness, type Harness } from '../ui/harness.ts';
import { shots } from '../ui/shots/index.ts';
import { headlessPath } from './prerequisites.ts';

const window = { width: 1024, height: 700 };
/** What a window of 1440 × 900 pixels leaves at a zoom of 200 %. Here most regions scroll, which axe checks too. */
const zoomedWindow = { width: 720, height: 450 };
const screens = [
  ...['clusters', 'problems', 'overview-failed-over', 'overview-troubled', 'hosts', 'host', 'host-log'],
  ...['vms', 'vms-new', 'vm-page', 'priorities-prioritized', 'priorities-thresholds', 'backups'],
  ...['history', 'record', 'drill-rehearsed', 'notifications', 'activity', 'settings', 'deploy-1-proposal'],
];

let harness: Harness;
let browser: Browser;

beforeAll(async () => {
  harness = await buildHarness();
  browser = await openBrowser(headlessPath);
});

afterAll(async () => {
  await browser?.close();
  await harness?.close();
});

describe('in small windows', () => {
  test.each(screens)('%s is whole and accessible', async (name) => {
    const shot = shots.find((one) => one.name === name);
    if (shot === undefined) throw new Error(`There is no shot ${name}.`);
    const page = await openPage(browser, { viewport: window, reducedMotion: 'reduce' });
    await harness.open(page, { ...shot, fail: shot.fail ?? '' });
    await shot.act?.(page);
    expect(await cutOff(page)).toEqual([]);
    await page.setViewportSize(zoomedWindow);
    expect([...(await axeFindings(page)), ...(await cutOff(page))]).toEqual([]);
    await page.close();
  });
});

test('a dialog says that it scrolls for as long as more lies below its edge', async () => {
  const page = await openPage(browser, { viewport: zoomedWindow, reducedMotion: 'reduce' });
  await harness.open(page, { scenario: 'bare', hash: '#/hosts' });
  await page.getByRole('button', { name: 'Add host' }).click();
  const cue = page.getByRole('dialog').getByText('Scroll down for more');
  await cue.waitFor();
  expect(await axeFindings(page)).toEqual([]);
  await cue.hover({ force: true, position: { x: 0, y: 0 } });
  await page.mouse.wheel(0, 2000);
  await cue.waitFor({ state: 'detached' });
  await page.mouse.wheel(0, -2000);
  await cue.waitFor();
  await page.setViewportSize({ width: 1440, height: 900 });
  await cue.waitFor({ state: 'detached' });
  await page.close();
});
