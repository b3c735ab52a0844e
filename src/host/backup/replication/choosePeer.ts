import { type Policy } from '../../../contract/cluster/policy.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { type HostSurvey } from '../../../contract/host-api/survey.ts';
import { fromSurveys } from '../../../planner/fromSurveys.ts';
import { plan } from '../../../planner/plan.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { ordinaryMemory, type VmRecord } from '../../ports/hypervisor.ts';
import { type LocalDiskFile } from '../../replicas/records.ts';
import { bytesOnDisk, noRoomForReplica } from '../targets/replica/replicaFiles.ts';
import { PeerLinks } from './peerLinks.ts';
import { type Replicating } from './ports.ts';

/*
 * Chooses the host for the replica of a VM on KVM. `KvmVms` calls `choosePeer` when a VM needs a peer, and
 * `plannedHosts` to check that the present peers could still run their VMs.
 */

/** The peer on which each replicated VM of this host has or is getting its replica, by UUID. */
export type Assigned = ReadonlyMap<string, string | undefined>;

/** What the planner needs to know of the cluster. `self` is the name of this host. */
export interface PeerView {
  self: string;
  surveys: readonly HostSurvey[];
  policy: Policy;
}

/**
 * Returns where a failover of this host would start each of its VMs, by UUID; null means nowhere. A VM with
 * an assigned peer can start only there. A replicated VM without one may start anywhere. Pure.
 */
export function plannedHosts(
  { self, surveys, policy }: PeerView,
  assigned: Assigned,
): Map<string, string | null> {
  const { hosts, vms: all } = fromSurveys(surveys);
  const vms = all.map((vm) => {
    const peer = assigned.get(vm.uuid);
    const excludedHosts = hosts.flatMap(({ name }) =>
      peer === undefined || peer === name ? [] : { host: name, reason: '' },
    );
    // The peer alone limits where a replicated VM starts, so what the surveys say of its trials is dropped.
    return assigned.has(vm.uuid) ? { ...vm, excludedHosts, provedHosts: [] } : vm;
  });
  const planned = hosts.some(({ name }) => name === self)
    ? plan({ hosts, vms, policy, failed: [self] }).vms
    : [];
  return new Map(planned.map((vm) => [vm.uuid, vm.outcome === 'start' ? vm.host : null]));
}

/** Surveys the hosts that are online. */
export async function viewOfPeers(host: Host): Promise<PeerView> {
  const [self, { policy }, members] = await Promise.all([
    nodeNameOf(host),
    policyForFailover(host),
    onlineMembers(host.engine),
  ]);
  return { self, policy, surveys: (await survey(host.peers, host.clock, members)).surveys };
}

/**
 * Chooses the host for a new replica. It takes the host with the best `merits`, and among equals the one with
 * the most free memory. If no host can take the replica, rejects with the reasons of all.
 */
export async function choosePeer(
  { host, images }: Replicating,
  links: PeerLinks,
  { vm, disks }: { vm: VmRecord; disks: readonly LocalDiskFile[] },
  { assigned, except }: { assigned: Assigned; except: string | undefined },
): Promise<string> {
  const [view, neededBytes] = await Promise.all([
    viewOfPeers(host),
    bytesOnDisk(
      images,
      disks.map(({ path }) => path),
    ),
  ]);
  const allowedHosts = view.policy.rules.vms[vm.uuid]?.allowedHosts;
  const mayRunOn = (name: string): boolean => allowedHosts === undefined || allowedHosts.includes(name);
  const candidates = view.surveys.filter(
    ({ host: name }) => name !== view.self && name !== except && mayRunOn(name),
  );
  // This returns where a failover would start the VM if its replica were on `peer`; null means nowhere.
  const plannedWith = (peer?: string): string | null | undefined =>
    plannedHosts(view, new Map(assigned).set(vm.uuid, peer)).get(vm.uuid);
  const refusals: ErrorInfo[] = [];
  const ranked: { name: string; rank: number; memory: number }[] = [];

  const plannersChoice = plannedWith();
  for (const { host: name, unavailable, trials, memoryFree } of candidates) {
    try {
      const { free, has: hasData } = await links
        .to(name)
        .ask('room', { uuid: vm.uuid, paths: disks.map(({ path }) => path) });
      // A host that has the VM's data already needs no room for it again.
      if (free < (hasData ? 0 : neededBytes)) throw noRoomForReplica(name);
      const memory = memoryFree - ordinaryMemory(vm.spec);
      const merits = [
        // No trial of the VM, as a replicated one, has failed on this host.
        trials?.find(({ uuid, replicated }) => uuid === vm.uuid && replicated)?.failure === undefined,
        // The host can take VMs now.
        unavailable === undefined,
        // The host has the VM's data already, and a failover would find room for the VM there.
        hasData && plannedWith(name) !== null,
        // The planner would choose this host if the VM could start anywhere.
        name === plannersChoice,
        // The host is the present peer.
        name === assigned.get(vm.uuid),
      ];
      // The merits are the bits of the rank, so each one outweighs all later ones together.
      ranked.push({ name, memory, rank: merits.reduce((sum, merit) => 2 * sum + Number(merit), 0) });
    } catch (error) {
      // The refusals matter only if no peer is left, and are the reason given then.
      refusals.push(toErrorInfo(error));
    }
  }
  const [best] = ranked.sort((one, other) => other.rank - one.rank || other.memory - one.memory);
  if (best !== undefined) return best.name;
  throw new MinimeError(
    refusals[0] === undefined
      ? {
          kind: 'unreachable',
          message: 'No other host that may run it is online.',
          remedy: 'Bring one back, or add one.',
        }
      : { ...refusals[0], message: refusals.map(({ message }) => message).join(' ') },
  );
}
