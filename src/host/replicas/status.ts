import { z } from 'zod';
import { type ErrorInfo, errorInfoSchema, MinimeError } from '../../contract/errors.ts';
import { type Finding } from '../../contract/finding.ts';
import { type VmwareSection } from '../../contract/host-api/vmwareSection.ts';
import {
  noReplicas,
  type ReplicasSection,
  type ReplicaWish,
  type SentReplica,
  sentReplicaSchema,
  type VmwareReplica,
  type VmwareWish,
  wishFor,
} from '../../contract/vm/replicas.ts';
import { localStoreOf } from '../../planner/vmware/places.ts';
import { minuteMs } from '../../util/units.ts';
import { StatusFile } from '../cluster/run-files/statusFile.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { type NamedVm } from '../store/register/entry.ts';
import { writeUntilReboot } from '../util/atomicFile.ts';
import { rm } from '../util/files.ts';
import { namesIn, readIfExists, readJsonIfExists } from '../util/filesIfThere.ts';
import { judgeReplicas, replicasRunPath } from './loss.ts';
import { type OldDisks, oldDisks, replicasFolder } from './records.ts';
import { replicaSettings } from './settings.ts';

/*
 * The status of replicas, for consoles, the command line and the agent. The sender is a process of its own,
 * so the rest of the program exchanges files in `/run/minime` with it. The parts of this file are:
 *
 * 1. the files that the sender publishes, and a guard that uses the sender's report;
 * 2. the files in which a move asks the sender for another peer;
 * 3. the section `replicas` of a host's status;
 * 4. the troubles: warnings that a VM's replica does not protect it.
 */

// 1. What the sender publishes

const sendingSchema = z.array(
  sentReplicaSchema.omit({ lossS: true }).extend({
    /** The replica has all that the VM wrote before this time. Absent while no replica could start. */
    at: z.number().optional(),
    /** How many passes have failed in a row. */
    failures: z.number().optional(),
  }),
);
/** The sender's status of one VM. */
export type SendingStatus = z.infer<typeof sendingSchema>[number];

/**
 * The sender reports this error for a new copy of a VM, such as a restored one, that still waits for its
 * first start. The sender makes no pass then, because a pass would overwrite the replica of the earlier copy.
 */
export const earlierReplicaIsKept: ErrorInfo = {
  kind: 'busy',
  message: 'Its earlier replica is kept until the VM has started.',
};

/** The file to which the sender writes the status of its VMs. */
export const sendingFile = (host: Host): StatusFile<SendingStatus[]> =>
  new StatusFile(host, 'replicas/sending.json');

/**
 * Reads the sender's status of each VM that is still replicated. The loss is calculated here and not by the
 * sender, so that the loss keeps growing if the sender hangs.
 */
export async function readSending(host: Host): Promise<(SentReplica & SendingStatus)[]> {
  const statuses = (await readJsonIfExists(replicasRunPath(host, 'sending.json'), sendingSchema)) ?? [];
  const settings = await replicaSettings(host);
  const secondsSince = (at: number): number => Math.ceil(Math.abs(host.clock.now() - at) / 1000);
  return statuses
    .filter((status) => wishFor(settings, status) !== undefined)
    .map((status) => ({ ...status, lossS: status.at === undefined ? undefined : secondsSince(status.at) }));
}

const untidySchema = z.array(z.object({ name: z.string(), error: errorInfoSchema }));
/**
 * A clean-up by the sender, such as the deletion of an unneeded replica, that has failed several times in a
 * row. `name` is the name of the VM.
 */
export type Untidy = z.infer<typeof untidySchema>[number];

/** The file in which the sender lists its failing clean-ups. The agent reads the list for its alarms. */
export const untidyFile = (host: Host): StatusFile<Untidy[]> => new StatusFile(host, 'replicas/untidy.json');

export const readUntidy = async (host: Host): Promise<Untidy[]> =>
  (await readJsonIfExists(replicasRunPath(host, 'untidy.json'), untidySchema)) ?? [];

/**
 * Throws if the VM's own disks are faulty, since its replica may then be all that is left. Call this before a
 * replica is given up. `source` is the VM's host, and `sent` is the report of the sender there.
 */
export function mustHaveOwnDisks(
  { uuid, name }: NamedVm,
  source: string,
  sent: readonly SentReplica[],
): void {
  const status = sent.find((each) => each.uuid === uuid);
  // Release 0.4.1 has no `diskFault`. It reports a lost disk as a `not-found` error of the VM's own host.
  const lastError = status?.error;
  const lostDisk = lastError?.kind === 'not-found' && lastError.host === source ? lastError : undefined;
  const fault = status?.diskFault ?? lostDisk;
  if (fault !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `The replica may be all that is left of ${name}.`,
      cause: fault.message,
      remedy: fault.remedy,
    });
}

// 2. Requests to the sender

