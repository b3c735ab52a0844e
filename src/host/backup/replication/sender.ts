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
import { OwnDisks, type OwnVm } from './ownDisks.ts';
import { PeerLinks } from './peerLinks.ts';
import { recordedPeer } from './placing.ts';
import { type Replicating } from './ports.ts';
import { ReplicaUpkeep } from './upkeep.ts';
import { assignedIn, type ReplicatedVms, type SenderParts, type Sighted, VmSender } from './vmSender.ts';

/** A round is one look at all replicated VMs of a platform. */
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
    const display = sendingFile(host);
    const upkeep = new ReplicaUpkeep(platform, signal);
    const earlier = await readSending(host);
    let limit: { mib: number; limiter: Limiter } | undefined;
    const ownDisks = new OwnDisks(platform);
    const shared: Shared = {
      platform,
      signal,
      pace: async (bytes, stop) => await limit?.limiter.take(bytes, stop),
      onChange: () => void display.show(senders.flatMap((sender) => sender.statuses(ownDisks))),
    };
    // KVM and ESXi each have their own rounds and lanes, so that the replicas of one platform do not age
    // while they wait for the other.
    // Only the status of a VM on ESXi has `from`, which names its host.
    const senders: Sender[] = [
      new Sender(
        shared,
        new KvmVms(platform, ownDisks),
        earlier.filter(({ from }) => from === undefined),
      ),
      new Sender(
        shared,
        new EsxiVms(platform),
        earlier.filter(({ from }) => from !== undefined),
      ),
    ];
    const repeat = async (work: () => Promise<void>): Promise<void> => {
      while (!signal.aborted) await Promise.all([pause(host.clock, roundMs, { signal }), work()]);
    };
    // This starts the tidying up that is due, and follows changes of the rate limit.
    const tend = async (): Promise<void> => {
      upkeep.look();
      const { limit: mib } = await replicaSettings(host);
      if (mib !== limit?.mib) limit = { mib, limiter: new Limiter(mib * MiB, host.clock) };
    };
    // While the hypervisor is watched, definitions are read again only when they have changed.
    const watch = host.hypervisor.watch(() => undefined);
    try {
      await Promise.all([
        repeat(tend),
        // Storage that hangs may hold up the senders' rounds, so the check of the disks has its own loop.
        repeat(() => ownDisks.look(senders.flatMap(({ ownVms }) => ownVms)).then(shared.onChange)),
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

type Shared = Pick<SenderParts, 'platform' | 'signal' | 'pace' | 'onChange'>;

/** Runs the rounds for the replicated VMs of one platform, with a `VmSender` for each VM. */
class Sender {
  readonly #parts: SenderParts;
  readonly #kind: ReplicatedVms;
  readonly #vms = new Map<string, VmSender>();
  /** The statuses that the previous sender process has published. They are shown until the first round. */
  #earlier: SendingStatus[];

  constructor(shared: Shared, kind: ReplicatedVms, earlier: SendingStatus[]) {
    this.#kind = kind;
    this.#earlier = earlier;
    this.#parts = {
      ...shared,
      links: new PeerLinks(shared.platform.host.clock, (name) => kind.reach(name)),
      lanes: { short: pLimit(3), long: pLimit(1), choosing: pLimit(1) },
      assigned: () => assignedIn(this.#vms),
    };
  }

  get ownVms(): OwnVm[] {
    return [...this.#vms].map(([uuid, { seen }]) => ({ uuid, disks: seen?.disks ?? [] }));
  }

  statuses(ownDisks: OwnDisks): SendingStatus[] {
    const present = [...this.#vms.values()].map(({ status, seen }) => ({
      ...status,
      diskFault: ownDisks.faultOf(seen?.disks ?? []) ?? seen?.diskFault,
    }));
    return [...this.#earlier, ...present];
  }

  /**
   * Looks at each VM once. Begins the passes that are due without waiting for them, and tells each peer which
   * VMs have not changed.
   */
  async round(): Promise<void> {
    const {
      platform: { host },
      links,
      onChange,
    } = this.#parts;
    const { clock } = host;
    const at = clock.now();
    // Each peer notes its own time before we look at the VMs. "Unchanged" then renews a replica only up to
    // that time, and claims nothing about a later one.
    const looked = new Map<string, { link: ReplicaPeer; idle: { uuid: string; pass: string }[] }>();
    const look = async (name: string): Promise<void> => {
      const link = links.to(name);
      const { doubted = [] } = await withTimeout(link.ask('look', {}), answerMs, { clock });
      // The peer has found the images of these replicas changed or missing.
      for (const uuid of doubted) this.#vms.get(uuid)?.doubtedBy(name);
      looked.set(name, { link, idle: [] });
    };
    // A peer that fails to answer is missing from `looked`. Its VMs then get a real pass, which reports any
    // error that lasts.
    await Promise.allSettled(
      [...new Set([...this.#vms.values()].flatMap(({ peerToAsk }) => peerToAsk ?? []))].map(look),
    );
    for (const [sender, seen] of await this.#sight()) {
      const peer = sender.status.peer === undefined ? undefined : looked.get(sender.status.peer);
      // Without the peer's answer the replica cannot be renewed, which makes a real pass due.
      if (peer === undefined && sender.working === undefined) sender.renewed(undefined);
      // `look` begins a pass if one is due. For a VM that has not changed, it returns the ID of its last
      // pass.
      const lastPass = sender.look(seen);
      if (lastPass !== undefined) peer?.idle.push({ uuid: seen.vm.uuid, pass: lastPass });
    }
    this.#earlier = [];
    for (const { link, idle: vms } of [...looked.values()].filter(({ idle }) => idle.length > 0)) {
      // Without an answer, no replica counts as renewed, and these VMs get a real pass next.
      const answer = await withTimeout(link.ask('unchanged', { vms }), answerMs, { clock }).catch(
        () => undefined,
      );
      for (const { uuid } of vms) {
        const isRenewed = answer !== undefined && !answer.lacking.includes(uuid);
        this.#vms.get(uuid)?.renewed(isRenewed ? at : undefined);
      }
    }
    onChange();
  }

  /** Shows the error of a failed round on all VMs. */
  failed(error: unknown): void {
    this.#parts.platform.host.log.warn({ error }, 'cannot look at the replicated VMs');
    for (const { status } of this.#vms.values()) status.error = toErrorInfo(error);
    if (this.#vms.size > 0) this.#parts.onChange();
  }

  async end(): Promise<void> {
    this.#parts.links.close();
    await Promise.all([...this.#vms.values()].flatMap(({ working }) => working ?? []));
  }

  /**
   * Finds the replicated VMs, each with its sender. Drops the sender of a VM that is gone, unless it is still
   * working.
   */
  async #sight(): Promise<[VmSender, Sighted][]> {
    const settings = await replicaSettings(this.#parts.platform.host);
    const all = await this.#kind.sight(settings, this.#vms);
    for (const [uuid, sender] of this.#vms) {
      if (
        sender.working !== undefined ||
        all.some(({ vm, from }) => vm.uuid === uuid && from === sender.status.from)
      )
        continue;
      this.#vms.delete(uuid);
      if (wishFor(settings, sender.status) === undefined) await sender.endTracking();
    }
    return await Promise.all(
      all.map(async (seen) => [this.#vms.get(seen.vm.uuid) ?? (await this.#add(seen)), seen]),
    );
  }

  /** Creates the sender of one VM. It continues from the status that the previous process has published. */
  async #add({ vm: { uuid, name }, from }: Sighted): Promise<VmSender> {
    const { host } = this.#parts.platform;
    const shown = this.#earlier.find((each) => each.uuid === uuid && each.from === from);
    this.#earlier = this.#earlier.filter((each) => each !== shown);
    // The peer of a VM on KVM is recorded on disk. For a VM on ESXi, only that status names it.
    const peer = from === undefined ? await recordedPeer(host, uuid) : shown?.peer;
    const sender = new VmSender(this.#parts, {
      uuid,
      name,
      from,
      peer,
      at: shown?.peer === peer ? shown?.at : undefined,
      sent: 0,
    });
    this.#vms.set(uuid, sender);
    return sender;
  }
}
