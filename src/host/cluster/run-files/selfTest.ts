import { join } from 'node:path';
import { z } from 'zod';
import { selfTestReportSchema, selfTestStateSchema } from '../../../contract/host-api/selfTest.ts';
import type { NewerError } from '../../../contract/stored/stored.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { readIfExists, readJsonIfExists } from '../../util/filesIfThere.ts';
import { newerFile, writeStored } from '../../util/storedFile.ts';

/** The name of the result in the folder of state, and of the progress in the one that consoles follow. */
export const selfTestFile = 'self-test.json';

const resultSchema = z.object({
  format: z.literal(1),
  /** See `SelfTests`. */
  fingerprint: z.string(),
  report: selfTestReportSchema,
  /** The steps that failed, with the names that the report leaves out. */
  failed: selfTestReportSchema.shape.steps,
});
export type SelfTestResult = z.infer<typeof resultSchema>;

/** `to`: the host to which the test migrates its VM. `result`: if the system disk did not take it. */
const progressSchema = selfTestStateSchema
  .omit({ report: true })
  .extend({ to: z.string().optional(), result: resultSchema.optional() });
export type SelfTestProgress = z.infer<typeof progressSchema>;

const resultPath = (host: Host): string => join(host.paths.state, selfTestFile);
const progressPath = (host: Host): string => join(host.paths.run, selfTestFile);
const cancelPath = (host: Host): string => join(host.paths.run, 'self-test-cancelled');

export const readProgress = async (host: Host): Promise<SelfTestProgress> =>
  (await readJsonIfExists(progressPath(host), progressSchema)) ?? {};

export const showProgress = (host: Host, progress: SelfTestProgress): Promise<void> =>
  writeUntilReboot(progressPath(host), JSON.stringify(progress));

/** Undefined also if the file cannot be parsed. The host then tests itself again. */
export const readResult = async (host: Host): Promise<SelfTestResult | undefined> =>
  (await readProgress(host)).result ?? (await readJsonIfExists(resultPath(host), resultSchema));

/** Also ends the progress. */
export const keepResult = (host: Host, result: SelfTestResult): Promise<void> =>
  writeStored(resultPath(host), resultSchema, result).then(
    () => showProgress(host, {}),
    // A full disk may be just what the test has found.
    () => showProgress(host, { result }),
  );

export const newerSelfTest = (host: Host): Promise<NewerError | undefined> =>
  newerFile(resultPath(host), resultSchema);

/** `why` completes "because …". */
export const askToCancel = (host: Host, why: string): Promise<void> =>
  writeUntilReboot(cancelPath(host), why);
export const whyCancelled = (host: Host): Promise<string | undefined> => readIfExists(cancelPath(host));
export const forgetCancel = (host: Host): Promise<void> => rm(cancelPath(host), { force: true });
