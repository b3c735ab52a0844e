import { posix } from 'node:path';
import { z } from 'zod';
import { toErrorInfo } from '../../contract/errors.ts';
import { type Datastore } from '../../contract/vmware/vmwareState.ts';
import { ownDatastores } from '../../planner/vmware/replicaPeers.ts';
import { MiB } from '../../util/units.ts';
import { seal, unseal } from '../cluster/quorum-disk/signed.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { mustStillBeKeeper } from '../cluster/vmware-access/keeperRole.ts';
import { type Reached } from '../cluster/vmware-access/reach.ts';
import { registerOnVmware } from '../copies/gate.ts';
import { nodeNameOf } from '../host.ts';
import { headsOf, vmxOfCopy } from '../store/register/entry.ts';
import { readEntry } from '../store/register/register.ts';
import { replicaLock } from './locks.ts';
import { asOwnMoment } from './otherClocks.ts';
import { canStart, type Held, heldSchema } from './records.ts';
import { isGivenUp } from './settings.ts';
import { readSending } from './status.ts';
import { isReplaced, logTrouble } from './unneeded.ts';

/*
 * A replica on an ESXi host is a folder with flat disks and a signed record. It gets its `.vmx` only when it
 * is taken, that is, when an order makes it the VM. The keeper uses this file to name and find those folders,
 * to read and write their records, and to clean them up. In a `Reached`, `host` is the keeper, `known` has
 * the name of the ESXi host, and `vmware` is the connection to it.
 */

/**
 * Returns the name of a replica's folder. The keeper removes leftover folders whose names begin with the
 * cluster's `prefix`, but in no release a name with a plus sign (see `idOf` in `ownThings.ts`). So the plus
 * sign protects the replica.
 */
export const replicaFolderName = (prefix: string, uuid: string): string => `${prefix}replica+${uuid}`;
export const uuidOfFolder = (folder: string): string | undefined =>
  /replica\+([\da-f-]{36})$/.exec(folder)?.[1];

const recordName = 'minime-replica.json';
const mostRecordBytes = 16 * MiB;
/** `keeper` names the Linux host that wrote the record. The log of the replica lies on that host. */
const recordSchema = heldSchema.extend({ keeper: z.string() });

/**
 * Reads the record of the replica in this folder. A record that is missing, too large or damaged counts as
 * none. That is safe, because no replica starts without its record.
 */
export async function readOnDatastore({ host, vmware }: Reached, folder: string): Promise<Held | undefined> {
  const bytes = await vmware.readFile(`${folder}/${recordName}`, mostRecordBytes).catch((error: unknown) => {
    const isMissingOrTooLarge = ['not-found', 'invalid-input'].includes(toErrorInfo(error).kind);
    // An empty text has no valid signature, so it counts as no record below.
    if (isMissingOrTooLarge) return '';
    throw error;
  });
  const opened = unseal('replica', bytes.toString(), await host.clusterKey());
  const record = opened.state === 'good' ? recordSchema.safeParse(opened.body).data : undefined;
  if (record === undefined || record.uuid !== uuidOfFolder(folder)) return undefined;
  const { keeper, ...stored } = record;
  const held = { ...stored, moment: await asOwnMoment(host, keeper, stored.moment) };
  const isLogOutOfReach = held.log.bytes !== 0 && keeper !== (await nodeNameOf(host));
  if (!isLogOutOfReach) return held;
  // The log lies on an earlier keeper. So the log and the base are dropped, and the next pass compares all
  // blocks. If that keeper was applying the log, the images may have only a part of it.
  return {
    ...held,
    isReady: held.isReady && !held.log.mustApply,
    base: undefined,
    log: { bytes: 0, mustApply: false },
  };
}

export async function writeOnDatastore({ host, vmware }: Reached, folder: string, held: Held): Promise<Held> {
  await mustStillBeKeeper(host);
  await vmware.writeFile(
    `${folder}/${recordName}`,
    Buffer.from(seal('replica', { ...held, keeper: await nodeNameOf(host) }, await host.clusterKey())),
  );
  return held;
}

