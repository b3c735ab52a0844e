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
import { readStopPart } from '../../cluster/vmware-access/stopRecord.ts';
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
import { type ObservedVm } from './observedVm.ts';
import { PeerLinks } from './peerLinks.ts';
import { type Replicating } from './ports.ts';
import { type ReplicatedVms, VmSender } from './vmSender.ts';

/** A new keeper waits this long before its first pass. The previous keeper has ended its passes by then. */
const graceMs = 10_000;

/** This share of a peer's memory is not counted as room for VMs. */
const memoryReserve = 0.1;

/** What decides whether a peer has room for a VM, beside the peer itself. */
interface Placement {
  /** All VMs of the ESXi hosts. */
  esxiVms: readonly KeptVm[];
  senders: ReadonlyMap<string, VmSender>;
  groups: readonly GroupRule[];
}

/**
 * The ESXi side of the sender (`sender.ts`). While this host is the keeper, `observe` finds the replicated
 * VMs of the ESXi hosts in each round, and says for each what prevents a pass, and how a pass is made.
 */
export class EsxiVms implements ReplicatedVms {
  readonly #platform: Replicating;
  /**
   * When this host became the keeper, by `clock.elapsed`. Undefined while this host is not the keeper, or no
   * VM on ESXi is replicated.
   */
  #keeperSince: number | undefined;

  constructor(platform: Replicating) {
    this.#platform = platform;
  }

