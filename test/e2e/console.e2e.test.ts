import { execFileSync } from 'node:child_process';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { Lab } from '../lab/lab.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { acceptProposal, deployNow, untilDeployed } from './console/deployment.ts';
import { addHost, answerSecret } from './console/hosts.ts';
import { acknowledge, incidentCard, startFromCard } from './console/incident.ts';
import { examine } from './console/look.ts';
import { seesKey } from './console/screens.ts';
import {
  chooseFor,
  halfMemoryMiB,
  keepHalfFree,
  migrateTo,
  typeIntoConsole,
  untilRecorded,
} from './console/virtualMachines.ts';
import { startWebConsole, type WebConsole } from './console/webConsole.ts';
import { openTab } from './embedded/steps.ts';
import { headlessPath } from './prerequisites.ts';

/**
 * What an admin does with three bare hosts, in a real browser on real hosts. Each step builds on the one
 * before. Waiting for something to appear is the assertion: it fails if it does not.
 */

let lab: Lab;
let web: WebConsole;
let browser: Browser;
let page: Page;
/** Errors reported by the page itself. A browser logs refused styles and scripts here. */
const pageErrors: string[] = [];

const host = (name: string): Lab['hosts'][number] => {
  const found = lab.hosts.find((candidate) => candidate.name === name);
  if (found === undefined) throw new Error(`no host ${name}`);
  return found;
};

beforeAll(async () => {
  execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
  lab = await Lab.fresh({ name: 'e2e', hosts: 3 });
  browser = await openBrowser(headlessPath);
  page = await openPage(browser);
  page.on('console', (message) => {
    if (message.type() === 'error') pageErrors.push(message.text());
  });
  page.on('pageerror', (error) => pageErrors.push(error.message));
  // Last, because its address is valid for a minute.
  web = await startWebConsole();
  await page.goto(web.address);
});

afterAll(async () => {
  await browser?.close();
  await web?.close();
  await lab?.down();
});

/** Each step needs the previous ones. Without them it would only run into its timeout. */
let failedBefore = false;

beforeEach(() => {
  if (failedBefore) throw new Error('Not tried: a step before it has failed.');
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail' && !failedBefore) {
    failedBefore = true;
    await page.screenshot({ path: `test-results/${task.name.replaceAll(/[^a-z0-9]+/gi, '-')}.png` });
  }
  expect(pageErrors.splice(0)).toEqual([]);
});

