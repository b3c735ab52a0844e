import { MinimeError } from '../../contract/errors.ts';
import {
  leastLossS,
  lossInWords,
  type ReplicaChange,
  type ReplicaWish,
  type VmwareWish,
} from '../../contract/vm/replicas.ts';
import { siteHosts } from '../../planner/vmware/planInput.ts';
import { lacksStorage, whyNoReplica } from '../../planner/vmware/replicaPeers.ts';
import { noteEvent } from '../cluster/history/note.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { onlineMembers } from '../cluster/survey/members.ts';
import { keptVms } from '../cluster/vmware-access/keptVms.ts';
import { mustKeepVmware, readVmwareSettings } from '../cluster/vmware-access/settings.ts';
import { knownEntry } from '../copies/knownEntry.ts';
import { clusterHosts, type Host } from '../host.ts';
import { mustHaveQuorum } from '../ports/mustHaveQuorum.ts';
import { type NamedVm } from '../store/register/entry.ts';
import { pollReplicas } from '../store/voters.ts';
import { hasLeftVmware } from './generation.ts';
import { isClone } from './origins.ts';
import { fetchReplicaSettings, replicaDocument, replicaSettings } from './settings.ts';
import { mustHaveOwnDisks } from './status.ts';

/**
 * Checks an admin's request to add, change or end replications, stores it, and notes it in the history. `vms`
 * has the wishes for VMs on KVM, and `vmware` those for VMs on ESXi, by UUID. A null ends a replication.
 */
export async function changeReplicaSettings(
  host: Host,
  { vms, vmware = {}, limit }: ReplicaChange,
  by: string | undefined,
): Promise<void> {
  const kvmWishes = Object.values(vms).filter((wish) => wish !== null);
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  for (const wish of kvmWishes) mustBePossible(wish, hosts);
  for (const [uuid, wish] of Object.entries(vmware)) await mustSuitVmware(host, uuid, wish, hosts);
  const allWishes = [...kvmWishes, ...Object.values(vmware).filter((wish) => wish !== null)];
  for (const wish of allWishes) mustAllowLoss(wish);
  await mustHaveQuorum(host, 'change replicas');
  if (allWishes.length > 0) await mustAllKnowReplicas(host, hosts);
  const before = await replicaDocument.read(host.engine);
  for (const uuid of Object.keys(vms).filter((each) => vms[each] === null))
    await mustBeDeletable(host, { uuid, name: before.vms[uuid]?.name ?? uuid }, hosts);
  await replicaDocument.change(host.engine, (now) => ({
    limit: limit ?? now.limit,
    vms: withoutNulls({ ...now.vms, ...vms }),
    vmware: withoutNulls({ ...now.vmware, ...vmware }),
    // An origin says which of several ESXi VMs with one UUID is replicated. It ends with the replication.
    origins:
      now.origins &&
      Object.fromEntries(Object.entries(now.origins).filter(([uuid]) => vmware[uuid] !== null)),
  }));
  // This host reads the settings from a file of its own, which must show the change at once.
  await fetchReplicaSettings(host);
  const lines = Object.entries({ ...vms, ...vmware }).map(([uuid, wish]) =>
    wish === null
      ? `${(before.vms[uuid] ?? before.vmware?.[uuid])?.name ?? uuid} is no longer replicated.`
      : `${wish.name} is replicated every ${lossInWords(wish.intervalS)}, and may lose ${lossInWords(wish.mostLossS)}.`,
  );
  if (limit !== undefined && limit !== before.limit)
    lines.push(`Replication is ${limit === 0 ? 'not limited' : `limited to ${limit} MiB/s`}.`);
  const [firstLine] = lines;
  if (firstLine !== undefined)
    await noteEvent(host, {
      kind: 'backups-changed',
      severity: 'info',
      by,
      ...(lines.length === 1 ? { text: firstLine } : { text: 'The replicas were changed.', details: lines }),
    });
}

/**
 * Rejects if the replica of a VM on KVM may be all that is left: its host is offline, or its disks faulty.
 */
async function mustBeDeletable(host: Host, { uuid, name }: NamedVm, hosts: readonly string[]): Promise<void> {
  const source = (await knownEntry(host, { uuid, name }))?.current?.copy.host;
  if (source === undefined || !hosts.includes(source)) return;
  if (!(await onlineMembers(host.engine)).includes(source))
    throw new MinimeError({
      kind: 'conflict',
      message: `${source} is not online, so the replica may be all that is left of ${name}.`,
      remedy:
        'First start the VM from its replica, bring that host back, or remove that host from the cluster.',
    });
  const { sent } = await host.peers.call(source, 'replica.list', {}, { timeoutMs: 10_000 });
  mustHaveOwnDisks({ uuid, name }, source, sent);
}

