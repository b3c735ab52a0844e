import { MinimeError } from '../../contract/errors.ts';
import {
  leastLossS,
  lossInWords,
  type ReplicaChange,
  type ReplicaSettings,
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

/*
 * Adds, changes and ends replications, for the console and the command line. `changeReplicaSettings` is the
 * entry point. Its checks follow in the sequence in which they run.
 */

/**
 * Checks an admin's request, stores it, and notes it in the history. `vms` has the wishes for VMs on KVM, and
 * `vmware` the wishes for VMs on ESXi, by UUID. A wish of null ends the replication and deletes the replica.
 * `by` is the admin's name, if known.
 */
export async function changeReplicaSettings(
  host: Host,
  change: ReplicaChange,
  by: string | undefined,
): Promise<void> {
  const { vms, vmware = {} } = change;
  const kvmWishes = Object.values(vms).filter((wish) => wish !== null);
  const linuxHosts = (await clusterHosts(host))?.hosts ?? [];
  for (const wish of kvmWishes) mustHavePeer(wish, linuxHosts);
  for (const [uuid, wish] of Object.entries(vmware)) await mustSuitVmware(host, uuid, wish, linuxHosts);
  const allWishes = [...kvmWishes, ...Object.values(vmware).filter((wish) => wish !== null)];
  for (const wish of allWishes) mustAllowLoss(wish);
  await mustHaveQuorum(host, 'change replicas');
  if (allWishes.length > 0) await mustAllKnowReplicas(host, linuxHosts);
  const before = await replicaDocument.read(host.engine);
  const endedOnKvm = Object.keys(vms).filter((uuid) => vms[uuid] === null);
  for (const uuid of endedOnKvm)
    await mustBeDeletable(host, { uuid, name: before.vms[uuid]?.name ?? uuid }, linuxHosts);

  await replicaDocument.change(host.engine, (settings) => withChange(settings, change));
  // This host reads the settings from a file of its own, which must show the change at once.
  await fetchReplicaSettings(host);
  await noteChange(host, describeChange(before, change), by);
}

const refused = (message: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'invalid-input', message, remedy });

/** Throws unless the cluster has a host that could keep the replica of a VM on KVM. */
function mustHavePeer({ peer }: ReplicaWish, hosts: readonly string[]): void {
  if (hosts.length < 2)
    throw refused('A replica needs a second host.', 'Deploy a cluster with this host and another.');
  if (peer !== undefined && !hosts.includes(peer))
    throw refused(`The cluster has no host ${peer}.`, `Choose one of ${hosts.join(', ')}.`);
}

/** Rejects unless a VM on ESXi can get the wished replica or, if `wish` is null, can spare its replica. */
async function mustSuitVmware(
  host: Host,
  uuid: string,
  wish: VmwareWish | null,
  linuxHosts: readonly string[],
): Promise<void> {
  const vmwareSettings = await readVmwareSettings(host);
  // If no VMware host is left, or the VM is on KVM now, its replica can be deleted without a check.
  if (wish === null && (vmwareSettings.hosts.length === 0 || (await hasLeftVmware(host, uuid)))) return;
  await mustKeepVmware(host);
  const vmwareHosts = siteHosts({ settings: vmwareSettings, keeper: (await readVmwareStatus(host)).keeper });
  const replicas = await replicaSettings(host);
  const vm = (await keptVms(host, replicas.origins)).find((each) => each.uuid === uuid);
  if (wish === null) {
    mustBeDeletableOnVmware({ uuid, name: vm?.name ?? 'this VM' }, vmwareHosts);
    return;
  }
  if (vm === undefined) throw refused(`No VMware host has ${wish.name}.`, 'It may be on KVM already.');
  if (isClone(replicas, vm))
    throw refused(
      `${wish.name} is a clone of a VM that still has a replica.`,
      'Give it a UUID of its own, or first delete that replica with "vmcl replica remove".',
    );
  // The VM may have moved to its peer since the peer was chosen, and such a wish must stay editable. So the
  // VM's own host is refused only as a new choice.
  const isNewPeer = wish.peer !== replicas.vmware?.[uuid]?.peer;
  if (isNewPeer && wish.peer === vm.host)
    throw refused(`${vm.name} is on ${vm.host} itself.`, 'Choose another host.');
  const obstacle = whyNoReplica(vm, wish, { ...vmwareSettings, all: vmwareHosts, linux: linuxHosts });
  if (obstacle !== undefined) throw new MinimeError(obstacle);
}

