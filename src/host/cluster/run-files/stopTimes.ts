import { join } from 'node:path';
import {
  mostStopTimes,
  newestStops,
  type StopTimes,
  stopTimesSchema,
  type VmStop,
} from '../../../contract/cluster/stopTimes.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';

/*
 * How long shutdowns took. Each host keeps the times of all VMs on its system disk, because most are measured
 * while the engine is stopped, and a VM may run on another host next. No shutdown fails for their sake.
 */

const tellMs = 3000;

const pathOf = ({ paths }: Host): string => join(paths.state, 'stop-times.json');

/** Without a readable file, nothing counts as measured. */
export const readStopTimes = async (host: Host): Promise<StopTimes> =>
  (await readJsonIfExists(pathOf(host), stopTimesSchema).catch(() => undefined)) ?? { vms: [] };

/** A shutdown that ends now. `askedAt` is by `clock.elapsed`. */
export const stopOf = (
  { clock }: Host,
  uuid: string,
  askedAt: number,
  outcome: VmStop['outcome'],
): VmStop => ({
  uuid,
  at: clock.now(),
  seconds: secondsSince(clock, askedAt),
  outcome,
});

const secondsSince = (clock: Host['clock'], elapsed: number): number =>
  Math.round((clock.elapsed() - elapsed) / 1000);

/** Keeps times that this host has measured, and sends them to the others without waiting. Never rejects. */
export async function noteVmStops(host: Host, vms: VmStop[]): Promise<void> {
  if (vms.length === 0) return;
  // A host that misses them still judges by those of the hosts that answer it.
  tellOthers(host, vms).catch((error: unknown) =>
    host.log.info({ error }, 'cannot tell all hosts how long shutdowns took'),
  );
  await keepVmStops(host, vms);
}

async function tellOthers(host: Host, vms: VmStop[]): Promise<void> {
  const self = await nodeNameOf(host);
  const others = ((await clusterHosts(host))?.hosts ?? []).filter((name) => name !== self);
  await Promise.all(
    others.map((name) => host.peers.call(name, 'stopTimes.note', { vms }, { timeoutMs: tellMs })),
  );
}

/** Never rejects. */
export const keepVmStops = (host: Host, vms: readonly VmStop[]): Promise<void> =>
  change(host, (before) => ({
    ...before,
    vms: newestStops([...vms, ...before.vms]).slice(0, mostStopTimes),
  }));

/** For a stop of the site. `vmsOffAt` is by `clock.elapsed`. Never rejects. */
export function noteTimeAfterVms(host: Host, vmsOffAt: number): Promise<void> {
  const afterVmsS = secondsSince(host.clock, vmsOffAt);
  return change(host, (before) => ({ ...before, afterVmsS }));
}

const change = (host: Host, next: (before: StopTimes) => StopTimes): Promise<void> =>
  host
    .exclusively('stop-times', async () =>
      writeStored(pathOf(host), stopTimesSchema, next(await readStopTimes(host))),
    )
    .catch((error: unknown) => host.log.warn({ error }, 'cannot keep how long a shutdown took'));
