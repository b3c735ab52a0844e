import type { VmNeed } from '../../../../contract/vm/vmNeeds.ts';
import type { TriedOn } from '../../../../health/site/vmObstacles.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import { texts } from '../texts/page.ts';

const words = texts.needs;

/** Something that a VM needs, and what is known about each other host. Null: not known yet. */
export interface JudgedNeed {
  kind: VmNeed['kind'];
  what: string;
  onHosts: ReadonlyMap<string, boolean | null>;
}

type Trials = Pick<VmRow, 'tried' | 'untried'>;

/**
 * Combines what the hosts publish with the trial starts. A successful trial proves that a host has everything.
 * A failed one proves only what it names, and that is shown with the trial.
 */
export function judgeNeeds(needs: readonly VmNeed[], { tried, untried }: Trials): JudgedNeed[] {
  const devices = devicesOf(tried, untried);
  return [
    ...needs
      // The trials know these by type, which says more than their address on one host.
      .filter(({ kind, onHosts }) => kind !== 'device' || onHosts !== undefined || devices.length === 0)
      .map(({ kind, what, onHosts }) => ({
        kind,
        what,
        onHosts: new Map([
          ...tried.map(({ host, trial }) => {
            const isProved = trial.obstacles.length === 0;
            return [host, onHosts?.[host] ?? (isProved ? true : null)] as const;
          }),
          ...untried.map((host) => [host, onHosts?.[host] ?? null] as const),
        ]),
      })),
    ...devices,
  ];
}

function devicesOf(tried: readonly TriedOn[], untried: readonly string[]): JudgedNeed[] {
  const all = tried.flatMap(({ host, trial }) => (trial.devices ?? []).map((one) => ({ host, ...one })));
  const needed = new Map(all.map((one) => [one.type, one.needed]));
  return [...needed].map(([type, count]) => ({
    kind: 'device',
    what: words.devices(type, count),
    onHosts: new Map([
      ...tried.map(({ host }) => {
        const there = all.find((one) => one.host === host && one.type === type);
        return [host, there === undefined ? null : there.free >= there.needed] as const;
      }),
      ...untried.map((host) => [host, null] as const),
    ]),
  }));
}
