import { posix } from 'node:path';
import { z } from 'zod';
import { toErrorInfo } from '../../contract/errors.ts';
import { type Datastore } from '../../contract/vmware/vmwareState.ts';
import { ownDatastores } from '../../planner/vmware/replicaPeers.ts';
import { MiB } from '../../util/units.ts';
import { headsOf, vmxOfCopy } from '../copies/entry.ts';
import { registerOnVmware } from '../copies/gate.ts';
import { readEntry } from '../copies/majority.ts';
import { nodeNameOf } from '../host.ts';
import { seal, unseal } from '../quorum-disk/signed.ts';
import { readVmwareStatus } from '../run-files/vmwareStatus.ts';
import { mustStillBeKeeper } from '../vmware/hosts/keeperRole.ts';
import { type Reached } from '../vmware/hosts/reach.ts';
import { replicaLock } from './locks.ts';
import { canStart, type Held, heldSchema } from './records.ts';
import { isGivenUp } from './settings.ts';
import { readSending } from './status.ts';
import { isReplaced, logTrouble } from './unneeded.ts';

/* A replica on an ESXi host: a folder with flat disks and a signed record. It gets its `.vmx` only when it is taken. */

/** With the plus sign, no release takes it for a leftover. */
export const replicaFolderName = (prefix: string, uuid: string): string => `${prefix}replica+${uuid}`;
export const uuidOfFolder = (folder: string): string | undefined =>
  /replica\+([\da-f-]{36})$/.exec(folder)?.[1];

const recordName = 'minime-replica.json';
const mostRecordBytes = 16 * MiB;
/** `keeper`: the Linux host that has written it, and has its log. */
const recordSchema = heldSchema.extend({ keeper: z.string() });

/** A damaged one counts as none. A replica whose log another keeper was applying is no state of the VM. */
export async function readOnDatastore({ host, vmware }: Reached, folder: string): Promise<Held | undefined> {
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

export async function datastoresForReplicas({ host, known }: Reached): Promise<Datastore[]> {
  const { hosts = [] } = (await readVmwareStatus(host)).keeper ?? {};
  return hosts.flatMap((each) => (each.name === known.name ? ownDatastores(each, hosts) : []));
}

/** The newest, if a datastore that was away has one too. */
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

/** After a replica was taken, however far the order has come: it gets the VM's folder, or is a replica again. The caller holds `replicaLock`. */
export async function settleOnDatastore(reached: Reached, folder: string, held: Held): Promise<void> {
  const entry = await readEntry(reached.host, held);
  const made = entry && headsOf(entry).find(({ id }) => id === held.taken?.mark);
  const vmx = made && vmxOfCopy(made.copy.id);
  if (vmx !== undefined) {
    await reached.vmware.renameFolder(folder, posix.dirname(vmx));
    await registerOnVmware(reached, { ...held, vmx });
  } else if (entry?.order?.next?.id !== held.taken?.mark)
    await writeOnDatastore(reached, folder, { ...held, taken: undefined });
}

/** Settles or deletes the replicas among these folders that get no passes. Never rejects. */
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
    const isTwin = canStart(newest?.held) && newest?.folder !== folder;
    if (
      !(
        isTwin ||
        (await isGivenUp(host, uuid, true)) ||
        (held !== undefined && (await isReplaced(host, held, name)))
      )
    )
      return;
    await mustStillBeKeeper(host);
    await vmware.removeOwnFolder(folder);
  };
  const uuids = folders.map(uuidOfFolder);
  for (const [index, uuid] of uuids.entries()) {
    if (uuid === undefined) continue;
    try {
      const sent = (await readSending(host)).find((each) => each.uuid === uuid);
      if (sent?.peer === name && sent.error === undefined && uuids.indexOf(uuid) === uuids.lastIndexOf(uuid))
        continue;
      await host.exclusively(replicaLock(uuid), () => tend(uuid, folders[index] ?? ''), 0);
    } catch (error) {
      logTrouble(host)(error);
    }
  }
}
