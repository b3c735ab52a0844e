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
import { canStart, type Held, heldSchema } from './records.ts';
import { isGivenUp } from './settings.ts';
import { readSending } from './status.ts';
import { isReplaced, logTrouble } from './unneeded.ts';

/*
 * A replica on an ESXi host is a folder with flat disks and a signed record. It gets its `.vmx` only when it
 * is taken, that is, when an order makes it the VM.
 */

/**
 * The keeper removes leftover folders that have the prefix of the cluster. The plus sign protects a replica
 * from that in every release of Minime, because `idOf` in `ownThings.ts` accepts none.
 */
export const replicaFolderName = (prefix: string, uuid: string): string => `${prefix}replica+${uuid}`;
export const uuidOfFolder = (folder: string): string | undefined =>
  /replica\+([\da-f-]{36})$/.exec(folder)?.[1];

const recordName = 'minime-replica.json';
const mostRecordBytes = 16 * MiB;
/** `keeper` names the Linux host that wrote the record. The log of the replica lies on that host. */
const recordSchema = heldSchema.extend({ keeper: z.string() });

/**
 * Reads the record of the replica in this folder. The replica's log, which holds the blocks that are not yet
 * in the images, lies on the keeper that wrote the record. Another keeper cannot reach it, so it drops the
 * log and the `base`, and its next pass compares all blocks. If the old keeper was applying the log, the
 * images may have only a part of it, and the replica is not ready.
 */
export async function readOnDatastore({ host, vmware }: Reached, folder: string): Promise<Held | undefined> {
  // A record that is missing, too large or damaged counts as none. No replica starts without its record.
  const bytes = await vmware
    .readFile(`${folder}/${recordName}`, mostRecordBytes)
    .catch((error: unknown) =>
      ['not-found', 'invalid-input'].includes(toErrorInfo(error).kind) ? '' : Promise.reject(error as Error),
    );
  const opened = unseal('replica', bytes.toString(), await host.clusterKey());
  const record = opened.state === 'good' ? recordSchema.safeParse(opened.body).data : undefined;
  if (record === undefined || record.uuid !== uuidOfFolder(folder)) return undefined;
  const { keeper, ...held } = record;
  if (held.log.bytes === 0 || keeper === (await nodeNameOf(host))) return held;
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
  const { hosts = [] } = (await readVmwareStatus(host)).keeper ?? {};
  return hosts.flatMap((each) => (each.name === known.name ? ownDatastores(each, hosts) : []));
}

/**
 * Finds the replica of a VM on this ESXi host. A datastore that was away may have a second one; the newest is
 * returned.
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
 * Completes or undoes the taking of a replica, however far the order has come. If the record of copies has
 * made it the VM, its folder gets the VM's name and it is registered. If the order has not decided yet (the
 * copy is its `next`), nothing changes. Otherwise it is a replica again. The caller holds `replicaLock`.
 */
export async function settleOnDatastore(reached: Reached, folder: string, held: Held): Promise<void> {
  const entry = await readEntry(reached.host, held);
  // The generation that an order makes has the order's mark as its ID. It may be current, or a rival.
  const made = entry && headsOf(entry).find(({ id }) => id === held.taken?.mark);
  const vmx = made && vmxOfCopy(made.copy.id);
  if (vmx !== undefined) {
    await reached.vmware.renameFolder(folder, posix.dirname(vmx));
    await registerOnVmware(reached, { ...held, vmx });
  } else if (entry?.order?.next?.id !== held.taken?.mark)
    await writeOnDatastore(reached, folder, { ...held, taken: undefined });
}

/**
 * Looks after the replicas among these folders that get no passes. It settles those that were taken, and
 * deletes those that were given up or replaced. Never rejects.
 */
export async function tendReplicaFolders(reached: Reached, folders: readonly string[]): Promise<void> {
  const {
    host,
    known: { name },
    vmware,
  } = reached;
  const tend = async (uuid: string, folder: string): Promise<void> => {
    const held = await readOnDatastore(reached, folder);
    if (held?.taken !== undefined) return await settleOnDatastore(reached, folder, held);
    const newest = await findOnDatastores(reached, uuid);
    const hasNewerFolder = canStart(newest?.held) && newest?.folder !== folder;
    const isUnneeded =
      hasNewerFolder ||
      (await isGivenUp(host, uuid, true)) ||
      (held !== undefined && (await isReplaced(host, held, name)));
    if (!isUnneeded) return;
    await mustStillBeKeeper(host);
    await vmware.removeOwnFolder(folder);
  };
  const uuids = folders.map(uuidOfFolder);
  for (const folder of folders) {
    const uuid = uuidOfFolder(folder);
    if (uuid === undefined) continue;
    try {
      const sent = (await readSending(host)).find((each) => each.uuid === uuid);
      const getsPasses = sent?.peer === name && sent.error === undefined;
      const isOnlyFolder = uuids.indexOf(uuid) === uuids.lastIndexOf(uuid);
      if (getsPasses && isOnlyFolder) continue;
      // This does not wait for the lock: a replica that is in use is left for the next call.
      await host.exclusively(replicaLock(uuid), () => tend(uuid, folder), 0);
    } catch (error) {
      logTrouble(host)(error);
    }
  }
}
