import { type Finding } from '../../contract/finding.ts';
import { type ReplicaSettings } from '../../contract/vm/replicas.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { vmwareSightings } from '../copies/locate.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { isClone } from '../replicas/origins.ts';
import { heldReplicas } from '../replicas/records.ts';
import { replicaSettings } from '../replicas/settings.ts';
import { type NamedVm, standingOf, vmxOfCopy } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';

/* Replicas that get no passes, since their VM is gone or has other files. */

export interface Judged extends NamedVm {
  /** Its ESXi host. */
  from?: string;
  peer: string | undefined;
  trouble: Finding | undefined;
}

export const unused = (name: string, host: string): Finding => ({
  id: 'replica-unused',
  severity: 'warning',
  host,
  subject: name,
  title: `${name} has no local disks on ${host} any more, so its replica is not renewed.`,
  remedy:
    'If it is lost, its replica is all that is left of it: start it from there. If it was deleted on purpose or is on shared storage now, run "vmcl replica remove".',
});

export const needless = (name: string, host: string): Finding => ({
  ...unused(name, host),
  title: `${name} is on shared datastores now, so it needs no replica.`,
  remedy: 'Delete its replica, which is no longer renewed.',
});

/** `found`: another VM has its UUID, and may be the moved original. */
export async function goneFromEsxi(
  host: Host,
  wishes: ReplicaSettings['vms'],
): Promise<{ found: Judged[]; gone: Finding[] }> {
  const [found, gone]: [Judged[], Finding[]] = [[], []];
  const keeper = Object.keys(wishes).length === 0 ? undefined : (await readVmwareStatus(host)).keeper;
  if (keeper === undefined || keeper.hosts.some(({ state }) => state === undefined)) return { found, gone };
  const [settings, self, record, seen] = await Promise.all([
    replicaSettings(host),
    nodeNameOf(host),
    knownCopies(host),
    vmwareSightings(host),
  ]);
  for (const [uuid, { name }] of Object.entries(wishes)) {
    const { current, order } = record.get(uuid) ?? {};
    const isOnKvm =
      order !== undefined || (current !== undefined && vmxOfCopy(current.copy.id) === undefined);
    const copies = seen.filter(
      (vm) => vm.uuid === uuid && standingOf(record.get(uuid), vm.id) !== 'outdated',
    );
    if (isOnKvm || copies.some(({ id }) => !isClone(settings, { uuid, vmx: vmxOfCopy(id) }))) continue;
    const from = copies[0]?.host;
    if (from !== undefined) found.push({ uuid, name, from, peer: undefined, trouble: displaced(from) });
    else
      gone.push({
        ...unused(name, self),
        stranded: [{ uuid, name }],
        title: `No ESXi host has ${name} any more, so its replica is not renewed.`,
        remedy:
          'If it is lost, start it from its replica: "vmcl replica start". If you have deleted it, run "vmcl replica remove".',
      });
  }
  return { found, gone };
}

const displaced = (from: string): Finding => ({
  id: 'vm-replica-missing',
  severity: 'warning',
  title: `Its replica is of other files than those on ${from}, so it is not renewed.`,
  cause: 'Minime cannot tell a VM that was moved from an old copy of it.',
  remedy: `If ${from} has the newest data, run "vmcl replica remove", and replicate it again. Otherwise run "vmcl replica start".`,
});

/** No other host reports a VM whose own host has left the cluster. */
export async function goneWithHost(
  host: Host,
  wishes: ReplicaSettings['vms'],
  self: string,
): Promise<Finding[]> {
  const [record, cluster] = await Promise.all([knownCopies(host), clusterHosts(host)]);
  const found: Finding[] = [];
  for (const [uuid, { name }] of Object.entries(wishes)) {
    const { id, copy } = record.get(uuid)?.current ?? {};
    if (copy === undefined || cluster?.hosts.includes(copy.host) !== false) continue;
    const held = await heldReplicas.read(host, uuid);
    if (held?.isReady === true && held.vmware === undefined && held.generation === id)
      found.push({
        ...unused(name, self),
        stranded: [{ uuid, name }],
        title: `${copy.host} has left the cluster with ${name}, and ${self} still has its replica.`,
        remedy: `If the VM is lost, run "vmcl replica start" on ${self}. Otherwise run "vmcl replica remove".`,
      });
  }
  return found;
}
