import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Logger } from 'pino';
import { z } from 'zod';
import { toErrorInfo } from '../../src/contract/errors.ts';
import { printable } from '../../src/contract/printable.ts';
import { createConsoleCore } from '../console/core.ts';
import { defaultDataFolder } from '../console/files/dataFolder.ts';
import { openCiphertexts } from '../console/secrets/ciphertexts.ts';
import { withExposedSecrets } from '../console/secrets/exposedSecrets.ts';
import { openKeyringSecrets } from '../console/secrets/keyringSecrets.ts';
import { memorySecrets } from '../console/secrets/memorySecrets.ts';
import { openPassphraseSecrets } from '../console/secrets/passphraseSecrets.ts';
import type { SecretStorage } from '../console/secrets/secretStorage.ts';
import { keepAddress } from './addressFile.ts';
import { askPassphrase } from './askPassphrase.ts';
import { showInBrowser } from './browser.ts';
import { chooseBrowser, nextBrowser } from './chooseBrowser.ts';
import { consoleLogger } from './consoleLogger.ts';
import { logStream } from './logStream.ts';
import { type Arguments, webCommand } from './options.ts';
import { startWebShell, type WebShell } from './webShell.ts';

/** The project folder. This file is built to out/web/server.js. */
const projectFolder = fileURLToPath(new URL('../..', import.meta.url));

async function openSecrets(chosen: Arguments, logger: Logger): Promise<SecretStorage> {
  const storage = await openStorage(chosen);
  if (process.platform !== 'linux') return storage;
  return await withExposedSecrets(storage, await openCiphertexts(defaultDataFolder(), logger), logger);
}

async function openStorage({ passphrase }: Arguments): Promise<SecretStorage> {
  if (passphrase === undefined) return (await openKeyringSecrets()) ?? memorySecrets();
  const path = join(defaultDataFolder(), 'secrets.json');
  const { storage, notice } = await openPassphraseSecrets(path, askPassphrase, Date.now());
  if (notice !== undefined) say([notice.title, notice.remedy].join(' '));
  return storage;
}

async function main(): Promise<void> {
  const chosen = webCommand().parse().opts<Arguments>();
  const logger = consoleLogger(logStream());
  const { version } = z
    .object({ version: z.string() })
    .parse(JSON.parse(readFileSync(join(projectFolder, 'package.json'), 'utf8')));

  const core = await createConsoleCore({
    dataFolder: defaultDataFolder(),
    shell: 'web',
    version,
    secretStorage: await openSecrets(chosen, logger),
    resources: {
      hostProgram: join(projectFolder, 'out/host/vmcl.cjs'),
      hostFiles: join(projectFolder, 'resources/host'),
      embeddedProgram: join(projectFolder, 'out/embedded/embedded.cjs'),
    },
    logger,
  });
  const shell = await startWebShell({
    core,
    rendererFolder: join(projectFolder, 'out/renderer'),
    port: chosen.port,
    logger,
  }).catch(async (error: unknown) => {
    await core.dispose();
    throw error;
  });

  const finished = new AbortController();
  const stop = () => finished.abort();
  process.once('SIGINT', stop); // A second Ctrl+C ends the process at once.
  process.on('SIGTERM', stop);
  process.on('SIGHUP', stop);
  process.on('SIGBREAK', stop); // Ctrl+Break on Windows.

  try {
    await open(shell, chosen, finished, logger);
    if (!finished.signal.aborted) await once(finished.signal);
  } finally {
    // Otherwise a shell that no one can reach would keep the data folder.
    finished.abort();
    await shell.close();
    await core.dispose();
  }
}

/** Opens a window, or tells the admin which address to open. */
async function open(
  shell: WebShell,
  chosen: Arguments,
  finished: AbortController,
  logger: Logger,
): Promise<void> {
  const browser = chosen.open ? chooseBrowser() : null;
  if (chosen.urlFile !== undefined) {
    await keepAddress(chosen.urlFile, {
      newAddress: () => shell.newAddress(),
      signal: finished.signal,
      onFailure: (error) => logger.warn({ err: error }, 'the address was not renewed'),
    });
    say(`The address to open in a browser is in ${chosen.urlFile}.`);
  } else if (browser !== null && 'browser' in browser) {
    void showWindow(shell, browser.browser, chosen, finished);
  } else {
    if (browser !== null) say(`No window can be opened here: ${browser.reason}.`);
    if (browser?.remedy !== undefined) say(browser.remedy);
    withoutWindow(shell, chosen, finished);
  }
}

/** Runs until the window is closed. If no browser starts, the admin gets the address instead. */
async function showWindow(
  shell: WebShell,
  browser: string,
  chosen: Arguments,
  finished: AbortController,
  failed: readonly string[] = [],
): Promise<void> {
  // On macOS, a program keeps running without windows.
  const close = process.platform === 'darwin' ? 'Quit that browser (Cmd+Q)' : 'Close the window';
  say(`Minime is running in a window of ${browser}. ${close} to end it.`);
  const ending = await showInBrowser(browser, shell.newAddress(), finished.signal);
  if (
    finished.signal.aborted ||
    ending.kind === 'stopped' ||
    (ending.kind === 'closed' && shell.wasOpened())
  ) {
    finished.abort();
    return;
  }
  say(`${browser} could not show Minime (${ending.how}).`);
  const next = shell.wasOpened() ? undefined : nextBrowser([...failed, browser]);
  if (next === undefined) withoutWindow(shell, chosen, finished);
  else await showWindow(shell, next, chosen, finished, [...failed, browser]);
}

/** Started from a menu, Minime has no terminal: no one would see the address, or be able to end it. */
function withoutWindow(shell: WebShell, chosen: Arguments, finished: AbortController): void {
  if (chosen.requireWindow === undefined) {
    offerAddress(shell, finished.signal);
    return;
  }
  process.exitCode = 1;
  finished.abort();
}

function offerAddress(shell: WebShell, signal: AbortSignal): void {
  const print = () =>
    say(`Open this address in a browser within a minute (it works once): ${shell.newAddress()}`);
  print();
  if (!process.stdin.isTTY) return;
  say('Press Enter for a new address, Ctrl+C to end.');
  const lines = createInterface({ input: process.stdin });
  lines.on('line', print);
  signal.addEventListener('abort', () => lines.close(), { once: true });
}

function once(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
}

function say(line: string): void {
  process.stdout.write(printable(`${line}\n`));
}

main().catch((thrown: unknown) => {
  const { kind, message, cause, remedy, details } = toErrorInfo(thrown);
  process.stderr.write(
    printable(`${[message, cause, remedy].filter((part) => part !== undefined).join(' ')}\n`),
  );
  if (kind === 'internal' && details !== undefined) process.stderr.write(printable(`${details}\n`));
  process.exitCode = 1;
});
