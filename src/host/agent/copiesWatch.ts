import type { Finding } from '../../contract/finding.ts';
import type { CopyEntry, CopyOrder } from '../../contract/vm/copies.ts';
import { isOff } from '../../contract/vm/vm.ts';
import { dayMs, minuteMs } from '../../util/units.ts';
import { powerVms } from '../actions/vms/power.ts';
import { activityWriter } from '../cluster/run-files/activity.ts';
import { hasFlag } from '../cluster/run-files/flags.ts';
import { onlineMembers } from '../cluster/survey/members.ts';
import { announce, noteLoss } from '../copies/announce.ts';
import { interruptedFinding, uncheckedFinding, unreadableFinding } from '../copies/findings.ts';
import { changeOrder, dropStartWish, isInProgress } from '../copies/order.ts';
import type { Host } from '../host.ts';
import { giveUpOnPartner, markAfterBoot } from '../store/partner.ts';
import { settled } from '../store/register/entry.ts';
import { entryPath, ownRecord } from '../store/register/entryFiles.ts';
import { catchUp } from '../store/register/register.ts';
import { otherCopies } from './otherCopies.ts';

const catchUpEveryMs = 5 * minuteMs;
/** A guest that was asked to shut down has done so by then, or has ignored it. */
const shutdownMs = 30 * minuteMs;
/** A member that cannot be called for so long has not just failed. */
const unansweredMs = minuteMs;
const interruptionShownMs = dayMs;

/** Keeps this host's record of copies current, finishes interrupted orders, and reports outdated copies. */
export class CopiesWatch {
  readonly #host: Host;
  readonly #shown: Host;
  readonly #self: string;
  readonly #show: ReturnType<typeof activityWriter>;
  #caughtUpAt = Number.NEGATIVE_INFINITY;
  /** The members at that time. */
  #members = '';
  /** When this host was last without another member. Undefined before the first poll. */
  #aloneAt: number | undefined;
  /** Titles of the last poll. A copy is reported at its second, since the keeper's view is some seconds old. */
  #seen: ReadonlySet<string> = new Set();
  #notified: ReadonlySet<string> = new Set();
  /** IDs of generations. */
  readonly #toldLosses = new Set<string>();

  /** `shown`: may answer from its last known state. */
  constructor(host: Host, shown: Host, self: string) {
    this.#host = host;
    this.#shown = shown;
    this.#self = self;
    this.#show = activityWriter(host, 'copies');
  }

  async poll(): Promise<void> {
    const host = this.#host;
    if (this.#aloneAt === undefined) await markAfterBoot(host);
    const members = await onlineMembers(this.#shown.engine).catch((): string[] => []);
    const behind = await this.#catchUp(members);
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
      await this.#finish(entry, order).catch((error: unknown) =>
        host.log.warn({ error, vm: entry.name }, `cannot finish an interrupted ${order.cause}; retrying`),
      );
    }
    await this.#show(
      [],
      [
        ...this.#report([...behind, ...(await otherCopies(host, this.#shown, entries, members))]),
        ...findings,
      ],
    );
  }

  /** A switch that was cut off, or that a start has completed, has not told it. */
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

  async #catchUp(members: readonly string[]): Promise<Finding[]> {
    const host = this.#host;
    const now = host.clock.elapsed();
    if (members.length < 2 || this.#aloneAt === undefined) this.#aloneAt = now;
    const isRecent = now - this.#caughtUpAt < catchUpEveryMs && members.join() === this.#members;
    if (isRecent && (await hasFlag(host, 'copies-current'))) return [];
    const isOverdue = now - this.#aloneAt > unansweredMs;
    if (isOverdue) await giveUpOnPartner(host);
    const causes: string[] = [];
    const isCurrent = await catchUp(host, (cause) => causes.push(cause));
    if (await hasFlag(host, 'copies-unchecked')) {
      const partner = members.filter((name) => name !== this.#self).join();
      return isOverdue ? causes.map((cause) => uncheckedFinding(this.#self, partner, cause)) : [];
    }
    if (isCurrent) {
      this.#caughtUpAt = now;
      this.#members = members.join();
    }
    return [];
  }

  async #finish(entry: CopyEntry, order: CopyOrder): Promise<void> {
    const host = this.#host;
    if (await isInProgress(host, entry.uuid, order)) return;
    const now = host.clock.now();
    const isOwn = order.host === this.#self;
    // The order's host may have joined since this poll began. It then finishes the order itself, with its wish.
    if (!isOwn && (await onlineMembers(host.engine)).includes(order.host)) return;
    if (
      order.interruptedAt !== undefined &&
      now - order.interruptedAt > interruptionShownMs &&
      order.next === undefined
    ) {
      await changeOrder(host, entry, order.id, (latest) => ({ ...latest, order: undefined }));
      return;
    }
    let after = entry;
    if (order.interruptedAt === undefined || (isOwn && order.next !== undefined)) {
      const defined = isOwn
        ? (await host.hypervisor.vms()).find(({ uuid }) => uuid === entry.uuid)
        : undefined;
      after = await changeOrder(host, entry, order.id, (latest, own) => {
        // If its host is off, the run record there has the wish, and the failover or the rejoin fulfils it.
        const marked = {
          ...latest,
          order: {
            ...own,
            interruptedAt: own.interruptedAt ?? now,
            startWishedAt: isOwn ? own.startWishedAt : undefined,
          },
        };
        return isOwn ? settled(marked, defined?.spec.copyMark === own.id) : marked;
      });
    }
    if (after.order?.id !== order.id) return;
    if (order.interruptedAt === undefined && after.order.interruptedAt === now)
      announce(host, interruptedFinding(after, after.order));
    if (isOwn && after.order.startWishedAt !== undefined)
      await this.#fulfil(after, after.order.startWishedAt);
  }

  /** Starts a VM that an interrupted order has shut down, or has not started yet. */
  async #fulfil(entry: CopyEntry, wishedAt: number): Promise<void> {
    const host = this.#host;
    const vm = (await host.hypervisor.vms()).find(({ uuid }) => uuid === entry.uuid);
    if (vm !== undefined && !isOff(vm.state)) {
      const mayGoOff =
        entry.current?.id !== entry.order?.id && wishedAt > (await host.machine.identity()).bootedAt;
      if (mayGoOff && host.clock.now() - wishedAt < shutdownMs) return;
    } else if (vm !== undefined) {
      if (!(await hasFlag(host, 'rejoined'))) return;
      const [{ problem } = {}] = await powerVms(
        host,
        { uuids: [vm.uuid], action: 'start' },
        new AbortController().signal,
      );
      if (problem?.kind === 'busy') return;
      if (problem !== undefined)
        announce(host, { ...problem, id: 'order-interrupted', title: problem.message });
    }
    await dropStartWish(host, entry);
  }

  /** Returns those that are confirmed. */
  #report(found: readonly Finding[]): Finding[] {
    const confirmed = found.filter(({ title }) => this.#seen.has(title));
    for (const finding of confirmed) if (!this.#notified.has(finding.title)) announce(this.#host, finding);
    this.#seen = new Set(found.map(({ title }) => title));
    this.#notified = new Set(confirmed.map(({ title }) => title));
    return confirmed;
  }
}
