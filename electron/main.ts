import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  app,
  BrowserWindow,
  dialog,
  ipcMain,
  nativeTheme,
  protocol,
  safeStorage,
  session,
  shell,
} from 'electron';
import { z } from 'zod';
import { settingsSchema } from '../src/contract/console-api/inventory.ts';
import { printable } from '../src/contract/printable.ts';
import { type ConsoleCore, createConsoleCore } from './console/core.ts';
import { defaultDataFolder } from './console/files/dataFolder.ts';
import { openKeyringSecrets } from './console/secrets/keyringSecrets.ts';
import { EVENT_CHANNEL } from './shell/channels.ts';
import { identifyApp } from './shell/identity.ts';
import { serveCalls, serveStreams } from './shell/ipc.ts';
import { setMenu } from './shell/menu.ts';
import { ownPage, PAGE_SCHEME } from './shell/ownPage.ts';
import { servePageFiles } from './shell/pageFiles.ts';
import { openSecrets } from './shell/secretStorage.ts';
import { confineNavigation, denyPermissions } from './shell/security.ts';
import { makeShellFolder } from './shell/shellFolder.ts';
import { startFailure } from './shell/startFailure.ts';
import { REPORT_SWITCH, startReports } from './shell/startReport.ts';
import { openWindow } from './shell/window.ts';
import { consoleLogger } from './web/consoleLogger.ts';
import { loadStaticFiles } from './web/staticFiles.ts';

/** Set by the build. True only under `electron-vite dev`, so a release can never load another page. */
declare const __DEVELOPMENT__: boolean;

const shownSettings = z.object({ settings: settingsSchema });

/** The project folder, or app.asar. */
const appFolder = fileURLToPath(new URL('../..', import.meta.url));
const dataFolder = defaultDataFolder();
const devServer = __DEVELOPMENT__ ? process.env.ELECTRON_RENDERER_URL : undefined;
const page = ownPage(devServer);
const logger = consoleLogger(process.stderr);
// The terminal may be gone, and Electron shows every uncaught error in a dialog that blocks the core.
process.stderr.on('error', () => undefined);
const isWatched = app.commandLine.hasSwitch(REPORT_SWITCH);
let windowStateKept = Promise.resolve();

start().catch(giveUp);

async function start(): Promise<void> {
  // Electron requires these calls before the app is ready, so they must come before the first await.
  const shellFolder = makeShellFolder(dataFolder);
  app.setPath('userData', shellFolder);
  protocol.registerSchemesAsPrivileged([
    { scheme: PAGE_SCHEME, privileges: { standard: true, secure: true } },
  ]);
  confineNavigation(app, shell, page, logger);
  if (!app.requestSingleInstanceLock()) {
    process.stderr.write(printable(`Minime is already running on ${dataFolder}: see its window.\n`));
    report('handedOver');
    app.quit();
    return;
  }
  app.on('second-instance', showWindow);
  app.on('window-all-closed', () => app.quit());
  await app.whenReady();
  report('ready');
  const icon = join(appFolder, 'resources/icon.png');
  identifyApp(app, process.platform, icon);

  const core = await openCore();
  quitCleanly(core);
  await followTheme(core);
  setMenu(process.platform);
  denyPermissions(session.defaultSession, page);
  if (devServer === undefined) {
    protocol.handle(PAGE_SCHEME, servePageFiles(await loadStaticFiles(join(appFolder, 'out/renderer'))));
  }
  serveCalls(ipcMain, page, (name, input) => core.call(name, input));
  serveStreams(ipcMain, page, core.connectStreams);
  core.onEvent((event) => {
    for (const window of BrowserWindow.getAllWindows()) window.webContents.send(EVENT_CHANNEL, event);
  });
  const preload = join(appFolder, 'out/preload/preload.cjs');
  await openWindow({
    url: page.url,
    preload,
    icon,
    stateFolder: shellFolder,
    logger,
    onClose: (kept) => {
      windowStateKept = kept;
    },
  });
  report('shown');
}

function report(step: keyof typeof startReports): void {
  if (isWatched) process.stderr.write(`${startReports[step]}\n`);
}

async function openCore(): Promise<ConsoleCore> {
  const secretStorage = await openSecrets({
    encryption: safeStorage,
    openKeyring: openKeyringSecrets,
    dataFolder,
    platform: process.platform,
    logger,
  });
  return await createConsoleCore({
    dataFolder,
    ...downloadsOption(),
    shell: 'electron',
    version: app.getVersion(),
    secretStorage,
    resources: {
      hostProgram: join(appFolder, 'out/host/vmcl.cjs'),
      hostFiles: join(appFolder, 'resources/host'),
      embeddedProgram: join(appFolder, 'out/embedded/embedded.cjs'),
    },
    logger,
  });
}

/** Electron throws if Windows cannot find the folder, e.g. on a share that is offline. The core has a default. */
function downloadsOption(): { downloadsFolder?: string } {
  try {
    return { downloadsFolder: app.getPath('downloads') };
  } catch {
    return {};
  }
}

/**
 * The setting decides which prefers-color-scheme the page sees, and the window's colour before its first
 * paint.
 */
async function followTheme(core: ConsoleCore): Promise<void> {
  const snapshot = await core.call('snapshot', {});
  if (snapshot.ok) nativeTheme.themeSource = shownSettings.parse(snapshot.value).settings.theme;
  core.onEvent((event) => {
    if (event.name === 'settings.changed') nativeTheme.themeSource = event.data.theme;
  });
}

/** Before the process ends, the core closes its connections, and the position of the window is written. */
function quitCleanly(core: ConsoleCore): void {
  let state: 'open' | 'closing' | 'closed' = 'open';
  app.on('will-quit', (event) => {
    if (state === 'closed') return;
    event.preventDefault();
    if (state === 'closing') return;
    state = 'closing';
    void core
      .dispose()
      .catch((error: unknown) => logger.error({ err: error }, 'core did not close cleanly'))
      .then(() => windowStateKept)
      .then(() => {
        state = 'closed';
        app.quit();
      });
  });
}

function showWindow(): void {
  const window = BrowserWindow.getAllWindows()[0];
  if (window?.isMinimized()) window.restore();
  window?.show();
  window?.focus();
}

function giveUp(thrown: unknown): void {
  const failure = startFailure(thrown);
  process.stderr.write(printable(`${failure.line}\n`));
  if (failure.info.kind === 'internal') logger.fatal({ err: thrown }, 'start failed');
  // The command `minime` tries the browser next, and the dialog would hold it up.
  if (!isWatched) dialog.showErrorBox(failure.title, failure.text);
  app.exit(1);
}
