import type { EsxiWorld } from '../../src/embedded/esxi/esxiWorld.ts';
import { type Disaster, type DisasterVm, hasLocks } from './disaster.ts';
import type { Excuse } from './excuses.ts';

export interface PowerCut {
  vms: DisasterVm[];
  from: number;
  until?: number;
}

/** Among VMs that wait for the same: a lower tier neither starts before a higher one is ready, nor takes its room. */
export function outOfOrder(
  disaster: Disaster,
  esxi: EsxiWorld,
  cuts: readonly PowerCut[],
  excuses: Set<Excuse>,
): string[] {
  const { starts } = esxi.record;
  // These locks outlast the limit of a start. So the next tier is asked for meanwhile, and what counts is when it runs.
  const isSlow = esxi.switches.slowNfsLocks && esxi.datastore('shared').type === 'nfs';
  return cuts.flatMap(({ vms, from, until = Number.POSITIVE_INFINITY }) => {
    const startOf = ({ name }: DisasterVm) =>
      starts.find(({ vm, at }) => vm === name && at > from && at < until);
    const alike = vms.filter(({ datastore }) => datastore === 'shared');
    return alike.flatMap((high) =>
      alike.flatMap((low) => {
        const [first, second] = [startOf(high), startOf(low)];
        if (high.tier >= low.tier || hasLocks(high) !== hasLocks(low) || second === undefined) return [];
        if (first === undefined)
          return high.memory <= low.memory ? `${low.name} runs, but not ${high.name}` : [];
        const ready = disaster.policy.tiers[high.tier]?.readiness;
        const waitMs =
          ready?.kind === 'delay'
            ? ready.seconds * 1000
            : ready?.kind === 'guest-agent' && high.tools
              ? esxi.timing.toolsMs
              : 0;
        if (isSlow && second.askedAt < first.at + waitMs)
          excuses.add('a tier is asked for early under slow NFS');
        return (isSlow ? second.at : second.askedAt) < first.at + waitMs
          ? `${low.name} started before ${high.name} was ready`
          : [];
      }),
    );
  });
}