/**
 * Throws if the replica of a VM on ESXi may be all that is left: the VM's host is silent, or cannot reach the
 * VM's files.
 */
function mustBeDeletableOnVmware({ uuid, name }: NamedVm, vmwareHosts: ReturnType<typeof siteHosts>): void {
  for (const vmwareHost of vmwareHosts) {
    const isSilent = vmwareHost.silent !== undefined;
    const isVmAtRisk = (vmwareHost.state?.vms ?? [])
      // ESXi reports no UUID for a VM whose files it cannot read, so `lastUuid` stands in.
      .filter((vm) => (vm.lastUuid ?? vm.uuid) === uuid && vm.replica !== undefined)
      .some((vm) => isSilent || lacksStorage(vm, vmwareHost));
    if (isVmAtRisk)
      throw refused(
        `${vmwareHost.name} ${isSilent ? 'does not answer' : 'cannot read its files'}, so the replica may be all that is left of ${name}.`,
        'First start the VM from its replica, repair that host, or remove that host from Minime.',
      );
  }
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

/**
 * Rejects if the replica of a VM on KVM may be all that is left: the VM's host is offline, or the VM's disks
 * are faulty.
 */
async function mustBeDeletable(host: Host, { uuid, name }: NamedVm, hosts: readonly string[]): Promise<void> {
  const source = (await knownEntry(host, { uuid, name }))?.current?.copy.host;
  if (source === undefined || !hosts.includes(source)) return;
  if (!(await onlineMembers(host.engine)).includes(source))
    throw new MinimeError({
      kind: 'conflict',
      message: `${source} is not online, so the replica may be all that is left of ${name}.`,
      remedy: 'First start the VM from its replica, bring that host back, or replace or remove that host.',
    });
  const { sent } = await host.peers.call(source, 'replica.list', {}, { timeoutMs: 10_000 });
  mustHaveOwnDisks({ uuid, name }, source, sent);
}

const withChange = (
  settings: ReplicaSettings,
  { vms, vmware = {}, limit }: ReplicaChange,
): ReplicaSettings => ({
  limit: limit ?? settings.limit,
  vms: withoutNulls({ ...settings.vms, ...vms }),
  vmware: withoutNulls({ ...settings.vmware, ...vmware }),
  // An origin says which of several ESXi VMs with one UUID is replicated. It ends with the replication.
  origins:
    settings.origins &&
    Object.fromEntries(Object.entries(settings.origins).filter(([uuid]) => vmware[uuid] !== null)),
});

const withoutNulls = <T>(all: Record<string, T | null>): Record<string, T> =>
  Object.fromEntries(Object.entries(all).flatMap(([uuid, wish]) => (wish === null ? [] : [[uuid, wish]])));

/** Returns a sentence for each VM in the change, and one for the limit if that has changed. */
function describeChange(before: ReplicaSettings, { vms, vmware, limit }: ReplicaChange): string[] {
  const nameOf = (uuid: string): string => (before.vms[uuid] ?? before.vmware?.[uuid])?.name ?? uuid;
  const lines = Object.entries({ ...vms, ...vmware }).map(([uuid, wish]) =>
    wish === null
      ? `${nameOf(uuid)} is no longer replicated.`
      : `${wish.name} is replicated every ${lossInWords(wish.intervalS)}, and may lose ${lossInWords(wish.mostLossS)}.`,
  );
  if (limit !== undefined && limit !== before.limit)
    lines.push(`Replication is ${limit === 0 ? 'not limited' : `limited to ${limit} MiB/s`}.`);
  return lines;
}

async function noteChange(host: Host, lines: string[], by: string | undefined): Promise<void> {
  const [firstLine] = lines;
  if (firstLine === undefined) return;
  const wording =
    lines.length === 1 ? { text: firstLine } : { text: 'The replicas were changed.', details: lines };
  await noteEvent(host, { kind: 'backups-changed', severity: 'info', by, ...wording });
}
