import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { createSafeStorage } from '../electron-double/main-process/safeStorage.ts';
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
    // A desktop may shrink a window to its screen, which on a test machine can be 1024 by 768.
    const bounds = { x: 40, y: 50, width: 940, height: 610 };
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

  test.each(onlyOnDouble)('the window is shown without ready-to-show, as on Wayland', async () => {
    const shell = await launchShell({ appFolder, dataFolder, switches: ['--double-no-ready-to-show'] });
    try {
      const isVisible = () =>
        shell.app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows()[0]?.isVisible());
      await expect.poll(isVisible).toBe(true);
    } finally {
      await shell.close();
    }
  });

  test.each(onlyOnDouble)(
    'a password under the fallback key is reported, and moved once there is a keyring',
    async () => {
      const ciphertext = await createSafeStorage(() => '').encryptStringAsync('hunter2');
      const secrets = { 'password:root@kvm1:22': ciphertext.toString('base64') };
      mkdirSync(join(dataFolder, 'electron'));
      writeFileSync(join(dataFolder, 'electron/secrets.json'), JSON.stringify({ format: 1, secrets }));
      // Without the addon, the developer's own keyring is out of reach.
      unlinkSync(join(appFolder, 'node_modules'));
      for (const [key, secretStorage, id] of [
        ['', 'memory', 'secrets-exposed'],
        ['key', 'system-keyring', 'secrets-moved'],
      ]) {
        const shell = await launchShell({ appFolder, dataFolder, switches: [`--double-keyring=${key}`] });
        const snapshot = await shell.page.evaluate("minime.call('snapshot', {})");
        await shell.close();
        expect(snapshot).toMatchObject({ value: { app: { secretStorage, notices: [{ id }] } } });
      }
    },
  );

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