/** Returns the datastores that only this ESXi host has, as the keeper last saw them. */
export async function datastoresForReplicas({ host, known }: Reached): Promise<Datastore[]> {
  const hosts = (await readVmwareStatus(host)).keeper?.hosts ?? [];
  return hosts.flatMap((each) => (each.name === known.name ? ownDatastores(each, hosts) : []));
}

/**
 * Finds the replica of a VM on this ESXi host. A datastore that was away for a while may hold a second
 * replica. The newest replica is returned.
 */
export async function findOnDatastores(
  reached: Reached,
  uuid: string,
): Promise<{ folder: string; held: Held } | undefined> {
  const found = [];
  for (const { path } of await datastoresForReplicas(reached)) {
    const folder = `${path}/${replicaFolderName(reached.prefix, uuid)}`;
    const held = await readOnDatastore(reached, folder);
    if (held !== undefined) found.push({ folder, held });
  }
  return found.sort((one, other) => other.held.moment.at - one.held.moment.at)[0];
}

/**
 * Completes or undoes the taking of a replica, however far the order has come. The caller holds
 * `replicaLock`.
 */
export async function settleOnDatastore(reached: Reached, folder: string, held: Held): Promise<void> {
  const entry = await readEntry(reached.host, held);
  // The generation that an order makes has the order's mark as its ID. It may be current, or a rival.
  const mark = held.taken?.mark;
  const generation = entry && headsOf(entry).find(({ id }) => id === mark);
  const vmx = generation && vmxOfCopy(generation.copy.id);
  if (vmx !== undefined) {
    // The order has made the replica the VM, so the folder gets the VM's name and the VM is registered.
    await reached.vmware.renameFolder(folder, posix.dirname(vmx));
    await registerOnVmware(reached, { ...held, vmx });
    return;
  }
  const isOrderUndecided = entry?.order?.next?.id === mark;
  if (isOrderUndecided) return;
  // The order has ended without making the replica the VM, so the folder is a replica again.
  await writeOnDatastore(reached, folder, { ...held, taken: undefined });
}

/**
 * Cleans up the replicas among these folders of one ESXi host. A replica that gets its passes is skipped,
 * unless its VM has a second folder. Never rejects.
 */
export async function tendReplicaFolders(reached: Reached, folders: readonly string[]): Promise<void> {
  const { host } = reached;
  const uuids = folders.map(uuidOfFolder);
  for (const folder of folders) {
    const uuid = uuidOfFolder(folder);
    if (uuid === undefined) continue;
    try {
      const sent = (await readSending(host)).find((each) => each.uuid === uuid);
      const getsPasses = sent?.peer === reached.known.name && sent.error === undefined;
      const isOnlyFolder = uuids.indexOf(uuid) === uuids.lastIndexOf(uuid);
      if (getsPasses && isOnlyFolder) continue;
      // The wait for the lock is 0: a replica that is in use is left for the next call.
      await host.exclusively(replicaLock(uuid), () => settleOrDelete(reached, uuid, folder), 0);
    } catch (error) {
      logTrouble(host)(error);
    }
  }
}

/** Settles a replica that an order has taken, or deletes a replica that was given up or replaced. */
async function settleOrDelete(reached: Reached, uuid: string, folder: string): Promise<void> {
  const { host, known, vmware } = reached;
  const held = await readOnDatastore(reached, folder);
  if (held?.taken !== undefined) return await settleOnDatastore(reached, folder, held);
  const newest = await findOnDatastores(reached, uuid);
  const hasNewerFolder = canStart(newest?.held) && newest?.folder !== folder;
  const ofVmware = true;
  const isUnneeded =
    hasNewerFolder ||
    (await isGivenUp(host, uuid, ofVmware)) ||
    (held !== undefined && (await isReplaced(host, held, known.name)));
  if (!isUnneeded) return;
  await mustStillBeKeeper(host);
  await vmware.removeOwnFolder(folder);
}
