import { join } from 'node:path';
import { z } from 'zod';
import { type Leaving, leavingSchema } from '../../../contract/cluster/pause.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { hasFlag } from './flags.ts';

/* The order to stop with the whole site, and how far this host has come with any shutdown. A boot ends both. */

/** Times are by `clock.now`, which all processes of a host share. */
const siteStopSchema = z.object({
  /** When the VMs that still run are forced off. */
  forcedAt: z.number(),
  /** When this host powers off at the latest. */
  offAt: z.number(),
  /** False if the hosts were only found to shut down together. Minime then leaves VMware hosts alone. */
  isOrdered: z.boolean(),
  by: z.string().optional(),
  /** The time of the boot, as the clock showed it then. It moves if the clock is set. */
  bootedAt: z.number().optional(),
});
export type SiteStop = z.infer<typeof siteStopSchema>;

const orderPath = ({ paths }: Host): string => join(paths.run, 'site-stop.json');
const progressPath = ({ paths }: Host): string => join(paths.run, 'leaving.json');

/** The kernel reports the time of the boot in whole seconds. */
const jitterMs = 2000;

/** The deadlines follow a clock that was set since the order, so that a new process has no more time than the last. */
export async function readSiteStop(host: Host): Promise<SiteStop | undefined> {
  const order = await readJsonIfExists(orderPath(host), siteStopSchema);
  if (order?.bootedAt === undefined) return order;
  const { bootedAt } = await host.machine.identity();
  const shiftMs = bootedAt - order.bootedAt;
  if (Math.abs(shiftMs) <= jitterMs) return order;
  return { ...order, bootedAt, forcedAt: order.forcedAt + shiftMs, offAt: order.offAt + shiftMs };
}

/** Adds an order to the one that there may be already. The earlier deadlines count. */
export const addSiteStop = (host: Host, order: SiteStop): Promise<void> =>
  host.exclusively('requests', async () => {
    const before = (await readSiteStop(host)) ?? order;
    const merged: SiteStop = {
      forcedAt: Math.min(before.forcedAt, order.forcedAt),
      offAt: Math.min(before.offAt, order.offAt),
      isOrdered: before.isOrdered || order.isOrdered,
      by: before.by ?? order.by,
      bootedAt: (await host.machine.identity()).bootedAt,
    };
    await writeUntilReboot(orderPath(host), JSON.stringify(merged));
  });

/** Undefined unless this host shuts down. Until it has looked at its VMs, it claims to run the last tier. */
export async function readLeaving(host: Host): Promise<Leaving | undefined> {
  const order = await readSiteStop(host);
  if (order === undefined && !(await hasFlag(host, 'leaving')) && !(await hasFlag(host, 'shutting-down')))
    return undefined;
  const progress = await readJsonIfExists(progressPath(host), leavingSchema);
  return {
    tiers: [Number.MAX_SAFE_INTEGER],
    running: 0,
    stage: 'vms',
    ...progress,
    forcedAt: order?.forcedAt,
  };
}

/** Never rejects: the other hosts then only wait for longer. */
export const showLeaving = (host: Host, progress: Omit<Leaving, 'forcedAt'>): Promise<void> =>
  writeUntilReboot(progressPath(host), JSON.stringify(progress)).catch((error: unknown) =>
    host.log.warn({ error }, 'cannot show the progress of the shutdown'),
  );
