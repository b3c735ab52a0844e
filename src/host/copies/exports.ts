import { MinimeError } from '../../contract/errors.ts';
import type { Generation } from '../../contract/vm/copies.ts';
import { isOff } from '../../contract/vm/vm.ts';
import { clusterHosts, configOf, type Host, nodeNameOf } from '../host.ts';
import type { VmRecord } from '../ports/hypervisor.ts';
import { hasLocalDisks } from '../util/sharedPaths.ts';
import { kvmCopyId, vmxOfCopy } from './entry.ts';
import { locateCopies } from './locate.ts';
import { pollReplicas } from './poll.ts';
/** An export is a VM that an admin has copied to another host. It has the ID of its original, so only the host tells them apart. */

/** True if it has disks of this host, and the record does not place it here. */
export async function isNewHere(host: Host, { spec }: VmRecord, current?: Generation): Promise<boolean> {
  const { nodeName, sharedFolders = [] } = await configOf(host);
  return (
    current?.copy.host !== nodeName &&
    hasLocalDisks(spec, { mounts: await host.machine.mounts(), sharedFolders })
  );
}

/** Only replication keeps the host in the record up to date. An export that runs has data of its own, which is worth a backup. */
export async function mustBeNoExport(host: Host, uuid: string, current?: Generation): Promise<void> {
  if (
    current === undefined ||
    vmxOfCopy(current.copy.id) !== undefined ||
    current.copy.host === (await nodeNameOf(host))
  )
    return;
  const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  if (vm === undefined || !isOff(vm.state) || !(await isNewHere(host, vm, current))) return;
  const { answers } = await pollReplicas(host);
  // At first, only the host that has ended a replication knows of that.
  if (answers.size > 0 && [...answers.values()].every(({ settings }) => uuid in settings.vms))
    await mustBeOnlyCopy(host, vm, current);
}

export async function mustBeOnlyCopy(
  host: Host,
  { uuid, name, spec }: VmRecord,
  current?: Generation,
): Promise<void> {
  const own = { id: kvmCopyId(spec.copyMark), host: await nodeNameOf(host) };
  const last = current?.copy.host;
  const refusal = (message: string, remedy: string): MinimeError =>
    new MinimeError({ kind: 'conflict', message, remedy });
  const { copies } = await locateCopies(host, uuid);
  const rival = copies.find((copy) => copy.host !== own.host && copy.id === own.id);
  if (rival !== undefined)
    throw refusal(
      `${name} is defined on ${rival.host} too.`,
      'Undefine it on the host whose data you do not need.',
    );
  if (last === undefined) return;
  const isMember = (await clusterHosts(host))?.hosts.includes(last) === true;
  if (await (isMember ? mayHaveVm(host, last, uuid) : mayHaveReplica(host, uuid)))
    throw refusal(
      `${name} was last on ${last}, so its disks on ${own.host} may be older than its replica.`,
      `Bring ${last} back, or undefine the VM on ${own.host} and start its replica. To keep these disks instead, remove ${last} from the cluster, delete the replica, and add a new one.`,
    );
}

/** Also if only its libvirt does not answer. */
const mayHaveVm = ({ peers, log }: Host, other: string, uuid: string): Promise<boolean> =>
  peers.call(other, 'survey', {}, { timeoutMs: 10_000 }).then(
    ({ defined }) => defined?.includes(uuid) !== false,
    (error: unknown) => {
      log.info({ error, other }, 'cannot ask the last host of a VM whether it still has it');
      return true;
    },
  );

async function mayHaveReplica(host: Host, uuid: string): Promise<boolean> {
  const { answers, silent } = await pollReplicas(host);
  return (
    silent.size > 0 ||
    [...answers.values()].some(({ held }) =>
      held.some((each) => each.uuid === uuid && each.lossS !== undefined),
    )
  );
}
