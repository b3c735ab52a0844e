import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { toErrorInfo } from '../../contract/errors.ts';
import { isAlone } from '../../contract/host-api/manifest.ts';
import { limits } from '../../contract/limits.ts';
import type { VmwareState, VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { oneAtATime } from '../../util/queue.ts';
import { isOn, parseVmx } from '../../vmware/vmx.ts';
import { diskOf } from '../cluster/quorum-disk/ownDisk.ts';
import { makeFolder } from '../cluster/quorum-disk/room.ts';
import {
  type DiskKey,
  readSigned,
  type WritableDisk,
  writeSigned,
} from '../cluster/quorum-disk/signedFile.ts';
import { keptStateSchema, readLastState, stateFile, uuidsOf } from '../cluster/vmware-access/lastState.ts';
import { isProbeVm } from '../cluster/vmware-access/ownThings.ts';
import type { Reached } from '../cluster/vmware-access/reach.ts';
import type { Host } from '../host.ts';
import { commitTo } from '../store/homeState.ts';
import { isOutdatedOnVmware } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { rm } from '../util/files.ts';
import { namesIn } from '../util/filesIfThere.ts';

/** Apart from the state, which all Linux hosts copy whenever it changes. */
const seenFile = 'seen.json';
const seenSchema = z.object({ format: z.literal(1), at: z.number().int().nonnegative() });

const copySchema = z.object({
  format: z.literal(1),
  name: z.string(),
  path: z.string(),
  savedAt: z.number(),
  bytes: z.base64(),
});
export type VmxCopy = z.infer<typeof copySchema>;

/**
 * The folder `vmware` on the quorum disk of `home`. Undefined while that is not mounted here. The quorum disk of a single
 * host is lost at a boot, so it uses its system disk.
 */
export async function keeperDisk(host: Host, home: string): Promise<DiskKey | undefined> {
  const disk = await diskOf(host, home);
  if (disk === undefined) return undefined;
  return { ...disk, folder: join(isAlone(await host.config()) ? host.paths.state : disk.folder, 'vmware') };
}

/** A file that cannot be understood starts no VM. */
export function hasNoLocks(vmx: Buffer): boolean {
  try {
    return !isOn(parseVmx(vmx), 'disk.locking', true);
  } catch {
    return false;
  }
}

const withoutLoad = (state: VmwareState): string =>
  JSON.stringify(state, (key, value: unknown) =>
    ['cpuMhz', 'usedMhz', 'used', 'free'].includes(key) ? 0 : value,
  );

/** What the next keeper knows of a VMware host that does not answer: its last state, and a copy of each `.vmx`. */
export class KeptFiles {
  /** By the path of each `.vmx` that was read: whether it switches `disk.locking` off, which the API does not tell. */
  readonly unlocked = new Map<string, boolean>();
  /** As in `LastState`. */
  uuids: ReadonlyMap<string, string> = new Map();
  readonly #disk: DiskKey;
  readonly #inTurn = oneAtATime();
  #isClosed = false;
  #state: { seen: VmwareState; text: string } | undefined;
  /** By UUID. */
  readonly #copied = new Map<string, { version: string; hash: string }>();

  constructor(disk: DiskKey, name: string) {
    this.#disk = { ...disk, folder: join(disk.folder, name) };
  }

  async lastState(): Promise<VmwareState | undefined> {
    const found = await readLastState(this.#disk);
    if (found !== undefined) this.uuids = found.uuids;
    return found?.state;
  }

  /** When the host was last noted to answer, in Unix milliseconds. */
  async lastSeen(): Promise<number | undefined> {
    const found = await readSigned(this.#disk, seenFile, 'vmware', seenSchema);
    return found.state === 'good' ? found.value.at : undefined;
  }

  keepSeen(host: Host, at: number): Promise<void> {
    return this.#commit(host, (disk) => this.#write(disk, seenFile, seenSchema, { format: 1, at }));
  }

  async vmx(uuid: string): Promise<VmxCopy | undefined> {
    const found = await readSigned(this.#disk, `${uuid}.json`, 'vmware', copySchema);
    return found.state === 'good' ? found.value : undefined;
  }

  /** Writes only if more than the load or the VM of a probe has changed: every Linux host then copies the states of all. */
  async keepState(host: Host, seen: VmwareState, uuids = this.uuids): Promise<void> {
    if (this.#state?.seen === seen) return;
    const state = { ...seen, vms: seen.vms.filter((vm) => !isProbeVm(vm)) };
    this.uuids = uuidsOf(state, uuids);
    const text = withoutLoad(state);
    if (this.#state?.text !== text)
      await this.#commit(host, (disk) =>
        this.#write(disk, stateFile, keptStateSchema, { format: 1, state, uuids: [...this.uuids] }),
      );
    this.#state = { seen, text };
  }

  /** `all`: also those that the host has not reported as changed, and removes the copies of VMs that are gone. */
  async keepVmx(reached: Reached, { vms }: VmwareState, all: boolean): Promise<void> {
    const record = await knownCopies(reached.host);
    const isDue = (vm: VmwareVm): boolean =>
      (all || this.#copied.get(vm.uuid)?.version !== vm.changeVersion) &&
      vm.valid &&
      /^[\da-f-]{36}$/.test(vm.uuid) &&
      !isProbeVm(vm) &&
      // Of two VMs with one UUID, the first that is not outdated.
      vms.find((each) => each.uuid === vm.uuid && !isOutdatedOnVmware(record, each)) === vm;
    const due = vms.filter(isDue);
    if (due.length === 0 && !all) return;
    await this.#commit(reached.host, async (disk) => {
      for (const vm of due) if (!this.#isClosed) await this.#copy(reached, disk, vm);
      if (all) await this.#removeAllBut(vms);
    });
  }

  async #removeAllBut(vms: readonly VmwareVm[]): Promise<void> {
    // An invalid VM has no UUID, and its copy may be all that is left of its .vmx.
    if (vms.some(({ valid }) => !valid)) return;
    const wanted = new Set([stateFile, ...vms.map(({ uuid }) => `${uuid}.json`)]);
    await this.#onDisk(async () => {
      for (const name of await namesIn(this.#disk.folder)) {
        if (wanted.has(name) || !/^[\da-f-]{36}\.json$/.test(name)) continue;
        await rm(join(this.#disk.folder, name), { force: true });
        this.#copied.delete(name.slice(0, 36));
      }
    });
  }

  /** Nothing is written once this has resolved. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#inTurn(async () => undefined);
  }

  async #copy({ host, vmware }: Reached, disk: WritableDisk, vm: VmwareVm): Promise<void> {
    const before = this.#copied.get(vm.uuid);
    let bytes: Buffer;
    try {
      bytes = await vmware.readFile(vm.vmx, limits.vmxFile.value);
    } catch (error) {
      // One file must not keep the others from being copied.
      if (!['not-found', 'busy', 'invalid-input'].includes(toErrorInfo(error).kind)) throw error;
      host.log.warn({ error, vm: vm.name }, 'cannot copy a .vmx');
      this.#copied.set(vm.uuid, { version: vm.changeVersion, hash: before?.hash ?? '' });
      return;
    }
    this.unlocked.set(vm.vmx, hasNoLocks(bytes));
    const hash = createHash('sha256').update(vm.vmx).update(bytes).digest('hex');
    if (before?.hash !== hash) {
      const copy = {
        format: 1 as const,
        name: vm.name,
        path: vm.vmx,
        savedAt: host.clock.now(),
        bytes: bytes.toString('base64'),
      };
      await this.#write(disk, `${vm.uuid}.json`, copySchema, copy);
    }
    this.#copied.set(vm.uuid, { version: vm.changeVersion, hash });
  }

  async #commit(host: Host, change: (disk: WritableDisk) => Promise<void>): Promise<void> {
    if (!this.#isClosed) await commitTo(host, this.#disk, change);
  }

  #write<T>(disk: WritableDisk, name: string, schema: z.ZodType<T>, value: T): Promise<void> {
    return this.#onDisk(async () => {
      await makeFolder(disk.folder);
      await writeSigned(disk, name, 'vmware', schema, value);
    });
  }

  #onDisk(work: () => Promise<void>): Promise<void> {
    return this.#inTurn(async () => (this.#isClosed ? undefined : await work()));
  }
}
