import type { Finding } from '../../contract/finding.ts';
import type { CopyEntry } from '../../contract/vm/copies.ts';
import { activityWriter } from '../cluster/run-files/activity.ts';
import { onlineMembers } from '../cluster/survey/members.ts';
import { announce, noteLoss } from '../copies/announce.ts';
import { interruptedFinding, uncheckedFinding, unreadableFinding } from '../copies/findings.ts';
import type { Host } from '../host.ts';
import { CatchUpWatch } from '../store/catchUp.ts';
import { entryPath, ownRecord } from '../store/register/entryFiles.ts';
import { finishOrder, interruptionShownMs } from './interruptedOrders.ts';
import { otherCopies } from './otherCopies.ts';

/** Looks through this host's record of copies every few seconds, and reports what an admin must know. */
export class CopiesWatch {
  readonly #host: Host;
  readonly #cachedHost: Host;
  readonly #self: string;
  readonly #show: ReturnType<typeof activityWriter>;
  readonly #catchUp: CatchUpWatch;
  /** Titles of the last poll. A copy is reported at its second, since the keeper's view is some seconds old. */
  #seen: ReadonlySet<string> = new Set();
  #notified: ReadonlySet<string> = new Set();
  /** IDs of generations. */
  readonly #toldLosses = new Set<string>();

  /** `cachedHost` may answer from its last known state. */
  constructor(host: Host, cachedHost: Host, self: string) {
    this.#host = host;
    this.#cachedHost = cachedHost;
    this.#self = self;
    this.#catchUp = new CatchUpWatch(host);
    this.#show = activityWriter(host, 'copies');
  }

  async poll(): Promise<void> {
    const host = this.#host;
    await this.#catchUp.begin();
    // An engine that does not answer has a finding of its own, and this host then counts as alone.
    const members = await onlineMembers(this.#cachedHost.engine).catch((): string[] => []);
    const partner = members.filter((name) => name !== this.#self).join();
    const causes = await this.#catchUp.look(members);
    const behind = causes.map((cause) => uncheckedFinding(this.#self, partner, cause));
    const { entries, unreadable } = await ownRecord(host);
    const findings: Finding[] = [];
    for (const [uuid, error] of unreadable)
      findings.push(unreadableFinding(this.#self, await entryPath(host, uuid), error));
    for (const entry of entries.values()) {
      const { order } = entry;
      await this.#tellLoss(entry);
      // One host looks after each order: its own, or else the first member.
      if (order === undefined || (members.includes(order.host) ? order.host : members[0]) !== this.#self)
        continue;
      if (order.interruptedAt !== undefined) findings.push(interruptedFinding(entry, order));
      await finishOrder(host, entry, order).catch((error: unknown) =>
        host.log.warn({ error, vm: entry.name }, `cannot finish an interrupted ${order.cause}; retrying`),
      );
    }
    await this.#show(
      [],
      [
        ...this.#report([...behind, ...(await otherCopies(host, this.#cachedHost, entries, members))]),
        ...findings,
      ],
    );
  }

  /** Reports the data that a switch to this host has lost, if the switch was cut off before it could. */
  async #tellLoss({ name, current, order }: CopyEntry): Promise<void> {
    const host = this.#host;
    if (current?.copy.host !== this.#self || this.#toldLosses.has(current.id)) return;
    if (order?.id === current.id && order.interruptedAt === undefined) return;
    this.#toldLosses.add(current.id);
    // The history may have dropped an older one.
    if (order?.id !== current.id && host.clock.now() - current.at > interruptionShownMs) return;
    const title = await noteLoss(host, name, current);
    if (title !== undefined) announce(host, { id: 'order-interrupted', title });
  }

  /** Announces the findings that the last poll had too, and returns them. */
  #report(found: readonly Finding[]): Finding[] {
    const confirmed = found.filter(({ title }) => this.#seen.has(title));
    for (const finding of confirmed) if (!this.#notified.has(finding.title)) announce(this.#host, finding);
    this.#seen = new Set(found.map(({ title }) => title));
    this.#notified = new Set(confirmed.map(({ title }) => title));
    return confirmed;
  }
}
