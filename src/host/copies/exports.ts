import { MinimeError } from '../../contract/errors.ts';
import type { Generation } from '../../contract/vm/copies.ts';
import { isOff } from '../../contract/vm/vm.ts';
import { clusterHosts, configOf, type Host, nodeNameOf } from '../host.ts';
import type { VmRecord } from '../ports/hypervisor.ts';
import { kvmCopyId, vmxOfCopy } from '../store/register/entry.ts';
import { pollReplicas } from '../store/voters.ts';
import { hasLocalDisks } from '../util/sharedPaths.ts';
import { locateCopies } from './locate.ts';

/*
 * An export is a VM that an admin has copied to another host by hand, with its definition and local disks. It
 * has the same UUID and copy ID as the original, so the record of copies would let it start with old data.
 * Only the host that the record names tells the two apart. This file refuses such a start.
 */

/** True if the VM has local disks on this host, and the record does not place it here. */
export async function isNewHere(host: Host, { spec }: VmRecord, current?: Generation): Promise<boolean> {
  const { nodeName, sharedFolders = [] } = await configOf(host);
  return (
    current?.copy.host !== nodeName &&
    hasLocalDisks(spec, { mounts: await host.machine.mounts(), sharedFolders })
  );
}

/**
 * Rejects with `conflict` if the VM on this host may be an export. Only replicated VMs are checked, because
 * only replication keeps the host in the record up to date. A VM that runs passes too: an export that runs
 * has data of its own, which is worth a backup.
 */
export async function mustBeNoExport(host: Host, uuid: string, current?: Generation): Promise<void> {
  // An export is suspected only if the record places the VM on another Linux host.
  if (
    current === undefined ||
    vmxOfCopy(current.copy.id) !== undefined ||
    current.copy.host === (await nodeNameOf(host))
  )
    return;
  const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  if (vm === undefined || !isOff(vm.state) || !(await isNewHere(host, vm, current))) return;
  const { answers } = await pollReplicas(host);
  // The VM counts as replicated only if all hosts that answer say so. When a replication ends, at first only
  // the host that has ended it knows.
  if (answers.size > 0 && [...answers.values()].every(({ settings }) => uuid in settings.vms))
    await mustBeOnlyCopy(host, vm, current);
}

/**
 * Rejects with `conflict` if another host defines a copy with the same ID, or if newer data may exist: on the
 * host that the record names or, if that host has left the cluster, in a replica.
 */
export async function mustBeOnlyCopy(
  host: Host,
  { uuid, name, spec }: VmRecord,
  current?: Generation,
): Promise<void> {
  const own = { id: kvmCopyId(spec.copyMark), host: await nodeNameOf(host) };
  const lastHost = current?.copy.host;
  const refusal = (message: string, remedy: string): MinimeError =>
    new MinimeError({ kind: 'conflict', message, remedy });
  const { copies } = await locateCopies(host, uuid);
  const twin = copies.find((copy) => copy.host !== own.host && copy.id === own.id);
  if (twin !== undefined)
    throw refusal(
      `${name} is defined on ${twin.host} too.`,
      'Undefine it on the host whose data you do not need.',
    );
  if (lastHost === undefined) return;
  const isMember = (await clusterHosts(host))?.hosts.includes(lastHost) === true;
  if (await (isMember ? mayHaveVm(host, lastHost, uuid) : mayHaveReplica(host, uuid)))
    throw refusal(
      `${name} was last on ${lastHost}, so its disks on ${own.host} may be older than its replica.`,
      `Bring ${lastHost} back, or undefine the VM on ${own.host} and start its replica. To keep these disks instead, remove ${lastHost} from the cluster, delete the replica, and add a new one.`,
    );
}

/** True if `other` defines the VM, or does not answer, or answers while its libvirt does not. */
const mayHaveVm = ({ peers, log }: Host, other: string, uuid: string): Promise<boolean> =>
  peers.call(other, 'survey', {}, { timeoutMs: 10_000 }).then(
    ({ defined }) => defined === undefined || defined.includes(uuid),
    (error: unknown) => {
      log.info({ error, other }, 'cannot ask the last host of a VM whether it still has it');
      return true;
    },
  );

/** True if a host does not answer, or keeps a replica of the VM that could start, which `lossS` shows. */
async function mayHaveReplica(host: Host, uuid: string): Promise<boolean> {
  const { answers, silent } = await pollReplicas(host);
  return (
    silent.size > 0 ||
    [...answers.values()].some(({ held }) =>
      held.some((each) => each.uuid === uuid && each.lossS !== undefined),
    )
  );
}
