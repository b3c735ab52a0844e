import { expect, vi } from 'vitest';
import type { ConsoleBridge } from '../../../src/contract/console-api/consoleApi.ts';
import { withTimeout } from '../../../src/util/time.ts';
import type { Shell } from './shell.ts';

export { passwordsGoToTheHostOnly } from './secrets.ts';

/**
 * A property of the running shell. Each check must pass on the shell as built, and fail on copies broken on
 * purpose.
 */
export type Check = (shell: Shell) => Promise<void>;

declare global {
  interface Window {
    inlineScriptRan?: boolean;
  }
}

/** The bridge, as seen by code that runs in the page. */
declare const minime: ConsoleBridge;

/** Repeats an assertion for this time. A busy page may not answer once in it, so a last attempt has no time limit. */
const within = (ms: number, assertion: () => Promise<void>): Promise<void> =>
  vi.waitFor(assertion, ms).catch(assertion);

export const windowIsSandboxed: Check = async ({ app }) => {
  const preferences = await app.evaluate(({ BrowserWindow }) =>
    BrowserWindow.getAllWindows().map((window) => {
      // Electron has this method, but its types do not.
      const contents = window.webContents as unknown as { getLastWebPreferences(): Record<string, unknown> };
      const { sandbox, contextIsolation, nodeIntegration, webviewTag, webSecurity } =
        contents.getLastWebPreferences();
      return { sandbox, contextIsolation, nodeIntegration, webviewTag, webSecurity: webSecurity ?? true };
    }),
  );
  expect(preferences).toEqual([
    { sandbox: true, contextIsolation: true, nodeIntegration: false, webviewTag: false, webSecurity: true },
  ]);
};

export const pageHasNoNode: Check = async ({ page }) => {
  const found = await page.evaluate(() =>
    ['require', 'process', 'module', 'Buffer', 'global', '__dirname', 'electron', 'ipcRenderer'].filter(
      (name) => name in window,
    ),
  );
  expect(found).toEqual([]);
};

export const preloadGivesTheBridgeOnly: Check = async ({ page }) => {
  const surface = await page.evaluate(() => {
    const property = Object.getOwnPropertyDescriptor(window, 'minime');
    const members = Object.entries(minime).map(([name, value]) => `${name}: ${typeof value}`);
    return { members: members.sort(), writable: property?.writable, configurable: property?.configurable };
  });
  expect(surface).toEqual({
    members: ['call', 'onEvent', 'onLink', 'onStream', 'sendToStream'].map((name) => `${name}: function`),
    writable: false,
    configurable: false,
  });
};

export const callsAreAnswered: Check = async ({ page }) => {
  const answer = await page.evaluate(() => minime.call('snapshot', {}));
  expect(answer).toMatchObject({ ok: true, value: { app: { shell: 'electron' } } });
};

export const streamsAreCarried: Check = async ({ app, page }) => {
  await page.evaluate(() => {
    const heard: unknown[] = [];
    Object.assign(window, { heard });
    minime.onStream((reply) => {
      heard.push(reply.type === 'data' ? Array.from(reply.data) : reply);
    });
    const size = { columns: 80, rows: 24 };
    minime.sendToStream({ type: 'open', id: 1000, name: 'host.terminal', input: { hostId: 'nobody', size } });
  });
  const heard = async () => await page.evaluate(() => (window as { heard?: unknown[] }).heard ?? []);
  await expect.poll(heard).toMatchObject([{ type: 'closed', id: 1000, error: { kind: 'not-found' } }]);
  await app.evaluate(({ BrowserWindow }) => {
    const data = { type: 'data', id: 1000, data: Uint8Array.of(0, 128, 255) };
    BrowserWindow.getAllWindows()[0]?.webContents.send('minime:stream', data);
  });
  await expect.poll(heard).toContainEqual([0, 128, 255]);
};

