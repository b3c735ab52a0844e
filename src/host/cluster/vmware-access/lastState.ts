import { join } from 'node:path';
import { z } from 'zod';
import { type VmwareState, vmwareStateSchema } from '../../../contract/vmware/vmwareState.ts';
import { configOf, type Host } from '../../host.ts';
import { type DiskKey, readSigned } from '../quorum-disk/signedFile.ts';
/** The file with the last state that a keeper has seen of a VMware host. */

export const stateFile = 'state.json';
export const keptStateSchema = z.object({
  format: z.literal(1),
  state: vmwareStateSchema,
  uuids: z.array(z.tuple([z.string(), z.string()])).optional(),
});
export const uuidsOf = ({ vms }: VmwareState, before: ReadonlyMap<string, string>): Map<string, string> =>
  new Map(
    vms.flatMap((vm) => {
      const uuid = vm.valid ? vm.uuid : before.get(vm.vmx);
      return uuid === undefined ? [] : [[vm.vmx, uuid]];
    }),
  );

export interface LastState {
  state: VmwareState;
  /** By `.vmx`: its last UUID, which a host does not report while it cannot read the file. */
  uuids: ReadonlyMap<string, string>;
}

/** `disk`: with the folder of that VMware host. */
export async function readLastState(disk: DiskKey): Promise<LastState | undefined> {
  const found = await readSigned(disk, stateFile, 'vmware', keptStateSchema);
  if (found.state !== 'good') return undefined;
  return { state: found.value.state, uuids: uuidsOf(found.value.state, new Map(found.value.uuids)) };
}

/** The journal lies beside the folders of the VMware hosts, none of which can have this name. */
export const journalFile = '_failover.json';

export const localCopyFolder = (host: Host): string => join(host.paths.state, 'vmware');

/** This host's copy of the keeper's files. */
export async function localCopy(host: Host): Promise<DiskKey> {
  const { clusterId, nodeName } = await configOf(host);
  return {
    folder: localCopyFolder(host),
    home: nodeName,
    clusterId,
    key: await host.clusterKey(),
    isLocal: true,
  };
}

/** By this host's copy. Undefined if that cannot be read. */
export async function lastStateOf(host: Host, name: string): Promise<LastState | undefined> {
  const disk = await localCopy(host);
  return await readLastState({ ...disk, folder: join(disk.folder, name) }).catch(() => undefined);
}
