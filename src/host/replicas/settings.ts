import { join } from 'node:path';
import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import { isAlone } from '../../contract/host-api/manifest.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import { noReplicas, type ReplicaSettings, replicaSettingsSchema } from '../../contract/vm/replicas.ts';
import { type Host } from '../host.ts';
import { mkdir } from '../util/files.ts';
import { readIfExists } from '../util/filesIfThere.ts';
import { SharedDocument } from '../util/sharedDocument.ts';
import { writeStored } from '../util/storedFile.ts';
import { validJson } from '../util/validJson.ts';
import { replicasFolder } from './records.ts';

/*
 * The settings say which VMs are replicated, and how. They are a document in the CIB, and each host keeps
 * them in a file too, so that passes continue without the engine. The agent calls `fetchReplicaSettings` to
 * keep the file up to date. The readers below differ in what they answer when the settings are unknown.
 */

export const replicaDocument = new SharedDocument(
  'replicas',
  replicaSettingsSchema,
  noReplicas,
  'The list of replicated VMs',
);

const pathOf = (host: Host): string => join(replicasFolder(host), 'settings.json');

/** Returns what this host's own file says, or an error with the reason why it cannot be read. */
async function ownSettings(host: Host): Promise<ReplicaSettings | Error> {
  try {
    const text = await readIfExists(pathOf(host));
    if (text === undefined) return noReplicas;
    return validJson(text, replicaSettingsSchema) ?? new Error('It is damaged.');
  } catch (error) {
    return new Error(toErrorInfo(error).message);
  }
}

/**
 * Returns the settings in the cluster's document. A single host has no peer for its VMs on KVM, so their
 * wishes are left out there.
 */
const clusterSettings = async (host: Host): Promise<ReplicaSettings> => ({
  ...(await replicaDocument.read(host.engine)),
  ...(isAlone(await host.config()) && { vms: {} }),
});

/**
 * Reads the settings from this host's own file. If the file cannot be read, the cluster's document stands in
 * until `fetchReplicaSettings` has replaced the file. Rejects if neither can be read.
 */
async function readSettings(host: Host): Promise<ReplicaSettings> {
  const own = await ownSettings(host);
  if (!(own instanceof Error)) return own;
  return await clusterSettings(host).catch((error: unknown) => {
    throw new MinimeError({
      kind: 'storage',
      message: `It is not known which VMs are replicated: ${pathOf(host)} cannot be read.`,
      cause: `${own.message} ${toErrorInfo(error).message}`,
      remedy: 'Bring this host back into its cluster. It then replaces the file.',
    });
  });
}

/**
 * Returns the settings, for planning and showing. Settings that cannot be read count as empty, which stops
 * the passes. A guard must use `isReplicated` or `isGivenUp` instead.
 */
export const replicaSettings = (host: Host): Promise<ReplicaSettings> =>
  readSettings(host).catch((error: unknown) => {
    host.log.warn({ error }, 'cannot read which VMs are replicated');
    return noReplicas;
  });

/**
 * True if the VM is replicated from KVM; the wishes for VMs on ESXi do not count. Rejects if the settings
 * cannot be read, because a wrong "no" would switch off guards against an old copy.
 */
export const isReplicated = async (host: Host, uuid: string): Promise<boolean> =>
  uuid in (await readSettings(host)).vms;

/** True if the VM is replicated, from KVM or from ESXi. */
export async function getsPasses(host: Host, uuid: string): Promise<boolean> {
  const { vms, vmware = {} } = await replicaSettings(host);
  return uuid in vms || uuid in vmware;
}

/**
 * True if the replication of the VM has been ended. Callers ask before they delete anything, so the answer
 * comes from the cluster's document instead of this host's file, and is false without quorum or without that
 * document. `ofVmware` says that the replica is of a VM on ESXi.
 */
export async function isGivenUp(host: Host, uuid: string, ofVmware = false): Promise<boolean> {
  const { quorate, alone } = await host.engine.state();
  const settings = await replicaDocument.read(host.engine);
  // `read` returns this very object, `noReplicas`, if the cluster has no document.
  if (quorate !== true || settings === noReplicas) return false;
  if (ofVmware) return settings.vmware?.[uuid] === undefined;
  // A host that is alone now may hold all that is left of a VM on KVM.
  return alone !== true && !(uuid in settings.vms);
}

/** Updates this host's own file of the settings from the cluster's document. */
export async function fetchReplicaSettings(host: Host): Promise<void> {
  const settings = await clusterSettings(host);
  const own = await ownSettings(host);
  if (!(own instanceof Error) && isSameJson(settings, own)) return;
  // Nothing is stored without quorum: a host that has just booted has only its own, perhaps old, documents.
  if ((await host.engine.state()).quorate !== true) return;
  if (own instanceof Error) host.log.warn({ error: own }, 'replacing the unreadable settings of replicas');
  await mkdir(replicasFolder(host), { recursive: true, mode: 0o700 });
  await writeStored(pathOf(host), replicaSettingsSchema, settings);
}
