import { hostDocuments } from '../../../contract/cluster/documents.ts';
import { type Drill, drillSchema } from '../../../contract/cluster/drill.ts';
import type { Host } from '../../host.ts';
import type { ClusterEngine } from '../../ports/clusterEngine.ts';
import { parseJson } from '../../util/json.ts';

/** Name of the cluster document that marks the failure of this host as a drill. */
export const nameOf = hostDocuments.drill;
/** A host that fails this long after the drill began has failed for another reason. */
const validMs = 30 * 60_000;

/**
 * The drill that caused the failure of one of these hosts. Undefined if it was not a drill. Never rejects:
 * the failover continues without it.
 */
export async function drillOf(
  engine: Pick<ClusterEngine, 'documents'>,
  homes: readonly string[],
  now: number,
): Promise<Drill | undefined> {
  try {
    const documents = await engine.documents(nameOf(''));
    const drills = homes.flatMap(
      (home) => drillSchema.safeParse(parseJson(documents.get(nameOf(home)) ?? '')).data ?? [],
    );
    return drills.find(({ at }) => Math.abs(now - at) <= validMs);
  } catch {
    return undefined;
  }
}

/** Any later failure of these hosts is no longer a drill. */
export async function endDrill(
  engine: Pick<ClusterEngine, 'removeDocument'>,
  homes: readonly string[],
): Promise<void> {
  await Promise.all(homes.map((home) => engine.removeDocument(nameOf(home)).catch(() => undefined)));
}

/**
 * Call this when a host comes back, and the returned function once the host is in service. That function ends
 * the drill that caused the failure, but not one that began in the meantime. Neither rejects.
 */
export async function prepareDrillEnd(
  { engine, clock, log }: DrillHost,
  home: string,
): Promise<() => Promise<void>> {
  const since = clock.now();
  const mark = async (): Promise<Mark> => {
    try {
      return { text: (await engine.documents(nameOf(''))).get(nameOf(home)) };
    } catch (error) {
      log.warn({ error }, 'cannot check whether the failure of this host was a drill');
      return 'unknown';
    }
  };
  const before = await mark();
  return async () => {
    const present = await mark();
    if (present === 'unknown' || present.text === undefined) return;
    const isBehind = before === 'unknown' ? beganBefore(present.text, since) : before.text === present.text;
    if (isBehind) await endDrill(engine, [home]);
  };
}

type DrillHost = Pick<Host, 'log'> & {
  clock: Pick<Host['clock'], 'now'>;
  engine: Pick<ClusterEngine, 'documents' | 'removeDocument'>;
};
type Mark = { text: string | undefined } | 'unknown';

/** Compares the clocks of two hosts. A mark that cannot be parsed counts as old. */
const beganBefore = (text: string, time: number): boolean =>
  (drillSchema.safeParse(parseJson(text)).data?.at ?? 0) < time;
