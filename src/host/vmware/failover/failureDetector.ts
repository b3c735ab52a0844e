import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import type { HostWatch } from '../hostWatch.ts';
import type { HostStatus } from './observation.ts';

const suspicionMs = 20_000;
const freshMs = 12_000;

/** Tells a dead host from one whose API hangs, and from one that only this keeper cannot reach. */
export class FailureDetector {
  readonly #host: Host;
  readonly #wake: () => void;
  /** By `clock.elapsed`. `doubtAt`: the last reason not to suspect it. */
  readonly #seen = new WeakMap<
    HostWatch,
    { doubtAt: number; checkedAt: number; lives: boolean; isBusy: boolean }
  >();

  constructor(host: Host, wake: () => void) {
    this.#host = host;
    this.#wake = wake;
  }

  status(watch: HostWatch, all: readonly HostWatch[]): HostStatus {
    const now = this.#host.clock.elapsed();
    const { state, answeredAt, unlocked, reached } = watch;
    const seen = this.#seen.get(watch) ?? { doubtAt: now, checkedAt: now, lives: false, isBusy: false };
    this.#seen.set(watch, seen);
    const live = now - answeredAt < freshMs ? watch.live : undefined;
    const silentMs = seen.checkedAt - Math.max(seen.doubtAt, answeredAt);
    if (live !== undefined) seen.lives = false;
    else if (
      !seen.isBusy &&
      reached.known.protected === true &&
      (silentMs < suspicionMs || now - seen.checkedAt > 5000)
    ) {
      seen.isBusy = true;
      void this.#check(watch, all)
        .catch(() => 'blind' as const)
        .then((found) => {
          const at = this.#host.clock.elapsed();
          Object.assign(
            seen,
            { checkedAt: at, lives: found === 'lives', isBusy: false },
            found === 'quiet' ? {} : { doubtAt: at },
          );
          if (found === 'quiet' && at - now > 500) this.#wake();
        });
    }
    const isQuiet = live === undefined && silentMs >= suspicionMs;
    return {
      known: reached.known,
      state,
      live,
      unlocked,
      isQuiet,
      showsLife: seen.lives,
      lastSeen: watch.lastSeen,
      silentSince: watch.silent?.since,
    };
  }

  async #check(
    { reached: { vmware, known } }: HostWatch,
    all: readonly HostWatch[],
  ): Promise<'lives' | 'blind' | 'quiet'> {
    const host = this.#host;
    const began = host.clock.elapsed();
    const [self, cluster, { members }] = await Promise.all([
      nodeNameOf(host),
      clusterHosts(host),
      host.engine.state(),
    ]);
    const others = members.filter(
      ({ name, online }) => online && name !== self && cluster?.hosts.includes(name),
    );
    const signs = await Promise.all([
      vmware.signsOfLife(),
      ...others.map(({ name }) =>
        host.peers
          .call(name, 'vmware.life', { name: known.name }, { timeoutMs: 7000 })
          .catch(() => undefined),
      ),
    ]);
    if (signs.some((sign) => sign?.ssh === true || sign?.ping === true)) return 'lives';
    return all.some(({ answeredAt }) => answeredAt > began) || (await host.vmware.reachesGateway())
      ? 'quiet'
      : 'blind';
  }
}
