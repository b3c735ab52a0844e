import { code, page, table } from './markdown.ts';

/** The variables of Minime's own that the product reads. A test compares this list with the source. */
export const variables: Readonly<Record<string, readonly [readBy: string, meaning: string]>> = {
  MINIME_DATA: [
    'the console',
    'The folder for hosts and settings. Default: `minime` in `$XDG_CONFIG_HOME` or `~/.config`; on macOS `~/Library/Application Support/Minime`; on Windows `Minime` in `%APPDATA%`.',
  ],
  MINIME_BROWSER: [
    'the web shell',
    'The browser that shows the window: Firefox, or one of the Chromium family. Default: one that is installed.',
  ],
  MINIME_LOG_LEVEL: [
    'the console',
    'How much it logs to standard error: `trace`, `debug`, `info`, `warn` (the default), `error`, `fatal` or `silent`.',
  ],
  VMCL_LOG: [
    '`vmcl`',
    'The same for the host program, whose services log to the journal. Default: `info`. Commands log in sentences. They log JSON if this is set, or with `--json` and no terminal.',
  ],
  VMCL_SELF_TEST: [
    '`vmcl agent`',
    '`manual`: the host runs only the [self-tests](../guide/self-test.md) that you start.',
  ],
  MINIME_COMMAND: [
    'the console, on hosts',
    'Not for you to set: the console marks the commands that it runs with it, so that it cancels no other process.',
  ],
  MINIME_HEARTBEAT_ROOT: [
    'the heartbeat of a host',
    'Not for you to set: in tests, a folder that stands for `/`.',
  ],
};

export const environmentPage = (): string =>
  page(
    'Environment variables',
    table(
      ['variable', 'read by', 'meaning'],
      Object.entries(variables).map(([name, cells]) => [code(name), ...cells]),
    ),
    'Like `ssh`, the console finds your SSH agent through `SSH_AUTH_SOCK`. On Linux it opens a window only if `DISPLAY` or `WAYLAND_DISPLAY` is set. `ELECTRON_EXEC_PATH` names an Electron to use.',
  );
