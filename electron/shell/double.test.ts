import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

const modules = new URL('../../test/electron-double/main-process/modules.ts', import.meta.url).href;

test.each([
  ['screen.getAllDisplays()', 'before the app is ready'],
  ['protocol.registerSchemesAsPrivileged([]); protocol.registerSchemesAsPrivileged([])', 'only once'],
])('the double refuses what Electron forbids: %s', (calls, refusal) => {
  // In a process of its own, since the double takes over the signals.
  const program = `import(${JSON.stringify(modules)}).then(({ screen, protocol }) => { ${calls} })`;
  const { stderr } = spawnSync(process.execPath, ['--import=tsx', '--eval', program], { encoding: 'utf8' });
  expect(stderr).toMatch(new RegExp(`^Error: .*${refusal}`, 'm'));
});
