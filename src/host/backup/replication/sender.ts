import { setMaxListeners } from 'node:events';
import pLimit from 'p-limit';
import { toErrorInfo } from '../../../contract/errors.ts';
import { shortestIntervalS, wishFor } from '../../../contract/vm/replicas.ts';
import { pause, withTimeout } from '../../../util/time.ts';
import { MiB } from '../../../util/units.ts';
import { replicaSettings } from '../../replicas/settings.ts';
import { readSending, type SendingStatus, sendingFile } from '../../replicas/status.ts';
import { Limiter } from '../run/limiter.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { EsxiVms } from './esxiVms.ts';
import { KvmVms } from './kvmVms.ts';
import { type ObservedVm } from './observedVm.ts';
import { OwnDisks, type OwnVm } from './ownDisks.ts';
import { PeerLinks } from './peerLinks.ts';
import { recordedPeer } from './placing.ts';
import { type Replicating } from './ports.ts';
import { ReplicaUpkeep } from './upkeep.ts';
import { assignedIn, type ReplicatedVms, type SenderParts, VmSender } from './vmSender.ts';

/*
 * The sender of a host, which runs in a worker of the agent. `replicate` repeats four things side by side:
 * the tidying up, the check of this host's own disks, and the rounds of a `PlatformSender` for KVM and of
 * another for ESXi. A round checks each replicated VM once, and lets its `VmSender` begin a pass if one is
 * due.
 */

const roundMs = shortestIntervalS * 1000;
/** A round waits this long for a peer's answer, so that a slow peer delays no other. */
const answerMs = 2000;

/**
 * Runs this host's sender until `signal` is aborted. It sends the passes of all replicated VMs that this host
 * has, or looks after as the keeper, and it tidies up.
 */
export async function replicate(platform: Replicating, signal: AbortSignal): Promise<void> {
  const { host } = platform;
  setMaxListeners(0, signal);
  await host.exclusively('backup-replication', async () => {
    const statusFile = sendingFile(host);
    const upkeep = new ReplicaUpkeep(platform, signal);
    const earlier = await readSending(host);
    // All passes share one rate limit, in MiB per second. It is undefined until the settings have been read.
    let limit: { mib: number; limiter: Limiter } | undefined;
    const ownDisks = new OwnDisks(platform);
    const shared: Shared = {
      platform,
      signal,
      pace: async (bytes, stop) => await limit?.limiter.take(bytes, stop),
      onChange: () => void statusFile.show(senders.flatMap((sender) => sender.statuses(ownDisks))),
    };
    // KVM and ESXi each have their own rounds and lanes, so that the replicas of one platform do not age
    // while they wait for the other. A status has `from`, the name of an ESXi host, only if its VM is there.
    const senders: PlatformSender[] = [
      new PlatformSender(
        shared,
        new KvmVms(platform, ownDisks),
        earlier.filter(({ from }) => from === undefined),
      ),
      new PlatformSender(
        shared,
        new EsxiVms(platform),
        earlier.filter(({ from }) => from !== undefined),
      ),
    ];
    const repeat = async (work: () => Promise<void>): Promise<void> => {
      while (!signal.aborted) await Promise.all([pause(host.clock, roundMs, { signal }), work()]);
    };
    const tidyUpAndUpdateLimit = async (): Promise<void> => {
      upkeep.startDueChores();
      const { limit: mib } = await replicaSettings(host);
      if (mib !== limit?.mib) limit = { mib, limiter: new Limiter(mib * MiB, host.clock) };
    };
    // While the hypervisor is watched, definitions are read again only when they have changed.
    const watch = host.hypervisor.watch(() => undefined);
    try {
      await Promise.all([
        repeat(tidyUpAndUpdateLimit),
        // Storage that hangs may hold up the senders' rounds, so the check of the disks has its own loop.
        repeat(() => ownDisks.checkIfDue(senders.flatMap(({ ownVms }) => ownVms)).then(shared.onChange)),
        ...senders.map((sender) =>
          repeat(() => sender.round().catch((error: unknown) => sender.failed(error))),
        ),
      ]);
    } finally {
      watch.stop();
      await Promise.all(senders.map((sender) => sender.end()));
    }
  });
}

/** What the senders of both platforms share. */
type Shared = Pick<SenderParts, 'platform' | 'signal' | 'pace' | 'onChange'>;

/** A peer that has answered in this round, with the VMs that have not changed since their last pass to it. */
interface AnsweringPeer {
  link: ReplicaPeer;
  unchanged: { uuid: string; pass: string }[];
}

/** Runs the rounds for the replicated VMs of one platform, with a `VmSender` for each VM. */
class PlatformSender {
  readonly #parts: SenderParts;
  readonly #replicatedVms: ReplicatedVms;
  /** The sender of each VM, by UUID. */
  readonly #senders = new Map<string, VmSender>();
  /** The statuses that the previous sender process has published. They are shown until the first round. */
  #earlierStatuses: SendingStatus[];

  constructor(shared: Shared, replicatedVms: ReplicatedVms, earlier: SendingStatus[]) {
    this.#replicatedVms = replicatedVms;
    this.#earlierStatuses = earlier;
    this.#parts = {
      ...shared,
      links: new PeerLinks(shared.platform.host.clock, (name) => replicatedVms.reach(name)),
      // The lanes limit how many passes run at once, so that a whole copy does not delay the short passes.
      lanes: { short: pLimit(3), long: pLimit(1), choosing: pLimit(1) },
      // The choice of a peer for a new replica counts what this sender has already given to each peer.
      assigned: () => assignedIn(this.#senders),
    };
  }

