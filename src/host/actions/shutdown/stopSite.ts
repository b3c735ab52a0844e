import type { SiteStopRequest } from '../../../contract/cluster/pause.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { addSiteStop } from '../../cluster/run-files/siteStop.ts';
import { clusterHosts, configOf, type Host } from '../../host.ts';

/** A host without an agent takes 15 s to find that out. */
const tellMs = 25_000;
/** The end of the time belongs to the last passes of the replicas: a fifth of it, but at most a minute. */
const reserve = { share: 0.2, mostS: 60 };

/**
 * Has all hosts stop their VMs and power off. It needs no quorum, and may be called on several hosts at once.
 * Resolves with the hosts that could not be told, once the others have begun.
 */
export async function stopSite(host: Host, request: SiteStopRequest): Promise<{ untold: string[] }> {
  const { nodeName } = await configOf(host);
  const others = ((await clusterHosts(host))?.hosts ?? []).filter((name) => name !== nodeName);
  host.log.warn({ withinS: request.withinS }, 'stopping the whole site');
  const [, , ...untold] = await Promise.all([
    joinSiteStop(host, request),
    noteEvent(host, {
      kind: 'site-stop',
      severity: 'warning',
      by: request.by,
      text: `The whole site was told to shut down within ${request.withinS} s.`,
    }),
    ...others.map((name) =>
      host.peers.call(name, 'site.stop', request, { timeoutMs: tellMs }).then(
        (): string[] => [],
        (error: unknown) => {
          host.log.error({ error, name }, 'cannot tell a host that the site stops');
          return [name];
        },
      ),
    ),
  ]);
  return { untold: untold.flat() };
}

/** Has this host stop with the site. Does not wait for that. */
export async function joinSiteStop(host: Host, { withinS, by }: SiteStopRequest): Promise<void> {
  const offAt = host.clock.now() + 1000 * withinS;
  const forcedAt = offAt - 1000 * Math.min(reserve.mostS, reserve.share * withinS);
  await addSiteStop(host, { forcedAt, offAt, isOrdered: true, by });
  await host.agent.stopWithSite().catch(async (error: unknown) => {
    // The shutdown then finds the order, and follows it.
    host.log.error({ error }, 'the agent does not take the stop of the site; powering off');
    await host.machine.powerOff();
  });
}
