import { limits } from '../../../../contract/limits.ts';
import type { Datastore, VmwareState } from '../../../../contract/vmware/vmwareState.ts';
import { editVmx } from '../../../../vmware/vmx.ts';
import { stateOnce } from '../reach.ts';
import { lastRecordIn } from './guest.ts';
import type { ProbeVm } from './probeVm.ts';
import { covers, type ProbeSnapshot, readClone, readWhole, wrong } from './reading.ts';
import type { Steps } from './steps.ts';

/** A firmware needs some seconds before it boots, far more on a busy host. */
const bootMs = 90_000;
const spaceMs = 20_000;
const chainTries = 5;

/** The steps that backups need. */
export class BackupProbe {
  readonly #vm: ProbeVm;
  readonly #steps: Steps;
  #hasWritten = false;

  constructor(vm: ProbeVm, steps: Steps) {
    this.#vm = vm;
    this.#steps = steps;
  }

  /** `datastore`: as it was before the VM was written to it. */
  async whileOn({ freeLicence }: VmwareState, datastore: Datastore): Promise<void> {
    await this.#enableTracking(freeLicence);
    await this.#compareSnapshots();
    if (this.#hasWritten) await this.#steps.run('chain', () => this.#readChain(datastore));
  }

  async whileOff(): Promise<void> {
    if (!this.#hasWritten) return;
    const { reached, id } = this.#vm;
    await this.#steps.run('off', async () => {
      const file = (await this.#vm.current()).disks[0]?.file ?? '';
      const disk = await readWhole(
        this.#readsDirectly ? reached.vmware.openDisk(id, file) : reached.vmware.openFlatDisk(file),
      );
      if (lastRecordIn(disk) === 0) throw wrong('The disk lacks what the guest has written.');
    });
  }

  get #readsDirectly(): boolean {
    return this.#steps.hasPassed('nfc') || this.#steps.hasPassed('hashes');
  }

  /** In the way that an admin's VM gets it. If the API fails, VMs that have it already may still use it. */
  async #enableTracking(isFree: boolean): Promise<void> {
    const { reached, id, vmx } = this.#vm;
    const { vmware } = reached;
    const byRestart = async (): Promise<void> => {
      await vmware.powerOff(id);
      try {
        const bytes = await vmware.readFile(vmx, limits.vmxFile.value);
        await vmware.writeFile(
          vmx,
          Buffer.from(editVmx(bytes, { ctkEnabled: 'TRUE', 'scsi0:0.ctkEnabled': 'TRUE' })),
        );
        await vmware.reload(id);
      } finally {
        await this.#vm.start();
      }
    };
    await this.#steps.run('enable', async () => {
      if (isFree) return await byRestart();
      try {
        await vmware.enableTracking(id);
        // It may take effect only once the VM has reopened its disks.
        await this.#vm.removeSnapshot(await this.#vm.snapshot());
      } catch (error) {
        await byRestart();
        throw error;
      }
    });
  }

  /** Compares two snapshots between which the guest has written. */
  async #compareSnapshots(): Promise<void> {
    const { reached, id, signal } = this.#vm;
    const { host, vmware } = reached;
    const first = await this.#readSnapshot();
    if (first === undefined) return;
    const since = first.snapshot.disk.changeId;
    const compare = async (snapshot: ProbeSnapshot, disk: Buffer): Promise<void> => {
      if (disk.equals(first.disk)) return;
      this.#hasWritten = true;
      await this.#steps.run('tracking', async () => {
        if (!since) throw wrong('The snapshot has no change ID.');
        if (!covers(await vmware.changedAreas(id, snapshot.id, snapshot.disk, since), first.disk, disk))
          throw wrong('The host has left out blocks that have changed.');
      });
    };
    for (const end = host.clock.elapsed() + bootMs; host.clock.elapsed() <= end;) {
      await host.clock.sleep(1000, signal);
      if ((await this.#readSnapshot(compare)) === undefined || this.#hasWritten) return;
    }
    await this.#steps.run('start', () =>
      Promise.reject(wrong('The VM is on, but writes nothing to its disk.')),
    );
  }

  /** Takes a snapshot, reads it in each way, and removes it. Undefined if it cannot be read. */
  async #readSnapshot(
    beforeRemoval?: (snapshot: ProbeSnapshot, disk: Buffer) => Promise<void>,
  ): Promise<{ snapshot: ProbeSnapshot; disk: Buffer } | undefined> {
    const { reached, id, folder, signal } = this.#vm;
    let taken: ProbeSnapshot | undefined;
    await this.#steps.run('snapshot', async () => {
      taken = await this.#vm.snapshot();
    });
    const snapshot = taken;
    if (snapshot === undefined) return undefined;
    let disk: Buffer | undefined;
    await this.#steps.run('hashes', async () => {
      disk = await readWhole(reached.vmware.openDisk(id, snapshot.disk.file));
    });
    await this.#steps.run('clone', async () => {
      disk = await readClone(reached, folder, snapshot, signal);
    });
    await this.#steps.run('nfc', async () => {
      const read = await readWhole(reached.vmware.openDisk(id, snapshot.disk.file));
      if (disk !== undefined && !read.equals(disk)) throw wrong('NFC and the clone differ.');
      disk = read;
    });
    if (disk !== undefined) await beforeRemoval?.(snapshot, disk);
    await this.#steps.run('snapshot', () => this.#vm.removeSnapshot(snapshot));
    return disk && { snapshot, disk };
  }

  /** As for a VM with a snapshot of the admin's: the disk must have the data of both the base and the delta. */
  async #readChain(datastore: Datastore): Promise<void> {
    const { reached, id, folder, signal } = this.#vm;
    const read = (snapshot: ProbeSnapshot): Promise<Buffer> =>
      this.#readsDirectly
        ? readWhole(reached.vmware.openDisk(id, snapshot.disk.file))
        : readClone(reached, folder, snapshot, signal);
    await this.#withSnapshot('lower', async (lower) => {
      const base = await read(lower);
      await this.#steps.run('space', () => this.#mustShowUse(datastore));
      for (let tries = 1; tries <= chainTries; tries++) {
        await reached.host.clock.sleep(tries * 1000, signal);
        if (!(await this.#withSnapshot('upper', read)).equals(base)) return;
      }
      throw wrong('The disk lacks what the guest has written between two snapshots.');
    });
  }

  async #withSnapshot<T>(label: string, work: (snapshot: ProbeSnapshot) => Promise<T>): Promise<T> {
    const snapshot = await this.#vm.snapshot(label);
    try {
      return await work(snapshot);
    } finally {
      await this.#vm.removeSnapshot(snapshot);
    }
  }

  /** The guard of free space needs fresh figures while a snapshot exists. */
  async #mustShowUse(before: Datastore): Promise<void> {
    const { reached, signal } = this.#vm;
    const hasMoved = ({ datastores }: VmwareState): boolean =>
      datastores.some(
        ({ id, free, freeIsStale }) => id === before.id && free !== before.free && !freeIsStale,
      );
    if ((await stateOnce(reached, hasMoved, { ms: spaceMs, signal })) === undefined)
      throw wrong(
        `The host reports old figures for ${before.name}, so a backup may not end in time before that is full.`,
      );
  }
}
