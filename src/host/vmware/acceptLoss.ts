import { MinimeError } from '../../contract/errors.ts';
import { type HostCallParams, type HostCallResult } from '../../contract/host-api/hostProtocol.ts';
import { lossInWords } from '../../contract/vm/replicas.ts';
import type { StartState } from '../../contract/vm/startStates.ts';
import { powerVms } from '../actions/vms/power.ts';
import { noteEvent } from '../cluster/history/note.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { withHost } from '../cluster/vmware-access/reach.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { generationIn, hasLeftVmware } from '../replicas/generation.ts';
import { lossUntil, momentNow } from '../replicas/loss.ts';
import { mustBeNowhere } from '../replicas/mustBeNowhere.ts';
import { findOnDatastores } from '../replicas/onDatastore.ts';
import { canStart, type Held, heldReplicas } from '../replicas/records.ts';
import { replicaSettings } from '../replicas/settings.ts';
import { replicatedOnEsxi } from '../replicas/status.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { actOnVmware } from './actions.ts';
import { giveCommand } from './failover/commands.ts';

/** The keeper's figure and that of the replica's own host may differ by their clocks. */
const slackS = 10;

/** Has the failover start a VM from its replica, beyond its limit or although it was off. Without `acceptedS`, only tells the loss. Undefined unless it is on ESXi. */
export async function acceptLoss(
  host: Host,
  { uuid, acceptedS, oldDisks, by }: HostCallParams<'replica.start'>,
): Promise<HostCallResult<'replica.start'> | undefined> {
  if (oldDisks !== undefined) return undefined;
  const vm = (await replicatedOnEsxi(host)).find((each) => each.uuid === uuid);
  if (vm === undefined) return await startOrphan(host, { uuid, acceptedS, by });
  const {
    name,
    from,
    replica: { lossS, isFenced },
  } = vm;
  if (isFenced !== true)
    throw new MinimeError({
      kind: 'conflict',
      message: `${from} has newer data of ${name}, and is not confirmed to be off.`,
      remedy: `If it cannot run there, switch ${from} off, and confirm that on the Overview or with vmcl vmware confirm-off.`,
    });
  if (lossS === undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `No host that answers has a complete replica of ${name}.`,
      remedy: `Bring ${from} or the host of its replica back, or restore it from a backup.`,
    });
  if (acceptedS === undefined) return { lossS };
  await giveCommand(host, { kind: 'try-again', uuids: [uuid], acceptedS: acceptedS + slackS });
  await noteEvent(host, {
    kind: 'vm-decided',
    severity: 'info',
    by,
    text: `A loss of up to ${lossInWords(acceptedS)} was accepted for ${name}.`,
  });
  return { lossS };
}

/** Looks on this host and, if it is the keeper, on the datastores. */
async function newestReplica(
  host: Host,
  uuid: string,
): Promise<{ on: string; held: Held | undefined } | undefined> {
  const [self, { keeper }, copies] = await Promise.all([
    nodeNameOf(host),
    readVmwareStatus(host),
    knownCopies(host),
  ]);
  const found = [{ on: self, held: await heldReplicas.read(host, uuid) }];
  for (const { name: on } of keeper?.hosts.filter(({ silent }) => silent === undefined) ?? [])
    found.push({ on, held: (await withHost(host, on, (reached) => findOnDatastores(reached, uuid)))?.held });
  const [newest] = found
    .filter((each) => canStart(each.held) && each.held?.generation === generationIn(copies.get(uuid)))
    .sort((one, other) => (other.held?.moment.at ?? 0) - (one.held?.moment.at ?? 0));
  return newest;
}

/** What `startOrphan` would start on this host. */
export async function stateOfOrphan(host: Host, uuid: string): Promise<StartState | undefined> {
  const newest = await newestReplica(host, uuid);
  if (newest?.held?.vmware === undefined) return undefined;
  const { on: place, held } = newest;
  const lossS = lossUntil(held.moment, await momentNow(host));
  return { kind: 'replica', place, node: await nodeNameOf(host), at: held.moment.at, lossS };
}

/** The loss grows while the admin decides. */
const decidingS = 300;

/** For a VM that no ESXi host has any more, as after a reinstallation. No failover knows of it. */
async function startOrphan(
  host: Host,
  { uuid, acceptedS, by }: HostCallParams<'replica.start'>,
): Promise<HostCallResult<'replica.start'> | undefined> {
  if ((await replicaSettings(host)).vmware?.[uuid] === undefined || (await hasLeftVmware(host, uuid)))
    return undefined;
  const self = await nodeNameOf(host);
  const newest = await newestReplica(host, uuid);
  if (newest?.held?.vmware === undefined)
    throw new MinimeError({
      kind: 'not-found',
      message: `${self} finds no complete replica of this VM.`,
      remedy:
        'Run this on the Linux host that keeps it. For one on ESXi, run it on the host that looks after VMware.',
    });
  const { on, held } = newest;
  const source = newest.held.vmware.host;
  const [other] = await mustBeNowhere(host, held, source);
  const lossS = lossUntil(held.moment, await momentNow(host));
  if (acceptedS === undefined)
    return {
      lossS,
      warning:
        other !== undefined
          ? `${other} has another copy of ${held.name}, which becomes outdated. If you have moved the VM there, its data is newer than the replica.`
          : `None of Minime's hosts has ${held.name}. If ${source} or another host still has its files, keep it off there: otherwise it runs twice.`,
    };
  await host.backupWork.do('take-vmware-replica', {
    vm: uuid,
    on,
    fencedAt: 0,
    allowedS: acceptedS + decidingS,
  });
  const request = { uuids: [uuid], action: 'start' as const, by };
  const [result] = await (on === self
    ? powerVms(host, request, new AbortController().signal)
    : actOnVmware(host, { ...request, host: on }));
  if (result?.problem !== undefined) throw new MinimeError(result.problem);
  return { lossS };
}
