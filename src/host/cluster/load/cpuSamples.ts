import { join } from 'node:path';
import { z } from 'zod';
import type { Host } from '../../host.ts';
import type { CpuTicks } from '../../ports/machine.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { cpuPercent } from '../../util/proc.ts';

/**
 * Recent CPU readings. If a failover placed VMs by the CPU use of a single moment, a host that is only
 * starting a program would look fully loaded. Each program here is a process of its own and remembers
 * nothing, so sync, which runs every two minutes and after every change, saves readings in a folder that a
 * reboot empties.
 */
const samplesSchema = z.array(z.object({ at: z.number(), busy: z.number(), total: z.number() }));
type Samples = z.infer<typeof samplesSchema>;

/** A shorter period shows only a moment, a longer one is out of date. */
const shortestMs = 15_000;
const longestMs = 150_000;

const pathOf = (host: Host): string => join(host.paths.run, 'cpu.json');

const samplesOf = async (host: Host): Promise<Samples> =>
  (await readJsonIfExists(pathOf(host), samplesSchema)) ?? [];

export async function noteCpu(host: Host): Promise<void> {
  const now = host.clock.now();
  const known = (await samplesOf(host)).filter(({ at }) => at <= now && now - at <= longestMs);
  const last = known.at(-1);
  if (last !== undefined && now - last.at < shortestMs) return;
  const { busy, total } = await host.machine.cpu();
  await writeUntilReboot(pathOf(host), JSON.stringify([...known, { at: now, busy, total }]));
}

/**
 * Percent of all cores in use since the latest reading that is old enough. Undefined if there is no usable
 * reading.
 */
export async function recentCpuPercent(host: Host, cpu: CpuTicks): Promise<number | undefined> {
  const now = host.clock.now();
  const sample = (await samplesOf(host)).findLast(
    ({ at, total }) => now - at >= shortestMs && now - at <= longestMs && total < cpu.total,
  );
  return sample === undefined ? undefined : cpuPercent(sample, cpu);
}