/** A request for a peer is the file `UUID.toward`, which has the time of the request and the peer's name. */
const requestSuffix = '.toward';

/**
 * Asks the sender to bring a VM's replica to the host `peer`, so that the VM can move there. The request
 * expires after a minute unless the caller repeats it. A `peer` of `undefined` withdraws the request.
 */
export function wishReplicaOn(host: Host, uuid: string, peer: string | undefined): Promise<void> {
  const path = replicasRunPath(host, `${uuid}${requestSuffix}`);
  return peer === undefined
    ? rm(path, { force: true })
    : writeUntilReboot(path, `${host.clock.now()} ${peer}`);
}

/** Returns the peers that `wishReplicaOn` has asked for within the last minute, by the UUID of the VM. */
export async function wishedPeers(host: Host): Promise<Map<string, string | undefined>> {
  const peers = new Map<string, string | undefined>();
  const fileNames = await namesIn(replicasRunPath(host, ''));
  for (const fileName of fileNames.filter((name) => name.endsWith(requestSuffix))) {
    const request = await readIfExists(replicasRunPath(host, fileName));
    const [requestedAt, peer] = request?.split(' ') ?? [];
    const isRecent = Math.abs(host.clock.now() - Number(requestedAt)) < minuteMs;
    if (isRecent) peers.set(fileName.replace(requestSuffix, ''), peer);
  }
  return peers;
}

// 3. The section `replicas`

/** Returns all that this host reports about replicas, to consoles and to other hosts. */
export async function readReplicasSection(host: Host): Promise<ReplicasSection> {
  const self = await nodeNameOf(host);
  // Consoles ask every few seconds, so a host that has never stored anything about replicas answers at once.
  // If the folder cannot be listed, everything is read as usual.
  const storedFiles = await namesIn(replicasFolder(host)).catch(() => undefined);
  if (storedFiles?.length === 0)
    return { host: self, settings: noReplicas, sent: [], held: [], onEsxi: {}, old: [] };
  return {
    host: self,
    settings: await replicaSettings(host),
    sent: (await readSending(host)).map(({ at: _at, failures: _failures, ...sent }) => sent),
    held: await judgeReplicas(host),
    onEsxi: Object.fromEntries((await replicatedOnEsxi(host)).map(({ uuid, replica }) => [uuid, replica])),
    old: (await oldDisks.all(host)).flatMap(describeOldDisks),
  };
}

/** Describes each set of old disks of one VM, except a set that an order is turning into the VM. */
const describeOldDisks = ({ uuid, name, sets }: OldDisks): ReplicasSection['old'] =>
  sets
    .filter(({ takenAs }) => takenAs === undefined)
    .map(({ disks, until, keptBecause, state }) => ({
      uuid,
      name,
      until,
      keptBecause,
      id: state?.id,
      at: state?.at,
      files: disks.map(({ file }) => file),
    }));

/** An ESXi host and one of its VMs, as the keeper last saw them. */
type EsxiHost = NonNullable<VmwareSection['keeper']>['hosts'][number];
type EsxiVm = NonNullable<EsxiHost['state']>['vms'][number];

interface ReplicatedEsxiVm extends NamedVm {
  /** The ESXi host that has the VM. */
  from: string;
  vmx: string;
  /** True if the VM's host does not answer. */
  isSilent: boolean;
  /** True if each datastore of the VM is also on another host. */
  isShared: boolean;
  replica: VmwareReplica;
}

/** Lists the replicated VMs on ESXi. The list is empty unless this host is the keeper. */
export async function replicatedOnEsxi(host: Host): Promise<ReplicatedEsxiVm[]> {
  const { vmware: wishes = {} } = await replicaSettings(host);
  if (Object.keys(wishes).length === 0) return [];
  const esxiHosts = (await readVmwareStatus(host)).keeper?.hosts ?? [];
  const replicated: ReplicatedEsxiVm[] = [];
  for (const { name: from, state, silent } of esxiHosts) {
    const otherHosts = esxiHosts.filter(({ name }) => name !== from);
    for (const vm of state?.vms ?? []) {
      if (vm.replica === undefined) continue;
      replicated.push({
        ...identityOf(vm, wishes),
        from,
        vmx: vm.vmx,
        isSilent: silent !== undefined,
        isShared: isOnSharedDatastores(vm, otherHosts),
        replica: vm.replica,
      });
    }
  }
  return replicated;
}

/**
 * Returns the UUID and the name of a VM on ESXi. ESXi knows neither if it cannot read the VM's files, as
 * after the loss of a datastore. Only such a VM has a `lastUuid`, and its name then comes from the wish.
 */
function identityOf({ uuid, lastUuid, name }: EsxiVm, wishes: Record<string, VmwareWish>): NamedVm {
  if (lastUuid === undefined) return { uuid, name };
  return { uuid: lastUuid, name: wishes[lastUuid]?.name ?? name };
}

