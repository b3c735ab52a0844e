import { type GroupRule } from '../../../contract/cluster/policy.ts';
import { type ErrorInfo, MinimeError } from '../../../contract/errors.ts';
import {
  type ReplicaSettings,
  shortestIntervalS,
  shortestVmwareIntervalS,
} from '../../../contract/vm/replicas.ts';
import { type SiteHost } from '../../../planner/vmware/places.ts';
import { planHost, siteHosts } from '../../../planner/vmware/planInput.ts';
import { whyNoPeer, whyNoReplica } from '../../../planner/vmware/replicaPeers.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { readVmwareStatus } from '../../cluster/run-files/vmwareStatus.ts';
import { type KeptVm, keptVms } from '../../cluster/vmware-access/keptVms.ts';
import { reach } from '../../cluster/vmware-access/reach.ts';
import { readVmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { clusterHosts, nodeNameOf } from '../../host.ts';
import { generationIn } from '../../replicas/generation.ts';
import { isClone, originsIn } from '../../replicas/origins.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { DatastoreStore } from '../targets/replica/datastoreStore.ts';
import { receiverHere } from '../targets/replica/receiver.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { noRoomForReplica } from '../targets/replica/replicaFiles.ts';
import { localStore } from '../targets/replica/store.ts';
import { esxiSource } from './esxiSource.ts';
import { PeerLinks } from './peerLinks.ts';
import { type Replicating } from './ports.ts';
import { type ReplicatedVms, type Sighted, VmSender } from './vmSender.ts';

/** A new keeper waits this long before its first pass. The previous keeper has ended its passes by then. */
const graceMs = 10_000;

/** The replicated VMs of the ESXi hosts, while this host is their keeper. */
export class EsxiVms implements ReplicatedVms {
  readonly #platform: Replicating;
  /**
   * When this host became the keeper, by `clock.elapsed`. Undefined while it is not, or no VM is replicated.
   */
  #keeperSince: number | undefined;

  constructor(platform: Replicating) {
    this.#platform = platform;
  }

  /** If the peer is this host or an ESXi host, its receiver runs in this process. */
  async reach(peer: string): Promise<ReplicaPeer> {
    const { host, replication } = this.#platform;
    const self = await nodeNameOf(host);
    if (peer === self) return receiverHere(localStore(this.#platform), self, async () => undefined);
    if (!(await readVmwareSettings(host)).hosts.some(({ name }) => name === peer))
      return await replication.reach(peer);
    const reached = await reach(host, peer);
    return receiverHere(new DatastoreStore(reached, this.#platform.images), self, () =>
      reached.vmware.close(),
    );
  }

  /**
   * Returns the replicated VMs as they are now. It also tells their senders of a peer that is unfit or gone.
   */
  async sight(
    { vmware: wishes = {}, origins }: ReplicaSettings,
    senders: ReadonlyMap<string, VmSender>,
  ): Promise<Sighted[]> {
    const { host } = this.#platform;
    const keeper = Object.keys(wishes).length === 0 ? undefined : (await readVmwareStatus(host)).keeper;
    this.#keeperSince = keeper && (this.#keeperSince ?? host.clock.elapsed());
    if (this.#keeperSince === undefined) return [];
    const isNewKeeper = host.clock.elapsed() - this.#keeperSince < graceMs;
    const [kept, settings, copies, cluster, { policy }] = await Promise.all([
      keptVms(host, origins),
      readVmwareSettings(host),
      knownCopies(host),
      clusterHosts(host),
      policyForFailover(host),
    ]);
    const all = siteHosts({ settings, keeper });
    const linux = cluster?.hosts ?? [];
    // The agent may not have recorded a new clone yet.
    const latest = originsIn({ vmware: wishes, origins }, keeper?.hosts ?? [], copies);
    return kept.flatMap((vm): Sighted | [] => {
      const wish = wishes[vm.uuid];
      const sender = senders.get(vm.uuid);
      if (wish === undefined || isClone({ origins: latest }, vm)) return [];
      const { allowedHosts } = policy.rules.vms[vm.uuid] ?? {};
      const fit = all.filter(
        (peer) =>
          allowedHosts?.includes(peer.name) !== false &&
          peer.name !== vm.host &&
          whyNoPeer(vm, peer, all) === undefined,
      );
      // The peer that an admin has chosen does not count while the VM itself is on that host.
      const wanted = wish.peer === vm.host ? undefined : wish.peer;
      const roomOn = (peer: SiteHost): Room =>
        roomAfterFailure(vm, peer, { kept, senders, groups: policy.rules.groups });
      const roomy = fit.filter((peer) => fits(roomOn(peer)));
      // A peer without room for the VM is unfit only if another peer has room.
      if (sender?.status.peer !== undefined && wanted === undefined)
        sender.isPeerUnfit = !(roomy.length > 0 ? roomy : fit).some(
          ({ name }) => name === sender.status.peer,
        );
      if (
        sender !== undefined &&
        // If the peer has been removed, the sender forgets it, and counts on no replica there.
        ![...linux, ...all.map(({ name }) => name)].some((name) => name === sender.status.peer)
      )
        Object.assign(sender.status, { peer: undefined, at: undefined });
      const generation = generationIn(copies.get(vm.uuid));
      const waits: ErrorInfo | undefined =
        isNewKeeper || vm.isSwitching
          ? {
              kind: 'busy',
              message: isNewKeeper ? 'Its replication is starting.' : 'It is being moved to KVM.',
            }
          : undefined;
      return {
        vm,
        from: vm.host,
        wish,
        // A replica made from another `.vmx` cannot start, just like one of another generation.
        generation: `${generation} ${vm.vmx}`,
        wanted,
        // Half a round is taken off, so that the pass begins in the round that is nearest to the interval.
        restMs: 1000 * (shortestVmwareIntervalS - shortestIntervalS / 2),
        obstacle:
          waits ??
          all.find(({ name }) => name === vm.host)?.silent?.error ??
          whyNoReplica(vm, wish, { ...settings, all, linux }),
        // If any of these changes, the next pass begins at once.
        run: [vm.vmx, vm.name, generation, wanted, wish.folder].join(),
        // The mark is always new, so the VM never counts as unchanged: ESXi has no write counters, and a VM
        // that is off may have run between two looks.
        mark: String(host.clock.elapsed()),
        choosePeer: (links, { except }) =>
          chooseEsxi(
            links,
            vm,
            fit
              .filter(({ name, silent }) => name !== except && silent === undefined)
              .map((peer) => ({ name: peer.name, ...roomOn(peer) })),
          ),
        source: async (to) => await esxiSource(host, vm, wish.folder, linux.includes(to)),
      };
    });
  }
}

interface Room {
  /** The memory that the peer has left, in bytes. It is negative if the peer has too little. */
  spare: number;
  /** True if a rule keeps the VM apart from another VM that would run on this peer. */
  isKeptApart: boolean;
}

const fits = ({ spare, isKeptApart }: Room): boolean => spare >= 0 && !isKeptApart;

/**
 * Returns what the peer has left if the VM's host fails, and the peer starts this VM and all running VMs of
 * that host whose replicas it has. A tenth of its memory stays in reserve. Pure.
 */
function roomAfterFailure(
  vm: KeptVm,
  peer: SiteHost,
  {
    kept,
    senders,
    groups,
  }: { kept: readonly KeptVm[]; senders: ReadonlyMap<string, VmSender>; groups: readonly GroupRule[] },
): Room {
  const others = kept.filter((each) => each !== vm && each.power === 'on');
  const coming = others.filter(
    ({ host, uuid }) => host === vm.host && senders.get(uuid)?.peers.at(-1) === peer.name,
  );
  const apart = groups.flatMap(({ kind, vms }) =>
    kind === 'keep-apart' && vms.includes(vm.uuid) ? vms : [],
  );
  // If two VMs that must stay apart have their replicas on one peer, only one replica must leave: that of the
  // VM with the higher UUID.
  const neighbours = [
    ...others.filter(({ host }) => host === peer.name),
    ...coming.filter(({ uuid }) => uuid < vm.uuid),
  ];
  const { memoryFree, memoryTotal } = planHost(peer);
  return {
    spare: [vm, ...coming].reduce((left, { memory }) => left - memory, memoryFree - 0.1 * memoryTotal),
    isKeptApart: neighbours.some(({ uuid }) => apart.includes(uuid)),
  };
}

/**
 * Chooses the ESXi host for a new replica. The criteria, most important first: the VM fits; the host has the
 * VM's data already; it has room for the disks at their full size; no rule keeps the VM away; it has the most
 * memory to `spare`.
 */
async function chooseEsxi(
  links: PeerLinks,
  vm: KeptVm,
  peers: readonly (Room & { name: string })[],
): Promise<string> {
  const ranked = [];
  let refusal: unknown = new MinimeError({
    kind: 'unreachable',
    message: 'No other ESXi host that may run it answers.',
    remedy: 'Bring one back, or choose a Linux host.',
  });
  for (const peer of peers) {
    try {
      const { free, has } = await links.to(peer.name).ask('room', { uuid: vm.uuid, paths: [vm.vmx] });
      if (free < 0 && !has) throw noRoomForReplica(peer.name);
      ranked.push({ ...peer, rank: 4 * Number(fits(peer)) + 2 * Number(has) + Number(free > vm.size) });
    } catch (error) {
      // A refusal matters only if no peer is left, and the last one is thrown then.
      refusal = error;
    }
  }
  const [best] = ranked.sort(
    (one, other) =>
      other.rank - one.rank || Number(one.isKeptApart) - Number(other.isKeptApart) || other.spare - one.spare,
  );
  if (best === undefined) throw refusal;
  return best.name;
}
