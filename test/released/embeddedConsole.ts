import { join } from 'node:path';
import { TestCore } from '../../electron/console/testing/testCore.ts';
import { version } from '../../package.json' with { type: 'json' };
import { root } from '../../scripts/build/targets.ts';
import type { Snapshot } from '../../src/contract/console-api/consoleApi.ts';
import { launchInProcess } from '../embedded/inProcess.ts';

const patienceMs = 600_000;

/** `hostProgram`: the file that it deploys. */
export const startConsole = (dataFolder: string, hostProgram: string): Promise<TestCore> =>
  TestCore.start({
    dataFolder,
    version,
    launchEmbedded: launchInProcess,
    resources: { hostProgram, hostFiles: join(root, 'resources/host'), embeddedProgram: '/nonexistent' },
  });

/** Waits until `find` returns something. */
export async function seen<T>(
  core: TestCore,
  what: string,
  find: (now: Snapshot) => T | undefined,
): Promise<T> {
  let found: T | undefined;
  const isThere = async (): Promise<boolean> => {
    found = find(await core.call('snapshot', {}));
    return found !== undefined;
  };
  await core.until(isThere, () => what, patienceMs);
  return found as T;
}

export async function succeeded(core: TestCore, { operationId }: { operationId: string }): Promise<void> {
  const { error } = await seen(core, 'the end of the operation', ({ operations }) =>
    operations.find(({ id, endedAt }) => id === operationId && endedAt !== undefined),
  );
  if (error !== undefined) throw new Error(`${error.message} ${error.cause ?? ''}`);
}
