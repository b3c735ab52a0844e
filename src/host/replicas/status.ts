import { z } from 'zod';
import { type ErrorInfo, errorInfoSchema, MinimeError } from '../../contract/errors.ts';
import { type Finding } from '../../contract/finding.ts';
import {
  noReplicas,
  type ReplicasSection,
  type ReplicaWish,
  type SentReplica,
  sentReplicaSchema,
  type VmwareReplica,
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
import { oldDisks, replicasFolder } from './records.ts';
import { replicaSettings } from './settings.ts';

/*
 * The status of replicas. The sender is a process of its own, and publishes it in files in `/run/minime`.
 * Consoles and the checks of protection read it from there.
 */

/**
 * The sender's status of each VM. The replica has all that the VM wrote before `at`. `failures` counts the
 * passes that have failed in a row.
 */
const statusSchema = z.array(
  sentReplicaSchema
    .omit({ lossS: true })
    .extend({ at: z.number().optional(), failures: z.number().optional() }),
);
export type SendingStatus = z.infer<typeof statusSchema>[number];

export const earlierReplicaIsKept: ErrorInfo = {
  kind: 'busy',
  message: 'Its earlier replica is kept until the VM has started.',
};

export const sendingFile = (host: Host): StatusFile<SendingStatus[]> =>
  new StatusFile(host, 'replicas/sending.json');

/**
 * Reads the sender's status of each VM that is still replicated. The loss is calculated here, from `at`, so
 * that it keeps growing if the sender hangs.
 */
export async function readSending(host: Host): Promise<(SentReplica & SendingStatus)[]> {
  const all = (await readJsonIfExists(replicasRunPath(host, 'sending.json'), statusSchema)) ?? [];
  const settings = await replicaSettings(host);
  return all
    .filter((each) => wishFor(settings, each) !== undefined)
    .map((each) => ({
      ...each,
      lossS: each.at === undefined ? undefined : Math.ceil(Math.abs(host.clock.now() - each.at) / 1000),
    }));
}

/** Tidying up that has failed several times in a row, with the name of its VM. */
const untidySchema = z.array(z.object({ name: z.string(), error: errorInfoSchema }));
export type Untidy = z.infer<typeof untidySchema>[number];

export const untidyFile = (host: Host): StatusFile<Untidy[]> => new StatusFile(host, 'replicas/untidy.json');

export const readUntidy = async (host: Host): Promise<Untidy[]> =>
  (await readJsonIfExists(replicasRunPath(host, 'untidy.json'), untidySchema)) ?? [];

export async function readReplicasSection(host: Host): Promise<ReplicasSection> {
  const self = await nodeNameOf(host);
  // Consoles ask every few seconds, also where nothing was ever replicated, so an empty folder is a shortcut.
  // If the folder cannot be listed, only the shortcut is lost.
  if ((await namesIn(replicasFolder(host)).catch(() => undefined))?.length === 0)
    return { host: self, settings: noReplicas, sent: [], held: [], onEsxi: {}, old: [] };
  return {
    host: self,
    settings: await replicaSettings(host),
    sent: (await readSending(host)).map(({ at: _at, failures: _failures, ...sent }) => sent),
    held: await judgeReplicas(host),
    onEsxi: Object.fromEntries((await replicatedOnEsxi(host)).map(({ uuid, replica }) => [uuid, replica])),
    old: (await oldDisks.all(host)).flatMap(({ uuid, name, sets }) =>
      sets.flatMap(({ disks, until, keptBecause, state, takenAs }) =>
        // Old disks that an order is making the VM are not listed.
        takenAs !== undefined
          ? []
          : {
              uuid,
              name,
              until,
              keptBecause,
              id: state?.id,
              at: state?.at,
              files: disks.map(({ file }) => file),
            },
      ),
    ),
  };
}

/**
 * Returns why a failover would not start the VM by itself, or why its replica cannot be renewed. The texts
 * contain no figure that changes. Pure.
 *
 * `lossS` is absent while no replica could start. `uncheckedS` is set while the VM is off and its host cannot
 * tell whether it has failed over. `isRenewed` says that only the pass to a new peer has failed.
 */
export function replicaTrouble(
  { mostLossS }: ReplicaWish,
  { peer, lossS, copying, error, isRenewed, uncheckedS, diskFault }: Partial<SentReplica> = {},
): Finding | undefined {
  const why = error && {
    cause: [error.message, error.cause].filter(Boolean).join(' '),
    remedy: error.remedy,
  };
  // An error of the kind `busy` only says that the pass has to wait.
  const hasFailed = error !== undefined && error.kind !== 'busy';
  if (lossS === undefined && uncheckedS !== undefined && !hasFailed)
    return {
      id: 'vm-replica-copying',
      severity: 'warning',
      title: 'Its host has not heard from the others, so it may run from its replica elsewhere.',
      remedy: 'Do not start it with virsh. Bring the other hosts back, or the network to them.',
    };
  if (lossS === undefined)
    return !hasFailed
      ? {
          id: 'vm-replica-copying',
          severity: 'warning',
          title: 'Its replica is not complete yet.',
          cause: `${error?.message ?? ''} If its host fails before, the VM stays down.`.trim(),
        }
      : {
          id: 'vm-replica-missing',
          severity: 'warning',
          // With a failed disk, a replica may well exist: after a boot, only a pass tells this host of it.
          title:
            diskFault === undefined
              ? 'It has no replica that could start.'
              : 'Its replica cannot be renewed.',
          ...why,
        };
  if (lossS + fencingS <= mostLossS)
    return hasFailed && isRenewed !== true
      ? {
          id: 'vm-replica-missing',
          severity: 'warning',
          title: `Its replica on ${peer} cannot be renewed.`,
          ...why,
        }
      : undefined;
  return {
    id: 'vm-replica-old',
    severity: 'warning',
    title: `Its replica on ${peer} is too old: a failover would wait for an admin.`,
    ...(why ??
      (copying === undefined
        ? {
            cause: 'The VM writes faster than its changes can be sent, or storage hangs.',
            remedy: 'Raise the rate or the loss limit, or use a faster network.',
          }
        : {
            cause: 'Its disks are being compared, as after a crash.',
            remedy: 'Wait until that has ended.',
          })),
  };
}

/**
 * Throws if the VM's own disks are faulty, since its replica may then be all that is left. Call this before a
 * replica is given up. `sent` is what the VM's host, `source`, reports.
 */
export function mustHaveOwnDisks(
  { uuid, name }: NamedVm,
  source: string,
  sent: readonly SentReplica[],
): void {
  const { error, diskFault } = sent.find((each) => each.uuid === uuid) ?? {};
  // Release 0.4.1 reports a lost disk only as such an error.
  const fault = diskFault ?? (error?.kind === 'not-found' && error.host === source ? error : undefined);
  if (fault !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `The replica may be all that is left of ${name}.`,
      cause: fault.message,
      remedy: fault.remedy,
    });
}

