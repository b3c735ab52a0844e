import { z } from 'zod';
import type { VmwareState } from '../../../../contract/vmware/vmwareState.ts';
import type { Remote } from './remote.ts';

const machineSchema = z.object({
  /** Parts of these files in `/proc`. */
  stat: z.string(),
  meminfo: z.string(),
  cpuinfo: z.string(),
  /** Unix seconds. */
  bootedAt: z.number(),
  /** Its devices, such as `vmnet8`. */
  networks: z.array(z.string().max(100)).max(1000),
  /** Changes when Workstation is updated. */
  vmrun: z.string(),
});
export type MachineFacts = z.infer<typeof machineSchema>;

export const factsOf = (remote: Remote): Promise<MachineFacts> =>
  remote.value(machineSchema, 'machine', [], { what: 'tell its load' });

function ticksIn(stat: string): { all: number; idle: number } {
  const ticks = (/^cpu +([\d ]+)/.exec(stat)?.[1] ?? '').split(' ').slice(0, 8).map(Number);
  return { all: ticks.reduce((sum, each) => sum + each, 0), idle: (ticks[3] ?? 0) + (ticks[4] ?? 0) };
}

/** `before`: the use of the processor is that since then, or else since the boot. */
export function loadOf(now: MachineFacts, before?: MachineFacts): Pick<VmwareState, 'cpu' | 'memory'> {
  const bytes = (key: string): number =>
    1024 * Number(new RegExp(`^${key}: +(\\d{1,15})`, 'm').exec(now.meminfo)?.[1] ?? 0);
  const last = ticksIn(now.stat);
  const first = ticksIn(before?.stat ?? '');
  const idle = last.all > first.all ? (last.idle - first.idle) / (last.all - first.all) : 1;
  const cores = now.stat.match(/^cpu\d/gm)?.length ?? 1;
  // Only shares of it are used, and the present clock rate would change at each look.
  const mhz = 1000 * cores;
  const model = /^model name\s*: (.{0,200})/m.exec(now.cpuinfo)?.[1] ?? '';
  return {
    cpu: { model, cores, mhz, usedMhz: Math.round(mhz * Math.min(1, Math.max(0, 1 - idle))) },
    memory: { total: bytes('MemTotal'), used: Math.max(0, bytes('MemTotal') - bytes('MemAvailable')) },
  };
}