const withoutNulls = <T>(all: Record<string, T | null>): Record<string, T> =>
  Object.fromEntries(Object.entries(all).flatMap(([uuid, wish]) => (wish === null ? [] : [[uuid, wish]])));

const refused = (message: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'invalid-input', message, remedy });

/**
 * Rejects unless a VM on ESXi can get the wished replica. A `wish` of null deletes the replica, and is
 * refused while that may be all that is left of the VM.
 */
async function mustSuitVmware(
  host: Host,
  uuid: string,
  wish: VmwareWish | null,
  linux: readonly string[],
): Promise<void> {
  const settings = await readVmwareSettings(host);
  // If no VMware host is left, or the VM is on KVM now, its replica can be deleted without a check.
  if (wish === null && (settings.hosts.length === 0 || (await hasLeftVmware(host, uuid)))) return;
  await mustKeepVmware(host);
  const all = siteHosts({ settings, keeper: (await readVmwareStatus(host)).keeper });
  const replicas = await replicaSettings(host);
  const vm = (await keptVms(host, replicas.origins)).find((each) => each.uuid === uuid);
  if (wish === null) {
    // We look for a host that has the replicated VM, and that is silent or cannot reach the VM's files.
    // ESXi reports no UUID for a VM whose files it cannot read, so `lastUuid` stands in.
    const home = all.find((each) =>
      each.state?.vms.some(
        (one) =>
          (one.lastUuid ?? one.uuid) === uuid &&
          one.replica !== undefined &&
          (each.silent !== undefined || lacksStorage(one, each)),
      ),
    );
    if (home === undefined) return;
    throw refused(
      `${home.name} ${home.silent === undefined ? 'cannot read its files' : 'does not answer'}, so the replica may be all that is left of ${vm?.name ?? 'this VM'}.`,
      'First start the VM from its replica, repair that host, or remove that host from Minime.',
    );
  }
  if (vm !== undefined && isClone(replicas, vm))
    throw refused(
      `${wish.name} is a clone of a VM that still has a replica.`,
      'Give it a UUID of its own, or first delete that replica with "vmcl replica remove".',
    );
  if (vm === undefined) throw refused(`No VMware host has ${wish.name}.`, 'It may be on KVM already.');
  // The VM may have come to its peer since that was chosen. So only a new choice of the VM's own host is
  // refused here.
  if (wish.peer === vm.host && replicas.vmware?.[uuid]?.peer !== vm.host)
    throw refused(`${vm.name} is on ${vm.host} itself.`, 'Choose another host.');
  const obstacle = whyNoReplica(vm, wish, { ...settings, all, linux });
  if (obstacle !== undefined) throw new MinimeError(obstacle);
}

function mustBePossible({ peer }: ReplicaWish, hosts: readonly string[]): void {
  if (hosts.length < 2)
    throw refused('A replica needs a second host.', 'Deploy a cluster with this host and another.');
  if (peer !== undefined && !hosts.includes(peer))
    throw refused(`The cluster has no host ${peer}.`, `Choose one of ${hosts.join(', ')}.`);
}

function mustAllowLoss({ intervalS, mostLossS }: ReplicaWish): void {
  if (mostLossS < leastLossS(intervalS))
    throw refused(
      'With this loss limit, failovers would wait for an admin.',
      `Allow at least ${leastLossS(intervalS)} s: one interval, and the time until the host is fenced.`,
    );
}

/**
 * Rejects if a host answers with a program that knows no replicas. Such a host would start the VM from
 * whatever file has the path of its disk.
 */
async function mustAllKnowReplicas(host: Host, hosts: readonly string[]): Promise<void> {
  const { answers, silent } = await pollReplicas(host);
  // A poll lists a host that does not know the call neither among the answers nor as silent.
  const older = hosts.filter((name) => !answers.has(name) && !silent.has(name));
  if (older.length > 0)
    throw new MinimeError({
      kind: 'unsupported',
      message: `An older host program runs on ${older.join(', ')}. It knows no replicas.`,
      remedy: 'Choose Update host program first.',
    });
}