export const badCallsAreRefused: Check = async ({ page }) => {
  const kinds = await page.evaluate(async () => {
    const call = (name: unknown, input?: unknown) =>
      minime.call(name as 'snapshot', input as Record<string, never>);
    const calls = [
      call('no.such.call', {}),
      call('__proto__', {}),
      call('constructor', {}),
      call(42, {}),
      call({ toString: 'snapshot' }, {}),
      call('hosts.remove', { hostId: 7 }),
      call('hosts.remove'),
      call('settings.set', { theme: 'loud' }),
      call('hosts.add', { address: '-oProxyCommand=x' }),
    ];
    const answers = await Promise.all(calls);
    return answers.map((answer) => (answer.ok ? 'carried out' : answer.error.kind));
  });
  expect(kinds.slice(0, 3)).toEqual(['unsupported', 'unsupported', 'unsupported']);
  expect(new Set(kinds.slice(3))).toEqual(new Set(['invalid-input']));
  // Values that cannot be cloned never leave the page.
  await expect(
    page.evaluate(() => minime.call('snapshot', { f: () => 1 } as unknown as Record<string, never>)),
  ).rejects.toThrow('could not be cloned');
};

/** A foreign page with our preload. In reality, another bug would have to load it first. */
export const strangersAreRefused: Check = async ({ app, page }) => {
  const loading = app.evaluateHandle(async ({ app: own, BrowserWindow }) => {
    const preload = `${own.getAppPath()}/out/preload/preload.cjs`;
    const window = new BrowserWindow({ show: false, webPreferences: { preload } });
    await window.loadURL('data:text/html,<title>stranger</title>');
    return { window };
  });
  const stranger = await withTimeout(loading, 90_000, { message: 'The foreign page has not loaded.' });
  const calling = stranger.evaluate(async ({ window }) => {
    try {
      return (await window.webContents.executeJavaScript("minime.call('snapshot', {})")) as unknown;
    } finally {
      window.destroy();
    }
  });
  const answer = await withTimeout(calling, 90_000, { message: 'The foreign page has got no answer.' });
  expect(answer).toMatchObject({ ok: false, error: { kind: 'not-permitted' } });
  expect(await page.evaluate(async () => (await minime.call('snapshot', {})).ok)).toBe(true);
};

export const eventsArePushed: Check = async ({ page, patientMs }) => {
  const names = await page.evaluate(async (withinMs) => {
    const seen: string[] = [];
    const nextEvent = () =>
      new Promise<void>((resolve, reject) => {
        const end = minime.onEvent(({ name }) => {
          // Others may come at any time, such as those about a host that another check has added.
          if (name !== 'settings.changed') return;
          end();
          resolve();
        });
        setTimeout(() => reject(new Error('no event came')), withinMs);
      });
    const end = minime.onEvent((event) => seen.push(event.name));
    const first = nextEvent();
    await minime.call('settings.set', { theme: 'dark' });
    await first;
    end();
    const second = nextEvent();
    await minime.call('settings.set', { theme: 'light' });
    await second;
    return seen;
  }, patientMs);
  expect(names.filter((name) => name === 'settings.changed')).toHaveLength(1);
};

export const inlineCodeIsBlocked: Check = async ({ page, patientMs }) => {
  const result = await page.evaluate(async (withinMs) => {
    const directives: string[] = [];
    /**
     * `by`: the CSP directive that blocks it. A blocked frame may be reported twice, the second time late.
     */
    const blocked = (by: string, act: () => void) =>
      new Promise<void>((resolve) => {
        const end = () => {
          document.removeEventListener('securitypolicyviolation', done);
          clearTimeout(late);
          resolve();
        };
        const done = ({ effectiveDirective }: SecurityPolicyViolationEvent) => {
          if (effectiveDirective !== by) return;
          directives.push(by);
          end();
        };
        // Ends the wait if nothing was blocked, since then there is no report.
        const late = setTimeout(end, withinMs);
        document.addEventListener('securitypolicyviolation', done);
        act();
      });
    const add = (tag: string, attributes: Record<string, string>, text = '') => {
      const element = document.createElement(tag);
      for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
      element.textContent = text;
      document.body.append(element);
      return element;
    };
    await blocked('script-src-elem', () => add('script', {}, 'window.inlineScriptRan = true'));
    await blocked('style-src-elem', () => add('style', {}, '#inline-style { color: rgb(1, 2, 3) }'));
    await blocked('style-src-attr', () => add('p', { style: 'color: rgb(1, 2, 3)', id: 'inline-style' }));
    await blocked('script-src-elem', () => add('script', { src: 'https://example.org/x.js' }));
    await blocked('img-src', () => add('img', { src: 'https://example.org/x.png' }));
    await blocked('frame-src', () => add('iframe', { src: 'https://example.org/' }));
    await blocked('connect-src', () => void fetch('https://example.org/').catch(() => undefined));
    const paragraph = document.querySelector('#inline-style');
    const color = paragraph === null ? '' : getComputedStyle(paragraph).color;
    return { directives, ran: window.inlineScriptRan ?? false, styled: color === 'rgb(1, 2, 3)' };
  }, patientMs);
  expect(result).toEqual({
    directives: [
      'script-src-elem',
      'style-src-elem',
      'style-src-attr',
      'script-src-elem',
      'img-src',
      'frame-src',
      'connect-src',
    ],
    ran: false,
    styled: false,
  });
};

