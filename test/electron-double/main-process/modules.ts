import { type ProtocolHandler, schemes } from '../chromium/schemes.ts';
import { app } from './app.ts';
import { createSafeStorage } from './safeStorage.ts';
import { strict } from './strict.ts';

/** The small modules of the main process, limited to what the shell uses. */

let hasSchemes = false;
export const protocol = strict('protocol', {
  registerSchemesAsPrivileged(
    list: { scheme: string; privileges: { standard?: boolean; secure?: boolean } }[],
  ): void {
    if (app.reallyReady)
      throw new Error('protocol.registerSchemesAsPrivileged should be called before app is ready');
    if (hasSchemes) throw new Error('Electron double: schemes can be registered only once');
    hasSchemes = true;
    for (const { scheme, privileges } of list) {
      if (!privileges.standard || !privileges.secure) {
        throw new Error(
          `Electron double: scheme ${scheme} is not standard and secure, which is not implemented`,
        );
      }
      schemes.privileged.add(scheme);
    }
  },
  handle(scheme: string, handler: ProtocolHandler): void {
    if (!app.reallyReady) throw new Error('Electron double: protocol.handle before the app is ready');
    schemes.handlers.set(scheme, handler);
  },
});

export const dialog = strict('dialog', {
  showErrorBox: (title: string, content: string) => process.stderr.write(`[dialog] ${title}: ${content}\n`),
});

export const shell = strict('shell', {
  openExternal(url: string): Promise<void> {
    process.stderr.write(`[openExternal] ${url}\n`);
    return Promise.resolve();
  },
});

export const screen = strict('screen', {
  getAllDisplays() {
    if (!app.reallyReady) throw new Error('Electron double: screen before the app is ready');
    return [{ id: 1, scaleFactor: 1, workArea: { x: 0, y: 0, width: 1920, height: 1040 } }];
  },
});

let applicationMenu: object | null = null;
export const Menu = strict('Menu', {
  buildFromTemplate: (template: object[]) => ({ items: template }),
  setApplicationMenu: (menu: object | null) => {
    applicationMenu = menu;
  },
  getApplicationMenu: () => applicationMenu,
});

export const safeStorage = strict(
  'safeStorage',
  createSafeStorage(
    () => app.commandLine.getSwitchValue('double-keyring'),
    () => app.reallyReady,
  ),
);
