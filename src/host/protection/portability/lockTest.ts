import type { FolderLocks } from '../../../contract/cluster/storageLocks.ts';
import { localFileSystems } from '../../../contract/host-api/sharedFileSystems.ts';
import { folderLocksFile, readFolderLocks } from '../../cluster/run-files/folderLocks.ts';
import { StatusFile } from '../../cluster/run-files/statusFile.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { configOf, type Host } from '../../host.ts';
import { mountedAs, mountOf } from '../../util/proc.ts';

const answerMs = 15_000;

/**
 * Tries whether the other hosts see this host's locks, once for each mount and each host. Only a try shows it: the same
 * options lead to different results with different servers.
 */
export class LockTest {
  readonly #host: Host;
  readonly #file: StatusFile<FolderLocks[]>;
  /** By folder. */
  readonly #known = new Map<string, { mount: string; locks: FolderLocks }>();

  constructor(host: Host) {
    this.#host = host;
    this.#file = new StatusFile(host, folderLocksFile);
  }

  /** True if a result has changed. */
  async look(): Promise<boolean> {
    const host = this.#host;
    const { nodeName, sharedFolders = [] } = await configOf(host);
    const others = (await onlineMembers(host.engine)).filter((name) => name !== nodeName);
    const folders = new Set([...sharedFolders, ...(await this.#mountsOfDisks(sharedFolders))]);
    const before = await readFolderLocks(host);
    const now = await Promise.all([...folders].map((folder) => this.#locksIn(folder, others, before)));
    await this.#file.show(now);
    return JSON.stringify(now) !== JSON.stringify(before);
  }

  /** NFS mounts with disks of VMs that deployment does not know. */
  async #mountsOfDisks(known: readonly string[]): Promise<string[]> {
    const { machine, hypervisor } = this.#host;
    const mounts = await machine.mounts();
    if (!mounts.some(({ fsType }) => fsType.startsWith('nfs'))) return [];
    const vms = await hypervisor.vms().catch(() => undefined);
    if (vms === undefined) return [...this.#known.keys()];
    return vms
      .flatMap(({ spec }) => spec.disks)
      .flatMap(({ device, source }) =>
        device === 'disk' && source?.kind === 'file' ? (source.real ?? source.path) : [],
      )
      .flatMap((path) => {
        const mount = mountOf(path, mounts);
        const isKnown = known.some((folder) => mountOf(folder, mounts) === mount);
        return mount?.fsType.startsWith('nfs') === true && !isKnown
          ? path.slice(0, path.lastIndexOf('/'))
          : [];
      });
  }

  async #locksIn(
    folder: string,
    others: readonly string[],
    before: readonly FolderLocks[],
  ): Promise<FolderLocks> {
    const { machine, peers, log } = this.#host;
    const [at, nfs] = await Promise.all([machine.mountAt(folder), machine.nfsAt(folder)]);
    const mount = JSON.stringify([at === undefined ? '' : mountedAs(at), nfs]);
    const known = this.#known.get(folder);
    // What an earlier agent has found out holds as well.
    const earlier = before.find(
      (one) => one.folder === folder && JSON.stringify(one.nfs) === JSON.stringify(nfs),
    );
    const kept = known === undefined ? earlier : known.mount === mount ? known.locks : undefined;
    const locks: FolderLocks = structuredClone(kept) ?? { folder, nfs, seenBy: [], notSeenBy: [] };
    this.#known.set(folder, { mount, locks });
    const untried = others.filter((name) => !locks.seenBy.includes(name) && !locks.notSeenBy.includes(name));
    // The root file system means that the storage is not mounted yet, unless this host serves it.
    const isBare = at?.folder === '/' && localFileSystems.has(at.fsType);
    if (untried.length === 0 || isBare) return locks;
    const ask = async (name: string, path: string): Promise<void> => {
      const { locked } = await peers.call(name, 'disk.locked', { path }, { timeoutMs: answerMs });
      if (locked !== undefined) (locked ? locks.seenBy : locks.notSeenBy).push(name);
    };
    await machine
      .withLockedFile(folder, (path) => Promise.allSettled(untried.map((name) => ask(name, path))))
      .catch((error: unknown) => log.warn({ error, folder }, 'cannot test the locks of a shared folder'));
    locks.seenBy.sort();
    locks.notSeenBy.sort();
    return locks;
  }
}
