import { join } from 'node:path';
import { app, BrowserWindow, dialog, nativeTheme, screen } from 'electron';
import type { Logger } from 'pino';
import { openJsonFile } from '../console/files/jsonFile.ts';
import { askBeforeLeaving } from './leaving.ts';
import { minimumSize, openingBounds, type WindowState, windowStateSchema } from './windowState.ts';

/** PatternFly's page backgrounds, so that the window does not flash before its first paint. */
const background = { dark: '#151515', light: '#f2f2f2' };

export interface WindowOptions {
  url: string;
  /** Absolute path of the built preload script. */
  preload: string;
  stateFolder: string;
  logger: Logger;
  /** Called when the window closes. `kept` resolves once its position is written; the process must not end before. */
  onClose: (kept: Promise<void>) => void;
}

/** Opens the window, and shows it once the page is ready to paint. */
export async function openWindow({
  url,
  preload,
  stateFolder,
  logger,
  onClose,
}: WindowOptions): Promise<BrowserWindow> {
  const remembered = await openJsonFile<WindowState | null>(join(stateFolder, 'window.json'), {
    schema: windowStateSchema.nullable(),
    fallback: null,
    now: Date.now(),
  });
  const workAreas = screen.getAllDisplays().map((display) => display.workArea);
  const window = new BrowserWindow({
    ...openingBounds(remembered.value, workAreas),
    minWidth: minimumSize.width,
    minHeight: minimumSize.height,
    title: 'Minime',
    show: false,
    autoHideMenuBar: true,
    backgroundColor: nativeTheme.shouldUseDarkColors ? background.dark : background.light,
    webPreferences: {
      preload,
      sandbox: true,
      contextIsolation: true,
      nodeIntegration: false,
      webviewTag: false,
      // Electron would download the dictionaries from the internet.
      spellcheck: false,
    },
  });
  window.once('ready-to-show', () => {
    if (remembered.value?.maximized === true) window.maximize();
    window.show();
  });
  window.on('close', () => {
    const state = { bounds: window.getNormalBounds(), maximized: window.isMaximized() };
    const written = remembered.file.write(state);
    onClose(written.catch((error: unknown) => logger.warn({ err: error }, 'window state not kept')));
  });
  window.webContents.on('render-process-gone', (_event, { reason }) => {
    if (reason !== 'clean-exit') void offerReload(window, reason, logger);
  });
  askBeforeLeaving(window, () => confirmLeave(window));
  await window.loadURL(url).catch((error: unknown) => {
    if (!window.isDestroyed() && !isAborted(error)) throw error;
  });
  return window;
}

async function confirmLeave(window: BrowserWindow): Promise<boolean> {
  const leave = 1;
  const { response } = await dialog.showMessageBox(window, {
    type: 'question',
    message: 'You have changes that are not applied.',
    detail: 'They are lost when the window closes.',
    buttons: ['Stay', 'Leave'],
    defaultId: 0,
    cancelId: 0,
  });
  return response === leave;
}

/** True if the admin reloaded before the first load had finished. That is not a failure. */
const isAborted = (error: unknown) =>
  error instanceof Error && 'code' in error && error.code === 'ERR_ABORTED';

/** A crash of the page does not affect the core: a reload shows everything again. */
async function offerReload(window: BrowserWindow, reason: string, logger: Logger): Promise<void> {
  logger.error({ reason }, 'page crashed');
  const { response } = await dialog.showMessageBox(window, {
    type: 'error',
    message: 'The window of Minime has crashed.',
    detail: `Reason: ${reason}. Clusters are not affected.`,
    buttons: ['Reload', 'Quit'],
    defaultId: 0,
    cancelId: 1,
  });
  if (response === 0) window.reload();
  else app.quit();
}
