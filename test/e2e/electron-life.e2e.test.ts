import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { shellCopy } from './electron/breakages.ts';
import { launchShell, makeFolder, onlyOnDouble, removeFolder, runShell, testedOn } from './electron/shell.ts';

/** What the Electron shell does from start to quit, and what it keeps until the next start. */
describe(`lifecycle of the Electron shell (${testedOn})`, () => {
  let appFolder: string;
  let dataFolder: string;
  beforeAll(() => {
    execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
  });
  beforeEach(() => {
    appFolder = shellCopy();
    dataFolder = makeFolder();
  });
  afterEach(async () => {
    await removeFolder(appFolder);
    await removeFolder(dataFolder);
  });

  test('the window reopens with its position and colour, and quitting releases the data folder', async () => {
    const bounds = { x: 40, y: 30, width: 1100, height: 700 };
    const first = await launchShell({ appFolder, dataFolder });
    expect(existsSync(join(dataFolder, 'lock'))).toBe(true);
    await first.page.evaluate("minime.call('settings.set', { theme: 'dark' })");
    await first.app.evaluate(
      ({ BrowserWindow }, to) => BrowserWindow.getAllWindows()[0]?.setBounds(to),
      bounds,
    );
    await first.close();
    expect(existsSync(join(dataFolder, 'lock'))).toBe(false);

    const second = await launchShell({ appFolder, dataFolder });
    try {
      const window = await second.app.evaluate(({ BrowserWindow }) => {
        const [opened] = BrowserWindow.getAllWindows();
        return { bounds: opened?.getBounds(), colour: opened?.getBackgroundColor().toLowerCase() };
      });
      expect(window).toEqual({ bounds, colour: '#151515' });
    } finally {
      await second.close();
    }
  });

  test('a crashed page can be reloaded', async () => {
    const shell = await launchShell({ appFolder, dataFolder });
    try {
      await shell.app.evaluate(({ BrowserWindow, dialog }) => {
        dialog.showMessageBox = () => Promise.resolve({ response: 0, checkboxChecked: false });
        const contents = BrowserWindow.getAllWindows()[0]?.webContents;
        // Not earlier: the first load may be reported only now.
        contents?.once('render-process-gone', () =>
          contents.once('did-finish-load', () => Object.assign(globalThis, { loadedAgain: true })),
        );
        contents?.forcefullyCrashRenderer();
      });
      const loadedAgain = () =>
        shell.app.evaluate(() => (globalThis as { loadedAgain?: boolean }).loadedAgain);
      await expect.poll(loadedAgain).toBe(true);
      const answer = await shell.app.evaluate(({ BrowserWindow }) =>
        BrowserWindow.getAllWindows()[0]?.webContents.executeJavaScript("minime.call('snapshot', {})"),
      );
      expect(answer).toMatchObject({ ok: true });
    } finally {
      await shell.close();
    }
  });

  test.each(onlyOnDouble)('a second start shows the window of the first and exits', async () => {
    const first = await launchShell({ appFolder, dataFolder });
    try {
      await first.app.evaluate(({ BrowserWindow }) => {
        const [window] = BrowserWindow.getAllWindows();
        window?.minimize();
        window?.once('focus', () => Object.assign(globalThis, { focused: true }));
      });
      const { code } = await runShell(appFolder, dataFolder);
      expect(code).toBe(0);
      const focused = () => first.app.evaluate(() => (globalThis as { focused?: boolean }).focused);
      await expect.poll(focused).toBe(true);
      const minimized = ({ BrowserWindow }: typeof Electron.CrossProcessExports) =>
        BrowserWindow.getAllWindows()[0]?.isMinimized();
      expect(await first.app.evaluate(minimized)).toBe(false);
    } finally {
      await first.close();
    }
  });

  // Only on the double: Electron's own dialog would wait for a click.
  test.each(onlyOnDouble)('a failed start reports the reason in one line and in a dialog', async () => {
    mkdirSync(join(dataFolder, 'settings.json'));
    const { code, output } = await runShell(appFolder, dataFolder);
    expect(code).toBe(1);
    expect(output).toMatch(/^Minime could not start: .*settings\.json.*$/m);
    expect(output).toContain('[dialog] Minime could not start:');
  });
});
