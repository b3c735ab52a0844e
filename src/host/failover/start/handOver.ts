import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallParams } from '../../../contract/host-api/dispatchProtocol.ts';
import type { CopyEntry } from '../../../contract/vm/copies.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { minuteMs } from '../../../util/units.ts';
import { type Fate, fateSeenHere, fatesOf, runsNothing } from '../../cluster/survey/fates.ts';
import { locateCopies } from '../../copies/locate.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { readSending } from '../../replicas/status.ts';
import { type NamedVm, vmxOfCopy } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';

/*
 * On shared storage, the lock on a disk image keeps a VM from running twice. Local disks have no such lock
 * across hosts. So a replica or old disks may become the VM only if the host that has the VM is off, or gives
 * the VM up.
 *
 * The host that wants the VM checks this with `mustBeLost` or `mustBeReleased`. The host that has the VM
 * answers with `handOver`.
 */

/**
 * Why the VM may be taken from its host. `fate` is set if that host is confirmed to run nothing. Otherwise
 * the admin must see the `warning`.
 */
export interface Released {
  fate?: Fate;
  warning?: string;
}

/**
 * Rejects unless the host `from` is confirmed to run nothing, or has left the cluster. A failover checks this
 * before it takes a replica.
 */
export async function mustBeLost(host: Host, { name }: NamedVm, from: string): Promise<Released> {
  if ((await clusterHosts(host))?.hosts.includes(from) === false)
    return {
      warning: `${from} has left the cluster with ${name}, which may still run there. Make sure that it is off, and stays off: otherwise it runs twice.`,
    };
  // A fate says what has become of a host, for example that it was fenced. The run record of `from`, if its
  // quorum disk is mounted here, may also show that it has stopped all VMs for a shutdown.
  const fates = await fatesOf(host);
  const { record } = await fateSeenHere(host, from);
  const fate = await fates.of(from, { record });
  if (runsNothing(fate)) return { fate };
  throw new MinimeError({
    kind: 'conflict',
    message: `${from} has newer data of ${name}, and is not confirmed to be off.`,
    remedy: `Start it on ${from}. If that host does not answer, switch it off. If it is off and cannot be fenced, run "vmcl confirm-off ${from}".`,
  });
}

/**
 * Rejects unless the VM's host is lost, as in `mustBeLost`, or is alive and hands the VM over. An admin's
 * start checks this instead of `mustBeLost`. The caller must have checked that `entry` has a current copy.
 *
 * A call without `mark` is a preview, and changes nothing. With `mark`, the host really gives the VM up. The
 * record of copies must then already name the copy with that mark as the next one, so that the old copy
 * cannot start again.
 */
export async function mustBeReleased(host: Host, entry: CopyEntry, mark?: string): Promise<Released> {
  const { uuid, name } = entry;
  if (entry.current === undefined) throw new Error(`${name} has no current copy that could be released`);
  const { id, host: from } = entry.current.copy;
  // `from` can give the VM up only if it is a KVM host and still has the current copy. Otherwise `elsewhere`
  // names the host that has the copy: the VMware host, or the KVM host to which the VM has moved.
  const isOnKvm = vmxOfCopy(id) === undefined;
  const elsewhere = isOnKvm
    ? (await locateCopies(host, uuid)).copies.find((copy) => copy.id === id && copy.host !== from)?.host
    : from;
  if (elsewhere !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `${name} is on ${elsewhere} now, and its replica may be from before that.`,
      remedy: 'Start it there. If that is an older export, undefine it, and try again.',
    });
  if (from === (await nodeNameOf(host))) return await giveUp(host, { uuid, mark });
  return await mustBeLost(host, entry, from).catch(async (notLost: unknown) => {
    // The host is not lost. If it is a member, it can be asked to give the VM up.
    if ((await host.engine.lossOf(from)).state !== 'member') throw notLost;
    return await host.peers
      .call(from, 'replica.handOver', { uuid, mark }, { timeoutMs: 2 * minuteMs })
      .catch((error: unknown) => {
        // If the host cannot be asked, the first refusal says best what the admin can do.
        throw ['unreachable', 'unsupported'].includes(toErrorInfo(error).kind) ? notLost : error;
      });
  });
}

/**
 * Answers another host that asks this one to give up a VM. A call without `mark` is a preview. A call
 * with `mark` takes the lock of the VM's starts, so that a start which has already passed the gate ends
 * first.
 */
export const handOver = (
  host: Host,
  asked: DispatchCallParams<'replica.handOver'>,
): Promise<{ warning: string }> =>
  asked.mark === undefined
    ? giveUp(host, asked)
    : host.exclusively(`start-${asked.uuid}`, () => giveUp(host, asked));

/**
 * Gives up this host's copy of a VM for the copy with `mark`, or only says what that would do if there is no
 * `mark`. A running VM is forced off only if this host has itself found its disks to be faulty. Otherwise the
 * call rejects while the VM runs.
 */
async function giveUp(
  host: Host,
  { uuid, mark }: DispatchCallParams<'replica.handOver'>,
): Promise<{ warning: string }> {
  const self = await nodeNameOf(host);
  const entry = await readEntry(host, { uuid, name: 'the VM' });
  const name = entry?.name ?? uuid;
  // The VM is given up only for the copy that the record of copies names as the next one.
  if (mark !== undefined && entry?.order?.next?.id !== mark)
    throw new MinimeError({
      kind: 'conflict',
      message: `${self} keeps ${name}, because the record of copies names no successor.`,
      remedy: 'Look at "vmcl copies list", and try again.',
    });
  const vm = (await host.hypervisor.vms(uuid)).find((each) => each.uuid === uuid);
  // `diskFault` is set if the process that sends the VM's replica has found the VM's disks here faulty.
  const diskFault = (await readSending(host)).find((each) => each.uuid === uuid)?.diskFault;
  const runs = (vm !== undefined && !isOff(vm.state)) || (await host.hypervisor.processes()).includes(uuid);
  if (runs && diskFault === undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `${name} runs on ${self}, with newer data.`,
      remedy: 'Migrate it, which loses nothing. If its disks there are damaged, force it off first.',
    });
  if (runs && mark !== undefined)
    await host.hypervisor.destroy(uuid).catch((error: unknown) => {
      throw new MinimeError({
        kind: 'conflict',
        message: `${self} cannot stop ${name}, so it would run twice.`,
        cause: toErrorInfo(error).message,
        remedy: `Storage that hangs can keep a process from ending. Move the other VMs away, and fence ${self}.`,
      });
    });
  if (vm === undefined) return { warning: `${self} no longer has ${name}.` };
  const reason = diskFault?.message ?? `${self} still has its newest disks.`;
  const action = runs ? `forces ${name} off, and gives it up` : `gives ${name} up`;
  return { warning: `${reason} ${self} ${action}. What is left of its disks there is kept for a week.` };
}
