import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import type { ConsoleBridge, Snapshot } from '../../../src/contract/console-api/consoleApi.ts';
import type { Prompt, PromptAnswer } from '../../../src/contract/console-api/inventory.ts';
import type { Check } from './checks.ts';
import type { Shell } from './shell.ts';
import { startSshServer } from './sshServer.ts';

declare const minime: ConsoleBridge;
declare global {
  interface Window {
    shellEvents?: unknown[];
  }
}

/**
 * A password entered by the admin must reach the host and stay nowhere else: not in the page, on disk or in a
 * log.
 */
export const passwordsGoToTheHostOnly: Check = async (shell) => {
  const wrong = `wrong-${randomBytes(12).toString('hex')}`;
  const right = `right-${randomBytes(12).toString('hex')}`;
  const server = await startSshServer(right);
  try {
    await recordEvents(shell);
    await addHost(shell, server.port);
    await answerPrompt(shell, 'host-key', { kind: 'host-key', accept: true });
    const secret = (answer: string) => ({ kind: 'secret' as const, answers: [answer], remember: false });
    const first = await answerPrompt(shell, 'secret', secret(wrong));
    await answerPrompt(shell, 'secret', secret(right), first);
    await expect.poll(() => server.tried).toEqual([wrong, right]);
    const places = {
      page: await pageContents(shell),
      disk: await shellTraces(shell),
      output: shell.output(),
    };
    // Each place must contain a known text. Otherwise the search would prove nothing.
    expect(places.page).toContain('127.0.0.1');
    expect(places.disk).toContain('127.0.0.1');
    const passwords = [wrong, right].map((password) => password.slice(6));
    const found = Object.entries(places).filter(([, text]) =>
      passwords.some((password) => text.includes(password)),
    );
    expect(found.map(([place]) => place)).toEqual([]);
  } finally {
    server.close();
  }
};

/** Records all further events in the page, for `pageContents`. */
async function recordEvents({ page }: Shell): Promise<void> {
  await page.evaluate(() => {
    window.shellEvents = [];
    minime.onEvent((event) => window.shellEvents?.push(event));
  });
}

async function addHost({ page }: Shell, port: number): Promise<void> {
  const answer = await page.evaluate(
    (to) => minime.call('hosts.add', { address: '127.0.0.1', port: to, user: 'admin' }),
    port,
  );
  expect(answer).toMatchObject({ ok: true });
}

/** Waits for a new prompt of this kind, answers it and returns it. */
async function answerPrompt(
  { page }: Shell,
  kind: Prompt['kind'],
  answer: PromptAnswer,
  before?: Prompt,
): Promise<Prompt> {
  const open = async () => {
    const { prompts } = await snapshot(page);
    return prompts.find((prompt) => prompt.kind === kind && prompt.id !== before?.id);
  };
  await expect.poll(open).toBeDefined();
  const prompt = await open();
  if (prompt === undefined) throw new Error('the prompt went away');
  const given = await page.evaluate((input) => minime.call('prompts.answer', input), {
    promptId: prompt.id,
    answer,
  });
  expect(given).toMatchObject({ ok: true });
  return prompt;
}

async function snapshot(page: Shell['page']): Promise<Snapshot> {
  const result = await page.evaluate(() => minime.call('snapshot', {}));
  if (!result.ok) throw new Error(result.error.message);
  return result.value;
}

/** Everything that reached the page or is stored in it. */
async function pageContents({ page }: Shell): Promise<string> {
  const kept = await page.evaluate(() => ({
    events: window.shellEvents,
    storage: [Object.entries(localStorage), Object.entries(sessionStorage)],
    url: location.href,
  }));
  return JSON.stringify([kept, await snapshot(page), await page.content()]);
}

/** Everything that the shell has written to disk, and its command line. */
async function shellTraces({ app, dataFolder }: Shell): Promise<string> {
  const started = await app.evaluate(() => [process.argv, process.env]);
  // The browser may rename or remove a file of its profile between the listing and the reading.
  const files = await vi.waitFor(() =>
    readdirSync(dataFolder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => contentOf(join(entry.parentPath, entry.name))),
  );
  return [JSON.stringify(started), ...files].join('\n');
}

/** On Windows, Chromium locks some files of its profile against all readers while it runs. */
function contentOf(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch (error) {
    if (process.platform === 'win32' && (error as NodeJS.ErrnoException).code === 'EBUSY') return '';
    throw error;
  }
}
