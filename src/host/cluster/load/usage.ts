import { join } from 'node:path';
import { z } from 'zod';
import type { VmUsage } from '../../ports/hypervisor.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';

/**
 * Last reading of the VMs' CPU time. It is kept in a file, because CPU use is the difference between two
 * readings and every sync is a process of its own.
 */
const sampleSchema = z.object({
  /** Unix milliseconds. */
  at: z.number(),
  vms: z.record(
    z.string(),
    z.object({ cpuTimeNs: z.number(), memoryUsed: z.number(), cpuPercent: z.number().optional() }),
  ),
});
export type UsageSample = z.infer<typeof sampleSchema>;

/** A shorter period shows what a VM is doing at this moment, not what it needs. */
const shortestMs = 5000;

/**
 * The next reading. If too little time has passed since the last one, keeps its percentages. Percent of one
 * core.
 */
export function nextSample(
  last: UsageSample | undefined,
  usage: readonly VmUsage[],
  now: number,
): UsageSample {
  const elapsedMs = last === undefined ? 0 : now - last.at;
  const young = last !== undefined && elapsedMs >= 0 && elapsedMs < shortestMs;
  const vms = usage.map(({ uuid, cpuTimeNs, memoryUsed }) => {
    const before = last?.vms[uuid];
    if (young && before !== undefined) return [uuid, { ...before, memoryUsed }] as const;
    const spent = before === undefined ? -1 : cpuTimeNs - before.cpuTimeNs;
    // The CPU time of a restarted VM begins at zero.
    const cpuPercent = spent < 0 || elapsedMs <= 0 ? undefined : Math.round((spent / elapsedMs) * 1e-3) / 10;
    return [uuid, { cpuTimeNs, memoryUsed, cpuPercent }] as const;
  });
  return { at: young ? last.at : now, vms: Object.fromEntries(vms) };
}

const pathOf = (runFolder: string): string => join(runFolder, 'usage.json');

/** Undefined if there is no valid reading. */
export const readSample = (runFolder: string): Promise<UsageSample | undefined> =>
  readJsonIfExists(pathOf(runFolder), sampleSchema);

export const writeSample = (runFolder: string, sample: UsageSample): Promise<void> =>
  writeUntilReboot(pathOf(runFolder), `${JSON.stringify(sample)}\n`);
