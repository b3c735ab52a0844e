import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { firstMinute } from './electron/firstMinute.ts';
import { launchShell, type Shell, testedOn } from './electron/shell.ts';

describe(`the embedded cluster in the Electron shell (${testedOn})`, () => {
  let shell: Shell;
  beforeAll(async () => {
    execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
    shell = await launchShell();
  });
  afterAll(() => shell?.close());

  test('starts, backs up KVM and VMware, restarts the VMs of a killed host on the others, and is removed', async () => {
    await firstMinute(shell.page);
    expect(shell.output()).not.toContain('BoringSSL lacks');
  });
});
