import type { Policy } from '../../../../contract/cluster/policy.ts';
import { restartOrder } from '../../../../planner/restartOrder.ts';
import { minuteMs } from '../../../../util/units.ts';
import { onlineMembers } from '../../../cluster/survey/members.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import { lastSeenVms } from '../../../wanted/vmLists.ts';
import type { TierMember } from '../../shared/tiers.ts';

const lookEveryMs = 1000;
const calling = { timeoutMs: 5000 };
/** A member whose storage or libvirt does not come up must not keep the VMs of this host down for ever. */
const patienceMs = 10 * minuteMs;

/**
 * The VMs that other members start while this host starts its own, after the whole site was off. With them,
 * the tiers hold across hosts. A host that is no member yet is not waited for.
 */
export class VmsOfOtherHosts {
  readonly #host: Host;
  readonly #policy: Policy;
  readonly #since: number;
  /** Until the first look, the first tier counts as starting elsewhere. */
  #members: TierMember[] = [{ tier: 0, holdsBack: true }];
  /** By UUID. `since` is when the VM was first seen running, by `clock.elapsed`. */
  readonly #up = new Map<string, { since: number; hasAnswered: boolean }>();
  #isLooking = false;

  constructor(host: Host, policy: Policy) {
    this.#host = host;
    this.#policy = policy;
    this.#since = host.clock.elapsed();
  }

  get members(): readonly TierMember[] {
    const isPatient = this.#host.clock.elapsed() - this.#since < patienceMs;
    return this.#members.map((member) => ({ ...member, holdsBack: isPatient && member.holdsBack }));
  }

  /** Asks the other members once. Returns undefined if they are being asked already. Never rejects. */
  look(): Promise<void> | undefined {
    if (this.#isLooking) return undefined;
    this.#isLooking = true;
    return this.#askAll().finally(() => {
      this.#isLooking = false;
    });
  }

  async #askAll(): Promise<void> {
    const host = this.#host;
    const self = await nodeNameOf(host);
    const others = (await onlineMembers(host.engine).catch((): string[] => [])).filter(
      (name) => name !== self,
    );
    // A member that does not answer holds nothing up.
    const found = await Promise.all(others.map((name) => this.#ask(name).catch((): TierMember[] => [])));
    this.#members = found.flat();
    await host.clock.sleep(lookEveryMs);
  }

  async #ask(other: string): Promise<TierMember[]> {
    const { peers, clock } = this.#host;
    const [seen, survey] = await Promise.all([
      lastSeenVms(this.#host),
      peers.call(other, 'survey', {}, calling),
    ]);
    const wanted = [...seen.values()].filter((vm) => vm.wanted && vm.host === other);
    const memberOf = async ({
      vm: { uuid },
      tier,
    }: {
      vm: { uuid: string };
      tier: number;
    }): Promise<TierMember> => {
      // A VM counts as starting for some seconds after its start, even if its host has finished its rejoin.
      const runs = survey.running.some(
        (vm) => vm.uuid === uuid && !(vm.starting && survey.rejoining === true),
      );
      if (!runs) return { tier, holdsBack: survey.rejoining === true };
      const up = this.#up.get(uuid) ?? { since: clock.elapsed(), hasAnswered: false };
      this.#up.set(uuid, up);
      // `agent` is null if the VM has none.
      up.hasAnswered ||=
        this.#policy.tiers[tier]?.readiness.kind !== 'guest-agent' ||
        (await peers.call(other, 'vm.ready', { uuid }, calling)).agent !== false;
      return { tier, holdsBack: false, up };
    };
    return await Promise.all(restartOrder(this.#policy, wanted).map(memberOf));
  }
}