export const permissionsAreDenied: Check = async ({ page }) => {
  const states = await page.evaluate(async () => {
    const names = ['geolocation', 'camera', 'clipboard-read'] as PermissionName[];
    return await Promise.all(names.map(async (name) => (await navigator.permissions.query({ name })).state));
  });
  expect(states).toEqual(['denied', 'denied', 'denied']);
};

export const notificationsAreAllowed: Check = async ({ page }) => {
  expect(await page.evaluate(() => Notification.permission)).toBe('granted');
};

export const navigationIsConfined: Check = async ({ app, page, patientMs }) => {
  const attempts = async () =>
    await app.evaluate(
      () => (globalThis as { attempts?: { url: string; prevented: boolean }[] }).attempts ?? [],
    );
  await app.evaluate(({ BrowserWindow }) => {
    const seen: { url: string; prevented: boolean }[] = [];
    Object.assign(globalThis, { attempts: seen });
    BrowserWindow.getAllWindows()[0]?.webContents.on('will-frame-navigate', (event) => {
      seen.push({ url: event.url, prevented: event.defaultPrevented });
    });
  });
  await page.evaluate(() => {
    location.href = 'https://example.org/by-script';
  });
  await within(patientMs, async () =>
    expect(await attempts()).toEqual([{ url: 'https://example.org/by-script', prevented: true }]),
  );
  await page.evaluate(() => {
    const link = document.createElement('a');
    link.href = 'http://example.org/by-link';
    document.body.append(link);
    link.click();
  });
  await within(patientMs, async () => expect(await attempts()).toHaveLength(2));
  expect((await attempts())[1]).toEqual({ url: 'http://example.org/by-link', prevented: true });
  const urls = await app.evaluate(({ BrowserWindow }) =>
    BrowserWindow.getAllWindows().map((window) => window.webContents.getURL()),
  );
  expect(urls).toEqual(['minime://app/']);
  await callsAreAnswered({ page } as Shell);
};

export const newWindowsAreDenied: Check = async ({ app, page, patientMs }) => {
  await app.evaluate(({ shell }) => {
    const opened: string[] = [];
    Object.assign(globalThis, { opened });
    shell.openExternal = (url: string) => {
      opened.push(url);
      return Promise.resolve();
    };
  });
  const returned = await page.evaluate(() =>
    [
      'https://example.org/docs',
      'http://example.org/',
      'file:///etc/passwd',
      'javascript:alert(1)',
      'mailto:admin@example.org',
      'smb://example.org/share',
      'https://user:password@example.org/',
    ].map((url) => window.open(url) === null),
  );
  expect(returned).toEqual(Array.from({ length: 7 }, () => true));
  await page.evaluate(() => {
    const link = document.createElement('a');
    link.href = 'https://example.org/link';
    link.target = '_blank';
    link.rel = 'noopener';
    document.body.append(link);
    link.click();
  });
  const opened = () => app.evaluate(() => (globalThis as { opened?: string[] }).opened);
  await within(patientMs, async () => expect(await opened()).toContain('https://example.org/link'));
  expect(await opened()).toEqual(['https://example.org/docs', 'https://example.org/link']);
  expect(await app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows().length)).toBe(1);
};

export const reloadKeepsWorking: Check = async (shell) => {
  const { page } = shell;
  await page.reload();
  await callsAreAnswered(shell);
  await eventsArePushed(shell);
  await Promise.all([page.waitForEvent('load'), page.evaluate(() => location.reload())]);
  await callsAreAnswered(shell);
  await eventsArePushed(shell);
};

export const themeReachesThePage: Check = async ({ page, patientMs }) => {
  const isDark = () => page.evaluate(() => matchMedia('(prefers-color-scheme: dark)').matches);
  for (const [theme, dark] of [
    ['dark', true],
    ['light', false],
  ] as const) {
    await page.evaluate((name) => minime.call('settings.set', { theme: name }), theme);
    await within(patientMs, async () => expect(await isDark()).toBe(dark));
  }
};
