import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import type { DispatchCallParams } from '../../contract/host-api/dispatchProtocol.ts';
import type { CopyEntry } from '../../contract/vm/copies.ts';
import { isOff } from '../../contract/vm/vm.ts';
import { minuteMs } from '../../util/units.ts';
import { type NamedVm, vmxOfCopy } from '../copies/entry.ts';
import { locateCopies } from '../copies/locate.ts';
import { readEntry } from '../copies/majority.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { readSending } from '../replicas/status.ts';
import { type Fate, fateSeenHere, fatesOf, runsNothing } from '../survey/fates.ts';

/* No image lock reaches another host's disks. So another state becomes the VM only if its host is off, or gives it up. */

/** `fate` is set if the host is confirmed to run nothing. Otherwise the admin must see the `warning`. */
export interface Released {
  fate?: Fate;
  warning?: string;
}

/** Rejects unless the host `from` is confirmed to run nothing, or has left the cluster. A failover asks this. */
export async function mustBeLost(host: Host, { name }: NamedVm, from: string): Promise<Released> {
  if ((await clusterHosts(host))?.hosts.includes(from) === false)
    return {
      warning: `${from} has left the cluster with ${name}, which may still run there. Make sure that it is off, and stays off: otherwise it runs twice.`,
    };
  const fate = await (await fatesOf(host)).of(from, { record: (await fateSeenHere(host, from)).record });
  if (runsNothing(fate)) return { fate };
  throw new MinimeError({
    kind: 'conflict',
    message: `${from} has newer data of ${name}, and is not confirmed to be off.`,
    remedy: `Start it on ${from}. If that host does not answer, switch it off. If it is off and cannot be fenced, run "vmcl confirm-off ${from}".`,
  });
}

/**
 * An admin's start asks this instead: the host of the VM may also live, and hand it over. Without `mark`, nothing changes.
 * With it, the record of copies must already name that copy as the next one, so that the old one cannot start again.
 */
export async function mustBeReleased(host: Host, entry: CopyEntry, mark?: string): Promise<Released> {
  const { uuid, name } = entry;
  const { id = '', host: from = '' } = entry.current?.copy ?? {};
  const elsewhere =
    vmxOfCopy(id) === undefined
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
    if ((await host.engine.lossOf(from)).state !== 'member') throw notLost;
    return await host.peers
      .call(from, 'replica.handOver', { uuid, mark }, { timeoutMs: 2 * minuteMs })
      .catch((error: unknown) => {
        throw ['unreachable', 'unsupported'].includes(toErrorInfo(error).kind) ? notLost : error;
      });
  });
}

/** Answers another host. A start that has passed the gate ends first. */
export const handOver = (
  host: Host,
  asked: DispatchCallParams<'replica.handOver'>,
): Promise<{ warning: string }> =>
  asked.mark === undefined
    ? giveUp(host, asked)
    : host.exclusively(`start-${asked.uuid}`, () => giveUp(host, asked));

async function giveUp(
  host: Host,
  { uuid, mark }: DispatchCallParams<'replica.handOver'>,
): Promise<{ warning: string }> {
  const self = await nodeNameOf(host);
  const entry = await readEntry(host, { uuid, name: 'the VM' });
  const name = entry?.name ?? uuid;
  if (mark !== undefined && entry?.order?.next?.id !== mark)
    throw new MinimeError({
      kind: 'conflict',
      message: `${self} keeps ${name}, because the record of copies names no successor.`,
      remedy: 'Look at "vmcl copies list", and try again.',
    });
  const vm = (await host.hypervisor.vms(uuid)).find((each) => each.uuid === uuid);
  const { diskFault } = (await readSending(host)).find((each) => each.uuid === uuid) ?? {};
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
  return {
    warning: `${reason} ${self} ${runs ? `forces ${name} off, and gives it` : `gives ${name}`} up. What is left of its disks there is kept for a week.`,
  };
}
