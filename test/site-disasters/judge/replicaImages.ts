import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { dataOfFile, dataOfLink } from '../../../src/embedded/testing/copies.ts';
import { vmFolder } from '../../../src/embedded/testing/vmwareSite.ts';
import { localFolder } from '../../../src/embedded/world/sharedStorage.ts';
import type { Scene } from './scene.ts';

export interface ReplicaImage {
  host: string;
  data: number[];
}

/** Finds the replicas of a VM by looking at the disks of all hosts. `peer` is the host that the admin has chosen. */
export function replicaImages(
  { site, members }: Scene,
  uuid: string,
  peer: string | undefined,
): ReplicaImage[] {
  const inFolder = (host: string, folder: string): ReplicaImage[] => {
    const path = site.cluster.at(`${folder}/.minime-replicas`, host);
    return (existsSync(path) ? readdirSync(path) : [])
      .filter((name) => name.startsWith(uuid) && name.endsWith('da'))
      .map((name) => ({ host, data: dataOfFile(join(path, name)) }));
  };
  const images = members.flatMap((host) => inFolder(host, localFolder));
  // A file in the shared folder does not show which host looks after it.
  if (peer !== undefined) images.push(...inFolder(peer, vmFolder));
  for (const { files, mounts } of site.esxi.datastores.values())
    for (const [path, { link }] of files)
      if (link !== undefined && path.includes(`replica+${uuid}/`))
        images.push(...mounts.map(({ host }) => ({ host: host.name, data: dataOfLink(link) })));
  return images;
}
