import { isAbsolute, join } from 'node:path';
import { z } from 'zod';
import { MinimeError } from '../../../contract/errors.ts';
import { sharedFileSystems } from '../../../contract/host-api/sharedFileSystems.ts';
import { readStored } from '../../../contract/stored/stored.ts';
import type { AtomicSteps } from '../../../files/replaceFile.ts';
import { minuteMs } from '../../../util/units.ts';
import { readHealth } from '../../agent/health/readHealth.ts';
import { PeriodicLoop } from '../../agent/periodicLoop.ts';
import { configOf, type Host } from '../../host.ts';
import { diskSteps, writeAtomically } from '../../util/atomicFile.ts';
import { open, rm } from '../../util/files.ts';
import { isMissing, readIfExists } from '../../util/filesIfThere.ts';
import { parseJson } from '../../util/json.ts';
import { writeStored } from '../../util/storedFile.ts';
import { statusReader } from '../healthStatus.ts';
import { type SectionReaders, sectionReaders } from '../sectionReaders.ts';
import { sparingReaders } from '../sparingReaders.ts';
import { metricsOf } from './metrics.ts';

/** Where Debian's and Ubuntu's node_exporter looks. */
export const defaultTextfileFolder = '/var/lib/prometheus/node-exporter';

const settingSchema = z.object({ format: z.literal(1), folder: z.string().refine(isAbsolute) });
const settingPath = (host: Host): string => join(host.paths.state, 'metrics.json');
const fileIn = (folder: string): string => join(folder, 'minime.prom');

export const readMetrics = async (host: Host, readers = sectionReaders(host)): Promise<string> =>
  metricsOf(await readHealth(host, { read: statusReader(host, readers) }));

/** Undefined if the agent keeps no file. */
export async function chosenFolder(host: Host): Promise<string | undefined> {
  const text = await readIfExists(settingPath(host));
  if (text === undefined) return undefined;
  const found = readStored(parseJson(text), settingSchema);
  if (found.state === 'good') return found.value.folder;
  throw new MinimeError({
    kind: 'storage',
    message: `${settingPath(host)} cannot be read.`,
    cause: found.cause,
    remedy: 'Run vmcl metrics --no-textfile, then choose the folder again.',
  });
}

/** node_exporter is not root. Nothing waits for the disk: the agent writes the file again after a boot. */
const readableSteps: AtomicSteps = {
  ...diskSteps,
  async writeAndFlush(path, bytes) {
    const file = await open(path, 'wx', 0o644);
    try {
      // The umask of an admin's shell may have taken rights away.
      await file.chmod?.(0o644);
      await file.writeFile(bytes);
    } finally {
      await file.close();
    }
  },
  flushFolder: () => Promise.resolve(),
};

async function write(folder: string, metrics: string): Promise<void> {
  try {
    await writeAtomically(fileIn(folder), metrics, { steps: readableSteps });
  } catch (error) {
    throw new MinimeError(
      {
        kind: isMissing(error) ? 'not-found' : 'storage',
        message: `${fileIn(folder)} cannot be written.`,
        cause: isMissing(error) ? 'The folder does not exist.' : `${(error as Error).message}.`,
        remedy: 'Name the folder that node_exporter has as --collector.textfile.directory.',
      },
      { cause: error },
    );
  }
}

/** Writes the file once, and has the agent keep it from now on. Resolves with its path. */
export async function startTextfile(host: Host, folder: string): Promise<string> {
  // Only a host that was set up has an agent.
  await configOf(host);
  if (sharedFileSystems.has((await host.machine.mountAt(folder))?.fsType ?? '')) {
    throw new MinimeError({
      kind: 'invalid-input',
      message: `${folder} is on shared storage.`,
      cause: 'The agent would hang if that storage fails.',
      remedy: 'Choose a folder on a local disk.',
    });
  }
  const before = await chosenFolder(host);
  await write(folder, await readMetrics(host));
  await writeStored(settingPath(host), settingSchema, { format: 1, folder });
  if (before !== undefined && before !== folder) await rm(fileIn(before), { force: true });
  return fileIn(folder);
}

/** Also removes the file, which would otherwise be reported as stale. */
export async function stopTextfile(host: Host): Promise<void> {
  // A setting that cannot be read names no file.
  const folder = await chosenFolder(host).catch(() => undefined);
  await rm(settingPath(host), { force: true });
  if (folder !== undefined) await rm(fileIn(folder), { force: true });
}

/** Does nothing unless an admin has chosen a folder. */
export async function renewTextfile(host: Host, readers: SectionReaders): Promise<void> {
  if ((await chosenFolder(host)) === undefined) return;
  const metrics = await readMetrics(host, readers);
  // The admin may have chosen otherwise meanwhile.
  const folder = await chosenFolder(host);
  if (folder !== undefined) await write(folder, metrics);
}

/** For the agent. `cachedHost` answers from its last known state, so a run starts few tools. */
export function keepTextfile(cachedHost: Host, readers = sparingReaders(cachedHost)): PeriodicLoop {
  return new PeriodicLoop({
    clock: cachedHost.clock,
    run: () => renewTextfile(cachedHost, readers),
    onFailure: (error) => cachedHost.log.warn({ error }, 'cannot write the metrics for node_exporter'),
    firstMs: minuteMs,
    everyMs: 2 * minuteMs,
    requestMs: 1000,
    limitMs: 15 * minuteMs,
    // No reason to end the agent: the timestamp in the file shows that it is stale.
    onStuck: () => cachedHost.log.warn({}, 'cannot read the metrics in time'),
  });
}
