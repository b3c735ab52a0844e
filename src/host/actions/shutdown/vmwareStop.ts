import { toErrorInfo } from '../../../contract/errors.ts';
import type { StopPart } from '../../../contract/host-api/vmwareSiteStop.ts';
import { listed } from '../../../contract/listed.ts';
import { pause, withTimeout } from '../../../util/time.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { readPause } from '../../cluster/run-files/pause.ts';
import { readSiteStop, showLeaving } from '../../cluster/run-files/siteStop.ts';
import { notKeeper, readVmwareStatus, vmwareStatusFile } from '../../cluster/run-files/vmwareStatus.ts';
import { reach } from '../../cluster/vmware-access/reach.ts';
import { readVmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { stopPartFile } from '../../cluster/vmware-access/stopRecord.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { patiently } from './kvmGuests.ts';
import { untilLastPasses } from './lastPasses.ts';
import { type Guest, stopInTiers } from './stopInTiers.ts';
import { Partners } from './vmwarePartners.ts';
import { StopLog } from './vmwareStopLog.ts';
import { StoppingHost, type WholeStop } from './vmwareStoppingHost.ts';
import type { WithSite } from './withSite.ts';

/*
 * The part of an ordered stop of the site that concerns the protected VMware hosts. Every Linux host watches
 * them, records what runs, and counts their VMs among its guests. Only the first by name that can reach a host
 * shuts its VMs down, so the next one takes over without a handover. In the end each tells the hosts to power
 * off, since any of them may be the last one left.
 */

const lookEveryMs = 500;
/** The guests on KVM wait this long for the first answers, without which the tiers are not known. */
const firstLookMs = 3000;
/** The other Linux hosts get this long to hear of the stop. A new keeper waits longer before its first pass. */
const hearingMs = 5000;
const tidyingMs = 15_000;
const poweringOffMs = 15_000;
/** Even after the deadline, the attempt is worth this much time. */
const leastMs = 2000;

export class VmwareStop {
  readonly #host: Host;
  readonly #site: WithSite;
  readonly #end = new AbortController();
  readonly #part: StopPart = { unable: [], isKeeper: false };
  #hosts: StoppingHost[] = [];
  #log: StopLog | undefined;
  #beginning: Promise<void> | undefined;
  #hasBegun = false;
  #poweringOff: Promise<void> | undefined;

  constructor(host: Host, site: WithSite) {
    this.#host = host;
    this.#site = site;
  }

  /** The VMs that still have to stop. There are none unless the stop was ordered. */
  async guests(): Promise<Guest[]> {
    const host = this.#host;
    if (this.#beginning === undefined && (await readSiteStop(host))?.isOrdered === true) {
      this.#beginning = this.#begin()
        .catch((error: unknown) => this.#report('The VMware hosts were not shut down.', error))
        .finally(() => (this.#hasBegun = true));
      await pause(host.clock, firstLookMs, { woken: this.#beginning });
    }
    return this.#hasBegun ? this.#hosts.flatMap((one) => one.guests()) : [];
  }

  /**
   * Call this after the work for the guests on KVM, even if that has failed. It stops the VMs of hosts that
   * answer late, and waits for the last passes.
   */
  async finish(): Promise<void> {
    const [host, site] = [this.#host, this.#site];
    await this.guests();
    while (await this.#hasMoreGuests()) {
      const forced = await stopInTiers(host, {
        policy: (await policyForFailover(host)).policy,
        guests: () => this.guests(),
        tiersElsewhere: () => site.tiersElsewhere,
        leftMs: () => site.msUntilForced ?? 0,
        onLook: (tiers, running) => showLeaving(host, { tiers, running, stage: 'vms' }),
      });
      if (forced.length > 0) await this.#report(`Forced off on VMware: ${listed(forced)}.`, undefined);
      await showLeaving(host, { tiers: [], running: 0, stage: 'replicas' });
    }
    await this.#lastPasses();
  }

  /** Waits until the VMs are off, or the time is up. Returns true before that if a host shows more. */
  async #hasMoreGuests(): Promise<boolean> {
    const hasMore = (): boolean => this.#hasBegun && this.#hosts.some(({ hasOpenGuests }) => hasOpenGuests);
    const isOver = ({ isEmpty, isGone }: StoppingHost): boolean => isEmpty || isGone;
    if (this.#beginning === undefined) return false;
    await this.#waitFor(() => hasMore() || (this.#hasBegun && this.#hosts.every(isOver)));
    return hasMore() && !this.#site.isLateForPasses;
  }

  /** Waits for the last passes of the replicas, if this host makes them. */
  async #lastPasses(): Promise<void> {
    const host = this.#host;
    if (!this.#part.isKeeper) return;
    const since = host.clock.now();
    this.#part.lastPassesFrom = since;
    const self = await nodeNameOf(host);
    const answering = (): string[] => this.#hosts.flatMap(({ name, answers }) => (answers ? name : []));
    await untilLastPasses(host, {
      since,
      isOwn: ({ from = '' }) => answering().includes(from),
      isLate: () => this.#site.isLateForPasses || !this.#part.isKeeper,
      receivers: async () => [self, ...answering(), ...(await this.#site.hostsThatAreUp())],
    });
    const end = host.clock.elapsed() + tidyingMs;
    await this.#waitFor(() => host.clock.elapsed() > end || !this.#hosts.some((one) => one.hasOwnSnapshots));
  }

  /** Call this when no Linux host needs the VMware hosts any more. Never rejects. */
  powerOff(): Promise<void> {
    this.#poweringOff ??= (async () => {
      await this.#log?.end(this.#hosts.flatMap((one) => (one.answers && one.runsNothing ? one.name : [])));
      await Promise.all(this.#hosts.map((one) => this.#powerOff(one)));
    })().finally(() => this.#end.abort());
    return this.#poweringOff;
  }

  async #powerOff(one: StoppingHost): Promise<void> {
    const { clock } = this.#host;
    const failure = `${one.name} may not have shut down with the site.`;
    // Another Linux host may reach it, and still wait for its guests.
    if (!one.isEmpty && !this.#site.isLateForPasses) return await this.#report(failure, one.error);
    const leftMs = ((await readSiteStop(this.#host).catch(() => undefined))?.offAt ?? 0) - clock.now();
    try {
      await withTimeout(one.powerOff(leftMs), Math.max(leastMs, Math.min(leftMs - 1000, poweringOffMs)), {
        clock,
      });
    } catch (error) {
      await this.#report(failure, error);
    }
  }

  async #begin(): Promise<void> {
    const host = this.#host;
    const { signal } = this.#end;
    const { hosts, keptAutostart = [] } = await patiently(host, () => readVmwareSettings(host));
    const known = hosts.filter((each) => each.protected === true);
    const [self, cluster, order] = await Promise.all([
      nodeNameOf(host),
      clusterHosts(host),
      readSiteStop(host),
    ]);
    // Even without a protected host, a keeper has left its status behind.
    if (known.length === 0) return hosts.length === 0 ? undefined : await giveUpRole(host);
    const log = await StopLog.open(host, order?.offAt ?? 0);
    this.#log = log;
    const others = cluster?.hosts.filter((name) => name !== self) ?? [];
    const partners = new Partners(host, others, log, signal);
    const { dmiUuid } = await host.machine.identity();
    const whole: WholeStop = {
      note: (seen) => log.note(seen),
      hadTools: (name, vmx) => log.hadTools(name, vmx),
      isNeeded: ({ uuid }) => uuid === dmiUuid || partners.machines.has(uuid) || keptAutostart.includes(uuid),
      isInTurn: (name) => partners.before(self).every(({ unable }) => unable.includes(name)),
      areGuestsElsewhere: () => this.#site.tiersElsewhere.length > 0,
      msUntilForced: () => this.#site.msUntilForced ?? Number.POSITIVE_INFINITY,
    };
    const reached = await Promise.all(known.map((each) => reach(host, each)));
    this.#hosts = reached.map((each) => new StoppingHost(each, whole, signal));
    void this.#follow(self, others, partners);
    const looks = [partners, ...this.#hosts].map(({ firstLook }) => firstLook);
    await pause(host.clock, firstLookMs - 1000, { woken: Promise.all(looks).then(() => undefined) });
  }

  /** Shows this host's part to the others, and minds the deadline, whatever the shutdown waits for. */
  async #follow(self: string, others: readonly string[], partners: Partners): Promise<void> {
    const host = this.#host;
    const { signal } = this.#end;
    const [file, began] = [stopPartFile(host), host.clock.elapsed()];
    /*
     * A keeper that loses its disk in a stop of the site leaves its status behind, so that the sender can make
     * the last passes. That is safe only while no other host has the role, or can get it.
     */
    const keepsRole = async (): Promise<boolean> => {
      if ((await readVmwareStatus(host)).keeper === undefined) return false;
      const { without = [] } = (await readPause(host)) ?? {};
      const haveAllHeard = others.every((name) => partners.stopping.has(name) || without.includes(name));
      const hasRival = partners.before(self).some(({ isKeeper }) => isKeeper);
      if (!hasRival && (haveAllHeard || host.clock.elapsed() - began < hearingMs)) return true;
      await giveUpRole(host);
      return false;
    };
    for (; !signal.aborted; await pause(host.clock, lookEveryMs, { signal })) {
      if (this.#site.isLateForPasses) void this.powerOff();
      this.#part.unable = this.#hosts.flatMap(({ name, canAct }) => (canAct ? [] : name));
      this.#part.isKeeper = await keepsRole().catch(() => false);
      await file.show(this.#part);
    }
  }

  async #waitFor(isReached: () => boolean): Promise<void> {
    while (!isReached() && !this.#site.isLateForPasses) await this.#host.clock.sleep(lookEveryMs);
  }

  async #report(text: string, error: unknown): Promise<void> {
    const host = this.#host;
    host.log.error({ error }, text);
    const details = error === undefined ? undefined : [toErrorInfo(error).message];
    await noteEvent(host, { kind: 'site-stop', severity: 'warning', text, details }).catch(() => undefined);
  }
}

const giveUpRole = (host: Host): Promise<void> => vmwareStatusFile(host).show(notKeeper);
