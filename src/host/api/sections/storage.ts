import { MinimeError } from '../../../contract/errors.ts';
import type { VmStorage } from '../../../contract/host-api/storage.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import type { ThinPool } from '../../ports/machine.ts';
import { mountOf } from '../../util/proc.ts';
import { isSharedPath, type StorageView } from '../../util/sharedPaths.ts';

/** VMs change far more often than admins need to know how full their storage is. */
const freshForMs = 5000;
/** To query LVM we run a command that reads all disks of the host. */
const poolsFreshForMs = 60_000;
/**
 * A query to dead storage leaves a process behind that cannot be killed, so we wait this long before the next
 * one.
 */
const askAgainMs = 5 * 60_000;

/** Reports how full the file systems and thin pools are that hold disks of VMs. */
export class StorageReader {
  readonly #host: Host;
  /** By folder. `until`: by `clock.elapsed`. */
  readonly #known = new Map<string, { space: VmStorage['space']; until: number }>();
  #pools: { found: readonly ThinPool[]; until: number } = { found: [], until: 0 };

  constructor(host: Host) {
    this.#host = host;
  }

  async read(vms: readonly VmRecord[], view: StorageView): Promise<VmStorage[]> {
    const found = new Map<string, Omit<VmStorage, 'space'>>();
    for (const { spec } of vms) {
      for (const { device, source } of spec.disks) {
        // A CD-ROM is only read, so it cannot fill its storage.
        if (source?.kind !== 'file' || device === 'cdrom') continue;
        const mount = mountOf(source.path, view.mounts);
        if (mount === undefined) continue;
        const shared = isSharedPath(source.path, view);
        found.set(mount.folder, { folder: mount.folder, source: mount.source, shared });
      }
    }
    const storage = await Promise.all(
      [...found.values()].map(async (each) => ({ ...each, space: await this.#space(each.folder) })),
    );
    return [...storage, ...(await this.#poolsOf(vms))].sort((a, b) => (a.folder < b.folder ? -1 : 1));
  }

  async #poolsOf(vms: readonly VmRecord[]): Promise<VmStorage[]> {
    const devices = vms.flatMap(({ spec }) =>
      spec.disks.flatMap(({ source }) => (source?.kind === 'block' ? source.path : [])),
    );
    if (devices.length === 0) return [];
    return (await this.#thinPools())
      .filter(({ volumes }) => devices.some((device) => volumes.includes(device)))
      .map(({ name, size, free }) => ({
        folder: name,
        source: name,
        shared: false,
        space: { size, free: coarse(free) },
      }));
  }

  /** Empty if LVM does not answer: we then do not know which pool a volume is in. */
  async #thinPools(): Promise<readonly ThinPool[]> {
    const now = this.#host.clock.elapsed();
    if (now < this.#pools.until) return this.#pools.found;
    try {
      this.#pools = { found: await this.#host.machine.thinPools(), until: now + poolsFreshForMs };
    } catch (error) {
      this.#host.log.warn({ error }, 'cannot read how full the LVM thin pools are');
      this.#pools = { found: [], until: now + askAgainMs };
    }
    return this.#pools.found;
  }

  async #space(folder: string): Promise<VmStorage['space']> {
    const now = this.#host.clock.elapsed();
    const known = this.#known.get(folder);
    if (known !== undefined && now < known.until) return known.space;
    try {
      const { size, free } = await this.#host.machine.space(folder);
      const space = { size, free: coarse(free) };
      this.#known.set(folder, { space, until: now + freshForMs });
      return space;
    } catch (error) {
      if (!(error instanceof MinimeError)) throw error;
      this.#host.log.warn({ error, folder }, 'cannot read how full the storage of VMs is');
      const hangs = error.kind === 'timeout';
      this.#known.set(folder, { space: null, until: now + (hangs ? askAgainMs : freshForMs) });
      return null;
    }
  }
}

/** Keeps two digits: each finer change would push the list of all VMs again. */
function coarse(bytes: number): number {
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(Math.max(1, bytes))) - 1);
  return Math.floor(bytes / unit) * unit;
}
