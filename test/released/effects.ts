import { expect, vi } from 'vitest';
import { defaultDataFolder } from '../../electron/console/files/dataFolder.ts';
import { chooseBrowser } from '../../electron/web/chooseBrowser.ts';
import { consoleLogger } from '../../electron/web/consoleLogger.ts';
import { readCommandLine } from '../../scripts/start/commandLine.ts';
import { linuxSelfTests } from '../../src/host/adapters/linux/self-test/linuxSelfTests.ts';
import type { Program } from './program.ts';

/** Checks what each variable and start flag of a release does. The caller restores the environment. */
export const effects: Record<string, (program: Program) => void | Promise<void>> = {
  MINIME_DATA: () => {
    vi.stubEnv('MINIME_DATA', '/data');
    expect(defaultDataFolder()).toBe('/data');
  },
  XDG_CONFIG_HOME: () => {
    vi.stubEnv('MINIME_DATA', undefined).stubEnv('XDG_CONFIG_HOME', '/config');
    expect(defaultDataFolder(undefined, 'linux')).toBe('/config/minime');
  },
  MINIME_BROWSER: () => {
    vi.stubEnv('DISPLAY', ':0').stubEnv('MINIME_BROWSER', '/opt/browser');
    expect(chooseBrowser()).toEqual({ browser: '/opt/browser' });
  },
  MINIME_LOG_LEVEL: () => {
    const lines: string[] = [];
    for (const level of [undefined, 'debug']) {
      vi.stubEnv('MINIME_LOG_LEVEL', level);
      consoleLogger({ write: (line) => void lines.push(line) }).debug(`with ${level}`);
    }
    expect(lines).toEqual([expect.stringContaining('with debug')]);
  },
  VMCL_LOG: async (program) => {
    // This program has no tools, so it logs that it cannot read the status.
    vi.stubEnv('VMCL_LOG', 'error');
    expect((await program.run('status')).stderr).toContain('"level":50');
    vi.stubEnv('VMCL_LOG', 'silent');
    expect((await program.run('status')).stderr).not.toContain('"level"');
  },
  VMCL_SELF_TEST: () => {
    const isAutomaticWith = (value: string | undefined): boolean => {
      vi.stubEnv('VMCL_SELF_TEST', value);
      return linuxSelfTests({} as never, {} as never).isAutomatic;
    };
    expect([undefined, 'manual'].map(isAutomaticWith)).toEqual([true, false]);
  },
  '--web': () => expect(readCommandLine(['--web'], '')).toEqual({ forced: 'web', options: [] }),
  '--electron': () =>
    expect(readCommandLine(['--electron'], '')).toEqual({ forced: 'electron', options: [] }),
};
