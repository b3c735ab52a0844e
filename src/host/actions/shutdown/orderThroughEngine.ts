import { z } from 'zod';
import { type SiteStopRequest, siteStopRequestSchema } from '../../../contract/cluster/pause.ts';
import { withTimeout } from '../../../util/time.ts';
import { readSiteStop } from '../../cluster/run-files/siteStop.ts';
import { surveyThroughEngine } from '../../cluster/survey/throughEngine.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { parseJson } from '../../util/json.ts';
import { joinSiteStop } from './stopSite.ts';

/*
 * A member that cannot be called would lose its quorum to a stop of the site, and be reset with its VMs. So
 * it gets the order as a document. Documents outlast the stop, which is why each names the one boot for which
 * it holds.
 */

const prefix = 'site-stop-';
const nameOf = (host: string, bootId: string): string => `${prefix}${host}.${bootId}`;
export const orderSchema = siteStopRequestSchema.extend({ host: z.string(), bootId: z.string() });

/** Pacemaker has to keep running meanwhile, so the limits are short. */
const answerMs = 4000;
const documentMs = 2000;

/** Passes the order on to these members. Resolves with those whose agent runs to find it. Never rejects. */
export async function orderThroughEngine(
  host: Host,
  members: readonly string[],
  request: SiteStopRequest,
): Promise<string[]> {
  const surveys = await surveyThroughEngine(host, members, { vms: [], timeoutMs: answerMs });
  const told = surveys.map(async ({ host: name, bootId }): Promise<string[]> => {
    if (bootId === undefined) return [];
    const text = JSON.stringify({ ...request, host: name, bootId });
    try {
      await withTimeout(host.engine.createDocument(nameOf(name, bootId), text), documentMs, {
        clock: host.clock,
      });
      return [name];
    } catch (error) {
      host.log.warn({ error, name }, 'cannot pass the stop of the site on through the cluster engine');
      return [];
    }
  });
  return (await Promise.all(told)).flat();
}

/** Follows an order for this boot, and removes those for earlier ones. Call this when documents may have changed. */
export async function takeOrderFromEngine(host: Host): Promise<void> {
  for (const [name, text] of await host.engine.documents(prefix)) {
    const order = orderSchema.safeParse(parseJson(text)).data;
    if (order?.host !== (await nodeNameOf(host))) continue;
    if (order.bootId !== (await host.machine.identity()).bootId) await host.engine.removeDocument(name);
    else if ((await readSiteStop(host))?.isOrdered !== true) await joinSiteStop(host, order);
  }
}

/** True if this host has got the order that way. Never rejects. */
export async function hasOrderFromEngine(host: Host): Promise<boolean> {
  try {
    const name = nameOf(await nodeNameOf(host), (await host.machine.identity()).bootId);
    return (await withTimeout(host.engine.documents(name), documentMs, { clock: host.clock })).has(name);
  } catch {
    return false;
  }
}