describe('the console in a browser', { concurrent: false }, () => {
  test('an empty console explains how to begin', async () => {
    await page.getByText('Add your first host').waitFor();
    expect(await examine(page, 'start')).toEqual([]);
  });

  test('a host is added with a key after its fingerprint was confirmed', async () => {
    await addHost(page, host('n1'), { user: 'root', identityFile: lab.sshKeyPath });
    await page.getByText('Not set up').waitFor();
  });

  test('a wrong password is reported and asked for again', async () => {
    await addHost(page, host('n2'), { user: 'root', secrets: ['not the password'] });
    await page.getByRole('dialog').getByText('The host did not accept this password').waitFor();
    await answerSecret(page, 'minime-lab');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByText('Not set up').nth(1).waitFor();
  });

  test('a user without root access uses sudo', async () => {
    await addHost(page, host('n3'), { user: 'admin', identityFile: lab.sshKeyPath, secrets: ['minime-lab'] });
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    // The proposal has only hosts that are connected.
    await page.getByText('Not set up').nth(2).waitFor();
    expect(await examine(page, 'hosts-bare')).toEqual([]);
  });

  // The deployment on embedded hosts shows what an admin sees if a host dies halfway.
  test('one click deploys the proposal', async () => {
    const findings: string[] = [];
    const look = async (step: string): Promise<void> => {
      // Wait until the screenshot has something to show.
      if (step === 'deploy-running') await page.waitForTimeout(5_000);
      findings.push(...(await examine(page, step)));
    };
    // Its disk is on storage that all hosts share.
    await lab.addVm('n1', { name: 'older' });
    await acceptProposal(page, look);
    await deployNow(page, look);
    await untilDeployed(page, look);
    expect(findings).toEqual([]);
  });

  test('the overview shows a healthy cluster', async () => {
    await page.getByRole('link', { name: 'Open e2e' }).click();
    await page.getByText('3 of 3 online').waitFor();
    await page.getByText('18 of 18 up').waitFor();
    await page.getByText('3 of 3 at home').waitFor();
    expect(await examine(page, 'overview')).toEqual([]);
  });

  test('a VM appears once it is defined, its definition reaches the quorum disk, and it runs once it is started', async () => {
    const names = ['web 1', 'Buchhaltung "Süd"', 'mail'];
    for (const name of names) await lab.addVm('n1', { name });
    await lab.addVm('n1', { name: 'boot-menu', screen: 'vnc' });
    await lab.addVm('n2', { name: 'test-local', disk: 'local' });
    await lab.addVm('n3', { name: 'shop' });
    await lab.addVm('n3', { name: 'archive', memoryMiB: halfMemoryMiB });
    await openTab(page, 'Virtual machines');
    for (const name of names) {
      await page.getByRole('row').filter({ hasText: name }).getByText('current').waitFor();
    }
    await lab.startVm('n1', 'web 1');
    await page.getByRole('row').filter({ hasText: 'web 1' }).getByText('running').waitFor();
    await page.getByRole('row').filter({ hasText: 'test-local' }).getByText('unprotected').waitFor();
    expect(await examine(page, 'vms')).toEqual([]);
  });

  test('a reload shows the same page again', async () => {
    await page.reload();
    await page.getByRole('row').filter({ hasText: 'web 1' }).getByText('running').waitFor();
  });

  test('the list of hosts and the page of a host work', async () => {
    await openTab(page, 'Hosts');
    await page.getByRole('link', { name: 'n1', exact: true }).waitFor();
    expect(await examine(page, 'hosts')).toEqual([]);
    await page.getByRole('link', { name: 'n1', exact: true }).click();
    await page.getByRole('heading', { name: 'n1' }).waitFor();
    expect(await examine(page, 'host')).toEqual([]);
    for (const screen of ['Activity', 'Settings']) {
      await page.getByRole('link', { name: screen, exact: true }).click();
      await page.getByRole('heading', { name: screen }).waitFor();
      expect(await examine(page, screen.toLowerCase())).toEqual([]);
    }
  });

  test('a VM is started from its row, and its screen is visible and accepts keys', async () => {
    await openTab(page, 'Virtual machines');
    await chooseFor(page, 'boot-menu', 'Start');
    await page.getByRole('row').filter({ hasText: 'boot-menu' }).getByText('running').waitFor();
    await chooseFor(page, 'boot-menu', 'Screen');
    await page.getByText('Connected through n1').waitFor();
    await seesKey(page, 'Escape');
    expect(await examine(page, 'vm-screen')).toEqual([]);
    // Boots the guest from its disk.
    await page.keyboard.press('1');
  });

  test('its serial console accepts letters, and follows it when it migrates live', async () => {
    await page.getByRole('link', { name: 'Serial console' }).click();
    const boot = await typeIntoConsole(page);
    await migrateTo(page, 'boot-menu', 'n2');
    expect(await typeIntoConsole(page)).toBe(boot);
    expect(await examine(page, 'vm-console')).toEqual([]);
  });

  test('it shuts down when asked', async () => {
    await page.getByRole('button', { name: 'Shut down', exact: true }).click();
    await page.getByText('boot-menu is not running').waitFor();
  });

  test('a host has a journal and a terminal', async () => {
    await openTab(page, 'Hosts');
    await page.getByRole('link', { name: 'n1', exact: true }).click();
    await page.getByRole('link', { name: 'Log', exact: true }).click();
    await page.getByRole('table', { name: 'Log of n1' }).getByText('pacemaker').first().waitFor();
    expect(await examine(page, 'host-log')).toEqual([]);
    await page.getByRole('link', { name: 'Terminal' }).click();
    await page.getByText('Connected', { exact: true }).waitFor();
    await page.keyboard.type('echo answer-$((6*7))\n');
    await page.locator('.xterm-rows').getByText('answer-42').waitFor();
  });

  test('a cut heartbeat link is reported as down', async () => {
    await lab.cutLink('n3', 2);
    await openTab(page, 'Overview');
    await page.getByText('link 1 degraded').waitFor();
    expect(await examine(page, 'overview-link-down')).toEqual([]);
    await lab.mendLink('n3', 2);
    await page.getByText('18 of 18 up').waitFor();
  });

  test('several VMs start at once, and a threshold may leave no room for one of them', async () => {
    await openTab(page, 'Virtual machines');
    for (const vm of ['shop', 'archive']) await page.getByRole('checkbox', { name: `Select ${vm}` }).check();
    await page.getByRole('button', { name: 'Actions for 2 selected VMs' }).click();
    await page.getByRole('menuitem', { name: 'Start', exact: true }).click();
    for (const vm of ['shop', 'archive'])
      await page.getByRole('row').filter({ hasText: vm }).getByText('running').waitFor();
    await keepHalfFree(page);
  });

  test('a dead host is shown as unreachable at once, with the age of its last state, and never as healthy', async () => {
    await openTab(page, 'Overview');
    await untilRecorded(lab, 'n3', ['shop', 'archive']);
    await lab.kill('n3');
    await page.getByText(/2 of 3 online/).waitFor();
    await page
      .getByText(/^seen /)
      .first()
      .waitFor();
    expect(await examine(page, 'overview-host-down')).toEqual([]);
  });

  test('its card says how it was fenced and what is down, and starts a VM that found no room', async () => {
    const card = incidentCard(page, 'n3');
    await card.getByText('1 of 2 VMs running again').waitFor();
    await card.getByText(/^Fenced /).waitFor();
    await card.getByText(/^No host can take it/).waitFor();
    expect(await examine(page, 'overview-vm-down')).toEqual([]);
    await startFromCard(card, 'archive', 'n1');
    await card.getByText('2 of 2 VMs running again').waitFor();
    expect(await examine(page, 'overview-running-again')).toEqual([]);
  });

  test('the card stays until it is acknowledged, and the host can return', async () => {
    await acknowledge(incidentCard(page, 'n3'));
    await lab.boot('n3');
    await page.getByText('3 of 3 online').waitFor();
  });
});
