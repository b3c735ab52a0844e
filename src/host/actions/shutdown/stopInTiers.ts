import type { Policy } from '../../../contract/cluster/policy.ts';
import { restartOrder } from '../../../planner/restartOrder.ts';
import type { Host } from '../../host.ts';
import { Stopwatch } from './stopwatch.ts';

/** A guest that is still booting ignores the request, so those that still run are asked again. */
const askAgainMs = 30_000;
const lookEveryMs = 1000;

/** A VM that runs, on any platform. */
export interface Guest {
  uuid: string;
  name: string;
  /** False if it is paused or suspended. Nobody waits for such a guest. */
  canReact: boolean;
  askToShutDown(): Promise<void>;
  forceOff(): Promise<void>;
}

export interface TieredStop {
  policy: Policy;
  /** The guests that this host has to stop, and that still run. */
  guests(): Promise<Guest[]>;
  /** The tiers in which guests of other hosts still run, as far as this host has to wait for them. */
  tiersElsewhere(): readonly number[];
  /** The milliseconds until guests are forced off. The deadline may come closer at any time. */
  leftMs(): number;
  /** Gets the tiers that still run here, and the number of guests, after each look. */
  onLook(tiers: number[], running: number): Promise<void>;
}

/**
 * Shuts the guests down, the last tier first, so that those that others depend on stop last. The next tier is
 * asked when the earlier ones are off, or have used up their equal share of the time that was left. Guests
 * that still run at the end are forced off. Returns their names.
 */
export async function stopInTiers(host: Host, stop: TieredStop): Promise<string[]> {
  const { clock } = host;
  const askedAt = new Map<string, number>();
  const stopwatch = new Stopwatch(host);
  let turn = { tier: Number.POSITIVE_INFINITY, since: clock.elapsed() };
  for (; ; await clock.sleep(lookEveryMs)) {
    const guests = await stop.guests();
    stopwatch.stillRunning(guests);
    const awaited = restartOrder(stop.policy, guests).filter(({ vm }) => vm.canReact);
    const ownTiers = [...new Set(awaited.map(({ tier }) => tier))];
    await stop.onLook(ownTiers, guests.length);
    const leftMs = stop.leftMs();
    if (awaited.length === 0 || leftMs <= 0) {
      const forced = await forceOff(host, guests);
      await stopwatch.end('forced');
      return forced;
    }
    // A host that has not looked at its VMs yet claims a tier beyond all others.
    const elsewhere = stop.tiersElsewhere().map((tier) => Math.min(tier, stop.policy.tiers.length - 1));
    const now = clock.elapsed();
    const tier = tierInTurn([...ownTiers, ...elsewhere], turn.tier, now - turn.since, leftMs);
    if (tier !== turn.tier) turn = { tier, since: now };
    const due = awaited
      .filter((each) => each.tier >= tier)
      .filter(({ vm }) => now - (askedAt.get(vm.uuid) ?? Number.NEGATIVE_INFINITY) >= askAgainMs);
    for (const { vm } of due) askedAt.set(vm.uuid, now);
    stopwatch.asked(due.map(({ vm }) => vm));
    await Promise.all(
      due.map(({ vm }) =>
        vm
          .askToShutDown()
          .catch((error: unknown) => host.log.error({ error }, `${vm.name} cannot be asked to shut down`)),
      ),
    );
  }
}

/** Returns the tier that is to stop now, if `tier` has been stopping for `spentMs`. Pure. */
export function tierInTurn(
  running: readonly number[],
  tier: number,
  spentMs: number,
  leftMs: number,
): number {
  const later = [...new Set(running)].filter((each) => each < tier);
  if (later.length === 0) return tier;
  const shareMs = (spentMs + leftMs) / (later.length + 1);
  return running.includes(tier) && spentMs < shareMs ? tier : Math.max(...later);
}

async function forceOff(host: Host, guests: readonly Guest[]): Promise<string[]> {
  await Promise.all(
    guests.map(async (guest) => {
      host.log.warn({ vm: guest.name }, 'powering off a VM that did not shut down in time');
      await guest
        .forceOff()
        .catch((error: unknown) => host.log.error({ error }, 'a VM could not be stopped'));
    }),
  );
  return guests.map(({ name }) => name);
}
