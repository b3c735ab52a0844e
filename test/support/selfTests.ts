import { reportText, verdictOf } from '../../src/contract/host-api/selfTest.ts';
import type { LabConsole } from './labConsole.ts';

/** A host waits a minute after the last change of its cluster, and looks every 20 s. */
const untilDueMs = 100_000;

/** Waits for the tests that these hosts begin by themselves after `since`. Rejects with a report that has not passed. */
export async function passedSelfTests(
  console_: LabConsole,
  names: readonly string[],
  since = 0,
): Promise<void> {
  for (const name of names) {
    const last = async () => (await console_.view(name)).sections.system?.selfTest?.report;
    await console_.until(
      `${name} has tested itself`,
      async () => ((await last())?.at ?? 0) > since,
      untilDueMs,
    );
    const report = await last();
    if (report !== undefined && verdictOf(report) !== 'passed')
      throw new Error(`${name}:\n${reportText(report)}`);
  }
}