/** The usual time until a fencing is confirmed, which counts as lost too. */
const fencingS = 30;

/**
 * Asks the sender to bring a VM's replica to the host `peer`. The wish lasts a minute, and `undefined`
 * withdraws it.
 */
export const wishReplicaOn = (host: Host, uuid: string, peer: string | undefined): Promise<void> =>
  peer === undefined
    ? rm(replicasRunPath(host, `${uuid}.toward`), { force: true })
    : writeUntilReboot(replicasRunPath(host, `${uuid}.toward`), `${host.clock.now()} ${peer}`);

/** Returns the peers that `wishReplicaOn` has asked for within the last minute, by the UUID of the VM. */
export async function wishedPeers(host: Host): Promise<Map<string, string | undefined>> {
  const peers = new Map<string, string | undefined>();
  for (const name of (await namesIn(replicasRunPath(host, ''))).filter((each) => each.endsWith('.toward'))) {
    const [at, peer] = (await readIfExists(replicasRunPath(host, name)))?.split(' ') ?? [];
    if (Math.abs(host.clock.now() - Number(at)) < minuteMs) peers.set(name.replace('.toward', ''), peer);
  }
  return peers;
}

/** This file changes when the protection of a replicated VM does. It is in the folder that consoles watch. */
export const replicaTroublesName = 'replica-troubles.json';

/**
 * Returns the peer and the trouble of each replicated VM on KVM, by UUID. Only the entries for this host's
 * own VMs are meaningful, because they come from this host's sender.
 */
export async function replicaTroubles(
  host: Host,
): Promise<Map<string, { peer: string | undefined; trouble: Finding | undefined }>> {
  const wishes = Object.entries((await replicaSettings(host)).vms);
  const sent = new Map((wishes.length === 0 ? [] : await readSending(host)).map((each) => [each.uuid, each]));
  return new Map(
    wishes.map(([uuid, wish]) => [
      uuid,
      { peer: sent.get(uuid)?.peer, trouble: replicaTrouble(wish, sent.get(uuid)) },
    ]),
  );
}

/**
 * Lists the replicated VMs on ESXi. Empty unless this host is the keeper. The list includes VMs that their
 * host calls invalid, as after the loss of a datastore. Only those have a `lastUuid`, and get their name from
 * the wish. `isShared` is true if each datastore of the VM is also on another host.
 */
export async function replicatedOnEsxi(
  host: Host,
): Promise<
  (NamedVm & { from: string; vmx: string; isSilent: boolean; isShared: boolean; replica: VmwareReplica })[]
> {
  const { vmware: wishes = {} } = await replicaSettings(host);
  const keeper = Object.keys(wishes).length === 0 ? undefined : (await readVmwareStatus(host)).keeper;
  const hosts = keeper?.hosts ?? [];
  return hosts.flatMap(({ name: from, state, silent }) =>
    (state?.vms ?? []).flatMap(({ uuid, lastUuid, name, vmx, replica, needs, networks }) =>
      replica === undefined
        ? []
        : {
            uuid: lastUuid ?? uuid,
            name: (lastUuid === undefined ? undefined : wishes[lastUuid]?.name) ?? name,
            from,
            vmx,
            isSilent: silent !== undefined,
            isShared:
              needs !== undefined &&
              needs.datastores.length > 0 &&
              localStoreOf(
                { needs, networks },
                hosts.filter((each) => each.name !== from),
              ) === undefined,
            replica,
          },
    ),
  );
}