function isOnSharedDatastores({ needs, networks }: EsxiVm, otherHosts: readonly EsxiHost[]): boolean {
  if (needs === undefined || needs.datastores.length === 0) return false;
  const unsharedDatastore = localStoreOf({ needs, networks }, otherHosts);
  return unsharedDatastore === undefined;
}

// 4. Troubles

/**
 * The agent rewrites the file with this name when the trouble of a VM changes. The file is in the folder that
 * is watched for consoles, so they get the new status at once.
 */
export const replicaTroublesName = 'replica-troubles.json';

/**
 * Returns the peer and the trouble of each replicated VM on KVM, by UUID. Use only the entries of this host's
 * own VMs: this host's sender knows nothing about the other VMs.
 */
export async function replicaTroubles(
  host: Host,
): Promise<Map<string, { peer: string | undefined; trouble: Finding | undefined }>> {
  const wishes = Object.entries((await replicaSettings(host)).vms);
  if (wishes.length === 0) return new Map();
  const statuses = new Map((await readSending(host)).map((status) => [status.uuid, status]));
  return new Map(
    wishes.map(([uuid, wish]) => {
      const status = statuses.get(uuid);
      return [uuid, { peer: status?.peer, trouble: replicaTrouble(wish, status) }];
    }),
  );
}

/** The usual time until a fencing is confirmed. A failover counts this time as lost too. */
const fencingS = 30;

/**
 * Returns a warning if a failover would not start the VM by itself, or if its replica cannot be brought up to
 * date. `status` is the sender's report on the VM, if there is one yet. The texts leave out the loss and the
 * progress, so that a warning stays the same while those figures change. Pure.
 */
export function replicaTrouble(
  { mostLossS }: ReplicaWish,
  status: Partial<SentReplica> = {},
): Finding | undefined {
  const { lossS, peer, error, isRenewed } = status;
  // The sender reports a loss only for a replica that could start.
  if (lossS === undefined) return noReplicaWarning(status);
  const isRecentEnough = lossS + fencingS <= mostLossS;
  if (!isRecentEnough) return tooOldWarning(status);
  if (error === undefined || !isFailure(error)) return undefined;
  // `isRenewed` says that only the pass to a new peer has failed. The present replica still gets its passes.
  if (isRenewed === true) return undefined;
  return {
    id: 'vm-replica-missing',
    severity: 'warning',
    title: `Its replica on ${peer} cannot be renewed.`,
    ...explanationOf(error),
  };
}

/** Returns the warning for a VM whose sender knows no replica that could start. */
function noReplicaWarning({ error, diskFault, uncheckedS }: Partial<SentReplica>): Finding {
  if (error !== undefined && isFailure(error))
    return {
      id: 'vm-replica-missing',
      severity: 'warning',
      // After a boot, the sender learns of a replica only through a pass. A faulty disk prevents that pass,
      // so a replica may well exist.
      title:
        diskFault === undefined ? 'It has no replica that could start.' : 'Its replica cannot be renewed.',
      ...explanationOf(error),
    };
  // `uncheckedS` is set while the VM is off and its host cannot tell whether the VM has failed over.
  if (uncheckedS !== undefined)
    return {
      id: 'vm-replica-copying',
      severity: 'warning',
      title: 'Its host has not heard from the others, so it may run from its replica elsewhere.',
      remedy: 'Do not start it with virsh. Bring the other hosts back, or the network to them.',
    };
  const risk = 'If its host fails before, the VM stays down.';
  return {
    id: 'vm-replica-copying',
    severity: 'warning',
    title: 'Its replica is not complete yet.',
    cause: error === undefined ? risk : `${error.message} ${risk}`.trim(),
  };
}

/** Returns the warning for a replica that would lose more than its limit allows. */
function tooOldWarning({ peer, error, copying }: Partial<SentReplica>): Finding {
  const warning: Finding = {
    id: 'vm-replica-old',
    severity: 'warning',
    title: `Its replica on ${peer} is too old: a failover would wait for an admin.`,
  };
  if (error !== undefined) return { ...warning, ...explanationOf(error) };
  if (copying !== undefined)
    return {
      ...warning,
      cause: 'Its disks are being compared, as after a crash.',
      remedy: 'Wait until that has ended.',
    };
  return {
    ...warning,
    cause: 'The VM writes faster than its changes can be sent, or storage hangs.',
    remedy: 'Raise the rate or the loss limit, or use a faster network.',
  };
}

/** An error of the kind `busy` is no failure: it only says that the pass has to wait. */
const isFailure = (error: ErrorInfo): boolean => error.kind !== 'busy';

const explanationOf = ({ message, cause, remedy }: ErrorInfo): Pick<Finding, 'cause' | 'remedy'> => ({
  cause: [message, cause].filter(Boolean).join(' '),
  remedy,
});
