import { join } from 'node:path';
import { isAlone } from '../../contract/host-api/manifest.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import { noReplicas, type ReplicaSettings, replicaSettingsSchema } from '../../contract/vm/replicas.ts';
import { type Host } from '../host.ts';
import { mkdir } from '../util/files.ts';
import { readJsonIfExists } from '../util/filesIfThere.ts';
import { SharedDocument } from '../util/sharedDocument.ts';
import { writeStored } from '../util/storedFile.ts';
import { replicasFolder } from './records.ts';

export const replicaDocument = new SharedDocument(
  'replicas',
  replicaSettingsSchema,
  noReplicas,
  'The list of replicated VMs',
);

const pathOf = (host: Host): string => join(replicasFolder(host), 'settings.json');

/** Reads the settings from this host's own file, so that passes continue without the cluster engine. */
export const replicaSettings = async (host: Host): Promise<ReplicaSettings> =>
  (await readJsonIfExists(pathOf(host), replicaSettingsSchema).catch(() => undefined)) ?? noReplicas;

/** True if the VM is replicated from KVM. The entries for VMs on ESXi do not count. */
export const isReplicated = async (host: Host, uuid: string): Promise<boolean> =>
  uuid in (await replicaSettings(host)).vms;

/** True if the VM is replicated, from KVM or from ESXi. */
export async function getsPasses(host: Host, uuid: string): Promise<boolean> {
  const { vms, vmware = {} } = await replicaSettings(host);
  return uuid in vms || uuid in vmware;
}

/**
 * True if the replication of the VM has been ended. Callers ask this before they delete anything, so it reads
 * the cluster's document instead of this host's file, and is false without quorum or without a document. For
 * a VM on KVM it is also false on a host that is alone now, which may hold all that is left of the VM.
 */
export async function isGivenUp(host: Host, uuid: string, ofVmware = false): Promise<boolean> {
  const { quorate, alone } = await host.engine.state();
  const settings = await replicaDocument.read(host.engine);
  if (quorate !== true || settings === noReplicas) return false;
  return ofVmware ? settings.vmware?.[uuid] === undefined : alone !== true && !(uuid in settings.vms);
}

/** Updates this host's own file of the settings from the cluster's document. */
export async function fetchReplicaSettings(host: Host): Promise<void> {
  const settings = {
    ...(await replicaDocument.read(host.engine)),
    ...(isAlone(await host.config()) && { vms: {} }),
  };
  // Nothing is stored without quorum: a host that has just booted has only its own, perhaps old, documents.
  if (isSameJson(settings, await replicaSettings(host)) || (await host.engine.state()).quorate !== true)
    return;
  await mkdir(replicasFolder(host), { recursive: true, mode: 0o700 });
  await writeStored(pathOf(host), replicaSettingsSchema, settings);
}