  get ownVms(): OwnVm[] {
    return [...this.#senders].map(([uuid, { observed }]) => ({
      uuid,
      disks: observed?.disks ?? [],
      generation: observed?.generation,
    }));
  }

  statuses(ownDisks: OwnDisks): SendingStatus[] {
    const present = [...this.#senders.values()].map(({ status, observed }) => ({
      ...status,
      diskFault: ownDisks.faultOf(observed?.disks ?? []) ?? observed?.diskFault,
    }));
    return [...this.#earlierStatuses, ...present];
  }

  /**
   * Checks each VM once. Begins the passes that are due without waiting for them, and renews the replicas of
   * the VMs that have not changed.
   */
  async round(): Promise<void> {
    const roundBeganAt = this.#parts.platform.host.clock.now();
    const peers = await this.#announceRound();
    for (const [sender, observed] of await this.#observe()) {
      const peer = sender.status.peer === undefined ? undefined : peers.get(sender.status.peer);
      // No renewal can reach a peer that has not answered. That makes a real pass due, which reports any
      // error that lasts.
      if (peer === undefined && sender.working === undefined) sender.renewalFailed();
      // If the VM has not changed, no pass begins, and this is the ID of its last pass.
      const unchangedSincePass = sender.beginPassIfDue(observed);
      if (unchangedSincePass !== undefined)
        peer?.unchanged.push({ uuid: observed.vm.uuid, pass: unchangedSincePass });
    }
    this.#earlierStatuses = [];
    for (const peer of peers.values()) if (peer.unchanged.length > 0) await this.#renew(peer, roundBeganAt);
    this.#parts.onChange();
  }

  /**
   * Makes each peer note its own time, before the VMs are checked. A renewal counts only up to that time, and
   * so claims nothing about later writes. Returns the peers that have answered, by name.
   */
  async #announceRound(): Promise<Map<string, AnsweringPeer>> {
    const { platform, links } = this.#parts;
    const { clock } = platform.host;
    const answering = new Map<string, AnsweringPeer>();
    const announceTo = async (name: string): Promise<void> => {
      const link = links.to(name);
      const { doubted = [] } = await withTimeout(link.ask('look', {}), answerMs, { clock });
      // The peer has found the images of these replicas changed or missing.
      for (const uuid of doubted) this.#senders.get(uuid)?.doubtedBy(name);
      answering.set(name, { link, unchanged: [] });
    };
    const names = new Set([...this.#senders.values()].flatMap(({ peerToAsk }) => peerToAsk ?? []));
    await Promise.allSettled([...names].map(announceTo));
    return answering;
  }

  /** Reports the unchanged VMs to their peer. Each replica that the peer renews is complete up to `at`. */
  async #renew({ link, unchanged }: AnsweringPeer, at: number): Promise<void> {
    const { clock } = this.#parts.platform.host;
    // If the peer does not answer, no replica counts as renewed, and these VMs get a real pass next.
    const answer = await withTimeout(link.ask('unchanged', { vms: unchanged }), answerMs, { clock }).catch(
      () => undefined,
    );
    for (const { uuid } of unchanged) {
      const sender = this.#senders.get(uuid);
      if (answer === undefined || answer.lacking.includes(uuid)) sender?.renewalFailed();
      else sender?.renewed(at);
    }
  }

  /** Shows the error of a failed round on all VMs. */
  failed(error: unknown): void {
    this.#parts.platform.host.log.warn({ error }, 'cannot look at the replicated VMs');
    for (const { status } of this.#senders.values()) status.error = toErrorInfo(error);
    if (this.#senders.size > 0) this.#parts.onChange();
  }

  async end(): Promise<void> {
    this.#parts.links.close();
    await Promise.all([...this.#senders.values()].flatMap(({ working }) => working ?? []));
  }

  /**
   * Finds the replicated VMs, each with its sender. Drops the sender of a VM that is gone, unless it is still
   * working.
   */
  async #observe(): Promise<[VmSender, ObservedVm][]> {
    const settings = await replicaSettings(this.#parts.platform.host);
    const all = await this.#replicatedVms.observe(settings, this.#senders);
    for (const [uuid, sender] of this.#senders) {
      const isStillThere = all.some(({ vm, from }) => vm.uuid === uuid && from === sender.status.from);
      if (isStillThere || sender.working !== undefined) continue;
      this.#senders.delete(uuid);
      const isStillReplicated = wishFor(settings, sender.status) !== undefined;
      if (!isStillReplicated) await sender.endTracking();
    }
    return await Promise.all(
      all.map(async (observed) => [
        this.#senders.get(observed.vm.uuid) ?? (await this.#add(observed)),
        observed,
      ]),
    );
  }

  /** Creates the sender of one VM. It continues from the status that the previous process has published. */
  async #add({ vm: { uuid, name }, from }: ObservedVm): Promise<VmSender> {
    const { host } = this.#parts.platform;
    const earlier = this.#earlierStatuses.find((each) => each.uuid === uuid && each.from === from);
    this.#earlierStatuses = this.#earlierStatuses.filter((each) => each !== earlier);
    // The peer of a VM on KVM is recorded on disk. For a VM on ESXi, only the earlier status names the peer.
    const peer = from === undefined ? await recordedPeer(host, uuid) : earlier?.peer;
    const sender = new VmSender(this.#parts, {
      uuid,
      name,
      from,
      peer,
      at: earlier?.peer === peer ? earlier?.at : undefined,
      sent: 0,
    });
    this.#senders.set(uuid, sender);
    return sender;
  }
}
