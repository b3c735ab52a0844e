import type { Finding } from '../../../contract/finding.ts';
import { localFileSystems, sharedStorageOf } from '../../../contract/host-api/sharedFileSystems.ts';
import { configIfGood, type Host } from '../../host.ts';
import { mountOf } from '../../util/proc.ts';
import type { PortabilityView } from './findings.ts';
import type { PeerFacts } from './peerFacts.ts';

/**
 * The shared folders of the cluster that this host has on network storage. Leaves out automounts: they come and
 * go, and each change would be written to the cluster.
 */
export async function foldersOnNetwork(host: Host): Promise<PeerFacts['folders']> {
  const folders = (await configIfGood(host))?.sharedFolders ?? [];
  const automounts = (await host.machine.mounts()).filter(({ fsType }) => fsType === 'autofs');
  const found: PeerFacts['folders'] = [];
  for (const path of folders) {
    const mount = await host.machine.mountAt(path);
    const storage = mount === undefined ? undefined : sharedStorageOf(mount);
    if (mount === undefined || storage === undefined || mountOf(mount.folder, automounts) !== undefined)
      continue;
    found.push({ path, ...storage });
  }
  return found;
}

/** Shared folders that other hosts have on network storage, and that are not mounted on this host. */
export async function folderProblems(
  host: Host,
  portability: { view(): Promise<PortabilityView> },
): Promise<Finding[]> {
  const { host: name, peers, sharedFolders } = await portability.view();
  const problems: Finding[] = [];
  for (const path of sharedFolders) {
    const mount = await host.machine.mountAt(path);
    if (mount === undefined || !localFileSystems.has(mount.fsType)) continue;
    const own = (await host.machine.addresses()).map(({ address }) => address);
    for (const [peer, { folders }] of peers) {
      const there = folders.find((folder) => folder.path === path);
      // The server of a folder has it on a local file system.
      if (there === undefined || (there.server !== undefined && own.includes(there.server))) continue;
      problems.push(notMounted(name, path, `${peer} has it on network storage (${there.type})`));
      break;
    }
  }
  return problems;
}

const notMounted = (host: string, folder: string, elsewhere: string): Finding => ({
  id: 'shared-folder-not-mounted',
  severity: 'error',
  host,
  subject: folder,
  title: `The shared folder ${folder} is not mounted.`,
  cause: `${elsewhere}, and here it is on a local file system. VMs with disks there cannot start on this host.`,
  remedy: `Mount it, and make sure that it is mounted at each boot: see /etc/fstab.`,
});