  /** Connects to a peer's receiver. For this host or an ESXi host, the receiver runs in this process. */
  async reach(peer: string): Promise<ReplicaPeer> {
    const { host, replication } = this.#platform;
    const self = await nodeNameOf(host);
    if (peer === self) return receiverHere(localStore(this.#platform), self, async () => undefined);
    const isEsxiHost = (await readVmwareSettings(host)).hosts.some(({ name }) => name === peer);
    if (!isEsxiHost) return await replication.reach(peer);
    const reached = await reach(host, peer);
    return receiverHere(new DatastoreStore(reached, this.#platform.images), self, () =>
      reached.vmware.close(),
    );
  }

  /**
   * Returns the replicated VMs as they are now. It also tells their senders of a peer that is unfit or gone.
   */
  async observe(
    { vmware: wishes = {}, origins }: ReplicaSettings,
    senders: ReadonlyMap<string, VmSender>,
  ): Promise<ObservedVm[]> {
    const { host } = this.#platform;
    const keeper = Object.keys(wishes).length === 0 ? undefined : (await readVmwareStatus(host)).keeper;
    if (keeper === undefined) {
      this.#keeperSince = undefined;
      return [];
    }
    this.#keeperSince ??= host.clock.elapsed();
    const isNewKeeper = host.clock.elapsed() - this.#keeperSince < graceMs;
    const [esxiVms, settings, copies, cluster, { policy }, stop] = await Promise.all([
      keptVms(host, origins),
      readVmwareSettings(host),
      knownCopies(host),
      clusterHosts(host),
      policyForFailover(host),
      readStopPart(host),
    ]);
    const esxiHosts = siteHosts({ settings, keeper });
    const linuxHosts = cluster?.hosts ?? [];
    const hostNames = [...linuxHosts, ...esxiHosts.map(({ name }) => name)];
    const placement = { esxiVms, senders, groups: policy.rules.groups };
    // A clone has the UUID of its original, and must not be replicated in its place. The origins tell the two
    // apart. They are updated here, because the agent may not have recorded a new clone yet.
    const latestOrigins = originsIn({ vmware: wishes, origins }, keeper.hosts, copies);
    return esxiVms.flatMap((vm): ObservedVm | [] => {
      const wish = wishes[vm.uuid];
      if (wish === undefined || isClone({ origins: latestOrigins }, vm)) return [];
      const allowedHosts = policy.rules.vms[vm.uuid]?.allowedHosts;
      const candidates = esxiHosts.filter(
        (peer) =>
          (allowedHosts === undefined || allowedHosts.includes(peer.name)) &&
          peer.name !== vm.host &&
          whyNoPeer(vm, peer, esxiHosts) === undefined,
      );
      // The peer that an admin has chosen does not count while the VM itself is on that host.
      const wantedPeer = wish.peer === vm.host ? undefined : wish.peer;
      const sender = senders.get(vm.uuid);
      if (sender?.status.peer !== undefined && wantedPeer === undefined)
        sender.isPeerUnfit = isUnfit(sender.status.peer, vm, candidates, placement);
      // If the peer has been removed, the sender forgets it, and counts on no replica there.
      if (sender !== undefined && !hostNames.some((name) => name === sender.status.peer))
        Object.assign(sender.status, { peer: undefined, at: undefined });
      const generation = generationIn(copies.get(vm.uuid));
      const lastPassFrom = stop?.lastPassesFrom;
      const hadLastPass = lastPassFrom !== undefined && (sender?.status.at ?? 0) >= lastPassFrom;
      const changeMark = String(host.clock.elapsed());
      return {
        vm,
        from: vm.host,
        wish,
        // A replica made from another `.vmx` cannot start, just like one of another generation.
        generation: `${generation} ${vm.vmx}`,
        wantedPeer,
        // Half a round is taken off, so that the pass begins in the round that is nearest to the interval.
        restMs: 1000 * (shortestVmwareIntervalS - shortestIntervalS / 2),
        obstacle:
          whyWait(vm, { isNewKeeper, hadLastPass }) ??
          esxiHosts.find(({ name }) => name === vm.host)?.silent?.error ??
          whyNoReplica(vm, wish, { ...settings, all: esxiHosts, linux: linuxHosts }),
        // If any of these values changes, the next pass begins at once. A last pass is due in each round.
        run: [vm.vmx, vm.name, generation, wantedPeer, wish.folder, lastPassFrom && changeMark].join(),
        // The mark is always new, so the VM never counts as unchanged: ESXi has no write counters, and a VM
        // that is off may have run between two rounds.
        changeMark,
        choosePeer: (links, { except }) => {
          const answering = candidates.filter(({ name, silent }) => name !== except && silent === undefined);
          const peers = answering.map((peer) => ({
            name: peer.name,
            ...roomAfterFailure(vm, peer, placement),
          }));
          return chooseEsxi(links, vm, peers);
        },
        source: async (to) =>
          await esxiSource(host, vm, { isForKvm: linuxHosts.includes(to), folder: wish.folder }),
      };
    });
  }
}

/** Returns why the passes of a VM have to wait, although nothing is wrong. */
function whyWait(
  vm: KeptVm,
  { isNewKeeper, hadLastPass }: Record<'isNewKeeper' | 'hadLastPass', boolean>,
): ErrorInfo | undefined {
  if (hadLastPass) return { kind: 'busy', message: 'It has had its last pass before the site stops.' };
  if (isNewKeeper) return { kind: 'busy', message: 'Its replication is starting.' };
  if (vm.isSwitching) return { kind: 'busy', message: 'It is being moved to KVM.' };
  return undefined;
}

/** True if the peer is none of the candidates, or lacks room for the VM while another candidate has room. */
function isUnfit(peer: string, vm: KeptVm, candidates: readonly SiteHost[], placement: Placement): boolean {
  const withRoom = candidates.filter((candidate) => fits(roomAfterFailure(vm, candidate, placement)));
  const acceptable = withRoom.length > 0 ? withRoom : candidates;
  return !acceptable.some(({ name }) => name === peer);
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
 * that host whose replicas it has. Pure.
 */
function roomAfterFailure(vm: KeptVm, peer: SiteHost, { esxiVms, senders, groups }: Placement): Room {
  const otherRunning = esxiVms.filter((each) => each !== vm && each.power === 'on');
  const alsoFailingOver = otherRunning.filter(
    ({ host, uuid }) => host === vm.host && senders.get(uuid)?.peers.at(-1) === peer.name,
  );
  const keptApart = groups.flatMap(({ kind, vms }) =>
    kind === 'keep-apart' && vms.includes(vm.uuid) ? vms : [],
  );
  // If two VMs that must stay apart have their replicas on one peer, only one replica must leave: that of the
  // VM with the higher UUID.
  const neighbours = [
    ...otherRunning.filter(({ host }) => host === peer.name),
    ...alsoFailingOver.filter(({ uuid }) => uuid < vm.uuid),
  ];
  const { memoryFree, memoryTotal } = planHost(peer);
  return {
    spare: [vm, ...alsoFailingOver].reduce(
      (left, { memory }) => left - memory,
      memoryFree - memoryReserve * memoryTotal,
    ),
    isKeptApart: neighbours.some(({ uuid }) => keptApart.includes(uuid)),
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
      // The first three criteria are the bits of the rank, so each one outweighs the later ones together.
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
