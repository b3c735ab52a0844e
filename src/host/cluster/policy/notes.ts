import { z } from 'zod';
import { type Fencing, fencingSchema, lastRealFencing } from '../../../contract/cluster/clusterState.ts';
import { hostDocuments } from '../../../contract/cluster/documents.ts';
import { type PolicySection } from '../../../contract/host-api/hostState.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { parseJson } from '../../util/json.ts';
import { nextText } from '../../util/storedFile.ts';
import { hasFlag } from '../run-files/flags.ts';

/** Small facts that all hosts of the cluster must know, stored beside the policy. */
const maintenancePrefix = hostDocuments.maintenance('');
const fenceTestedName = 'fence-tested';

const epochMs = z.number().int().nonnegative();
const maintenanceSchema = z.object({ since: epochMs });
const fenceTestedSchema = z.object({
  at: epochMs,
  target: z.string(),
  /** Absent if an older version wrote it. */
  method: fencingSchema.shape.method.optional(),
});

/** Hosts in maintenance, by name. Even an invalid document means that its host is in maintenance. */
export async function readMaintenance(host: Host): Promise<PolicySection['maintenance']> {
  const documents = new Map(await host.engine.documents(maintenancePrefix));
  if (await hasFlag(host, 'maintenance-unshared')) {
    const own = hostDocuments.maintenance(await nodeNameOf(host));
    documents.set(own, documents.get(own) ?? '');
  }
  return Object.fromEntries(
    [...documents].map(([name, text]) => [
      name.slice(maintenancePrefix.length),
      maintenanceSchema.safeParse(parseJson(text)).data ?? { since: 0 },
    ]),
  );
}

/** Excludes a host from planning. Does nothing, and returns false, if it is in maintenance already. */
export async function enterMaintenance(host: Host, name: string): Promise<boolean> {
  const text = JSON.stringify({ since: host.clock.now() });
  return await host.engine.createDocument(hostDocuments.maintenance(name), text);
}

export async function leaveMaintenance(host: Host, name: string): Promise<void> {
  await host.engine.removeDocument(hostDocuments.maintenance(name));
}

export async function readFenceTested(host: Host): Promise<PolicySection['fenceTested']> {
  const text = (await host.engine.documents(fenceTestedName)).get(fenceTestedName);
  return text === undefined ? undefined : fenceTestedSchema.safeParse(parseJson(text)).data;
}

/** Records that fencing worked. Two simultaneous tests count as one. */
export async function noteFenceTest(
  host: Host,
  target: string,
  method: Fencing['method'],
  at = host.clock.now(),
): Promise<void> {
  const before = (await host.engine.documents(fenceTestedName)).get(fenceTestedName);
  const text = nextText(before, fenceTestedSchema, { at, target, method }, 'The note of the last fence test');
  await host.engine.removeDocument(fenceTestedName);
  await host.engine.createDocument(fenceTestedName, text);
}

/**
 * The last fencing of a failed host, which proves as much as a test. Undefined if there was none since the
 * last test.
 */
export function fencedSince(
  { history }: Pick<Fencing, 'history'>,
  tested: PolicySection['fenceTested'],
): { at: number; target: string } | undefined {
  const { at, target = '' } = lastRealFencing(history) ?? {};
  return at === undefined || at <= (tested?.at ?? 0) ? undefined : { at, target };
}

/**
 * Records that a failed host was fenced, unless the current method is already known to work: the engine
 * forgets its history when the whole cluster stops. One host does this for the whole cluster.
 */
export async function noteRealFencing(host: Host): Promise<void> {
  const { fencing, members, quorate, localNode } = await host.engine.state();
  if (!quorate || members.find(({ online }) => online)?.name !== localNode) return;
  const tested = await readFenceTested(host);
  if (tested !== undefined && (tested.method ?? fencing.method) === fencing.method) return;
  const real = fencedSince(fencing, tested);
  if (real !== undefined) await noteFenceTest(host, real.target, fencing.method, Math.floor(real.at));
}
