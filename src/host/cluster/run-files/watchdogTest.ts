import { join } from 'node:path';
import { z } from 'zod';
import {
  type Fencing,
  type WatchdogTest,
  watchdogTestSchema,
} from '../../../contract/cluster/clusterState.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';

/* A host keeps the tests of its watchdog itself, since they must outlast its reset and hold only for its hardware. */

/** A test says nothing about another machine, driver or timeout. */
const setupSchema = z.object({
  machineId: z.string(),
  dmiUuid: z.string().optional(),
  identity: z.string().optional(),
  timeoutS: z.number(),
});
type Setup = z.infer<typeof setupSchema>;

const begunSchema = z.object({
  id: z.uuid(),
  bootId: z.string(),
  setup: setupSchema,
  by: z.string().optional(),
});
export type BegunTest = z.infer<typeof begunSchema>;

const storedTestsSchema = z.object({
  /** The newest test. If it ends without a result, `last` still counts. */
  begun: begunSchema,
  last: z.object({ id: z.uuid(), setup: setupSchema, result: watchdogTestSchema }).optional(),
});
type StoredTests = z.infer<typeof storedTestsSchema>;

const storedPath = (host: Host): string => join(host.paths.state, 'watchdog-test.json');

export const readWatchdogTests = (host: Host): Promise<StoredTests | undefined> =>
  readJsonIfExists(storedPath(host), storedTestsSchema);

export const writeWatchdogTests = (host: Host, tests: StoredTests): Promise<void> =>
  writeStored(storedPath(host), storedTestsSchema, tests);

/** SBD's own default. */
const usualTimeoutS = 5;

export async function setupOf(host: Host, { identity, timeoutS }: Fencing['watchdog']): Promise<Setup> {
  const { machineId, dmiUuid } = await host.machine.identity();
  return { machineId, dmiUuid, identity, timeoutS: timeoutS ?? usualTimeoutS };
}

/** The result of the last test of this very watchdog. A file that cannot be read leaves it untested. */
export async function lastWatchdogTest(
  host: Host,
  watchdog: Fencing['watchdog'],
): Promise<WatchdogTest | undefined> {
  if (watchdog.device === undefined) return undefined;
  const last = (await readWatchdogTests(host).catch(() => undefined))?.last;
  if (last === undefined) return undefined;
  const now = await setupOf(host, watchdog);
  // The timeout is unknown while the poison-pill disk cannot be read.
  const isSameTimeout = watchdog.timeoutS === undefined || now.timeoutS === last.setup.timeoutS;
  const isSame = (['machineId', 'dmiUuid', 'identity'] as const).every((key) => now[key] === last.setup[key]);
  return isSame && isSameTimeout ? last.result : undefined;
}

/** Times in Unix milliseconds. It ends by itself, in case the host is not reset and this program dies. */
const runningSchema = z.object({ bootId: z.string(), until: z.number(), unfedSince: z.number().optional() });
type RunningTest = z.infer<typeof runningSchema>;

const runningPath = (host: Host): string => join(host.paths.run, 'watchdog-test.json');

/** From now on, no VM starts on this host or moves to it. */
export const noteRunningTest = (host: Host, test: RunningTest): Promise<void> =>
  writeUntilReboot(runningPath(host), JSON.stringify(test));

export const forgetRunningTest = (host: Host): Promise<void> => rm(runningPath(host), { force: true });

export async function runningWatchdogTest(host: Host): Promise<RunningTest | undefined> {
  const test = await readJsonIfExists(runningPath(host), runningSchema);
  if (test === undefined || test.until <= host.clock.now()) return undefined;
  return test.bootId === (await host.machine.identity()).bootId ? test : undefined;
}

/** Rejects with `conflict` while this host waits for its reset. */
export async function mustNotTestWatchdog(host: Host, vmName: string): Promise<void> {
  if ((await runningWatchdogTest(host)) === undefined) return;
  const self = await nodeNameOf(host);
  throw new MinimeError({
    kind: 'conflict',
    message: `${vmName} cannot run on ${self} now, because a test of its watchdog is about to reset ${self}.`,
    remedy: `Choose another host, or wait until ${self} is back.`,
  });
}
