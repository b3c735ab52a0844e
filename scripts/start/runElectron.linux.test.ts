import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../electron/console/testing/temporaryFolder.ts';
import { startReports } from '../../electron/shell/startReport.ts';
import { runElectron } from './runElectron.ts';

const long = 600_000;

test.each([
  ['a crash just after the window appears is a failed start', 'shown', 3, long, 'no-window'],
  ['a later crash is not', 'shown', 3, 0, 'crashed'],
  ['nor is a crash beside a running Minime', 'handedOver', 3, long, 'crashed'],
  ['nor is a window that is closed at once', 'shown', 0, long, 'ended'],
] as const)('%s', async (_, step, code, steady, kind) => {
  const electron = join(await temporaryFolder(), 'electron');
  await writeFile(electron, `#!/bin/sh\necho '${startReports[step]}' >&2\nexit ${code}\n`, { mode: 0o755 });
  const limits = { ready: long, shown: long, exit: long, steady };
  expect(await runElectron(electron, [], limits)).toMatchObject({ kind });
});
