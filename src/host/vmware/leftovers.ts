import { posix } from 'node:path';
import { type ErrorInfo, toErrorInfo } from '../../contract/errors.ts';
import type { VmwareState } from '../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../util/units.ts';
import { ownFolders, removeClones, removeOwn } from '../cluster/vmware-access/cleanUp.ts';
import { mustStillBeKeeper } from '../cluster/vmware-access/keeperRole.ts';
import { idOf, isProbeVm, lockOf, ownSnapshots } from '../cluster/vmware-access/ownThings.ts';
import type { Reached } from '../cluster/vmware-access/reach.ts';
import { tendReplicaFolders } from '../replicas/onDatastore.ts';
import { Consolidation } from './consolidation.ts';

export interface Leftover {
  /** "the snapshot … of web", or a folder. */
  what: string;
  error: ErrorInfo | undefined;
}

interface Artifact {
  what: string;
  id: string;
  remove(): Promise<void>;
}

/** Its maker most often removes it within this time, also on the last keeper's host, and must not find its lock taken. */
const graceMs = 15_000;
const retryMs = minuteMs;
/** A large delta takes long to consolidate. */
const reportMs = 30 * minuteMs;

/** Removes the snapshots, clones, half-restored VMs and probe VMs that killed work has left on one host. */
export class Leftovers {
  readonly #reached: Reached;
  /** By `what`. Times by `clock.elapsed`. `freeSince`: since when no one has been working on it. */
  readonly #known = new Map<string, { next: number; freeSince?: number; error?: ErrorInfo | undefined }>();
  readonly #consolidation: Consolidation;
  #folders: string[] = [];

  constructor(reached: Reached) {
    this.#reached = reached;
    this.#consolidation = new Consolidation(reached);
  }

  /** Those that an admin must hear of. */
  staying(): Leftover[] {
    const now = this.#reached.host.clock.elapsed();
    return [...this.#known].flatMap(([what, { freeSince = now, error }]) =>
      now - freeSince >= reportMs ? { what, error } : [],
    );
  }

  /** `search`: list the datastores too, which takes SSH. */
  async remove(state: VmwareState, search: boolean): Promise<void> {
    const { host } = this.#reached;
    if (search) {
      this.#folders = await ownFolders(this.#reached, state);
      await tendReplicaFolders(this.#reached, this.#folders);
    }
    const artifacts = this.#artifactsIn(state);
    for (const what of this.#known.keys())
      if (!artifacts.some((artifact) => artifact.what === what)) this.#known.delete(what);
    for (const artifact of artifacts) {
      const now = host.clock.elapsed();
      const known = this.#known.get(artifact.what) ?? { next: now + graceMs };
      this.#known.set(artifact.what, known);
      if (now < known.next) continue;
      const attempt = async (): Promise<void> => {
        await mustStillBeKeeper(host);
        known.freeSince ??= now;
        known.next = now + retryMs;
        known.error = await artifact.remove().then(() => undefined, toErrorInfo);
      };
      await host
        .exclusively(lockOf(artifact.id), attempt, 0)
        .catch(() => this.#known.set(artifact.what, { next: now + graceMs }));
    }
    await this.#consolidation.retry(state);
  }

  #artifactsIn({ vms }: VmwareState): Artifact[] {
    const { vmware, prefix } = this.#reached;
    // Those of a probe go with its folder.
    const snapshots = vms
      .filter((vm) => !isProbeVm(vm))
      .flatMap((vm) =>
        ownSnapshots(prefix, vm).map(({ id, name }) => ({
          what: `the snapshot ${name} (${id}) of ${vm.name}`,
          id: name.slice(prefix.length),
          remove: async () => {
            await removeClones(this.#reached, name.slice(prefix.length));
            await vmware.removeSnapshot(vm.id, id);
          },
        })),
      );
    const folders = [...new Set([...this.#folders, ...vms.map(({ vmx }) => posix.dirname(vmx))])].flatMap(
      (folder) => {
        const id = idOf(prefix, posix.basename(folder));
        const remove = async (): Promise<void> => {
          await removeOwn(this.#reached, folder);
          this.#folders = this.#folders.filter((each) => each !== folder);
        };
        return id === undefined ? [] : { what: `the folder ${folder}`, id, remove };
      },
    );
    return [...snapshots, ...folders];
  }
}
