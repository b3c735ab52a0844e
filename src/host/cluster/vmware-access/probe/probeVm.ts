import type { Datastore, VmwareState, VmwareVm } from '../../../../contract/vmware/vmwareState.ts';
import { MiB } from '../../../../util/units.ts';
import { removeOwn } from '../cleanUp.ts';
import { ownFolder, ownName } from '../ownThings.ts';
import { type Reached, stateOnce } from '../reach.ts';
import { mustHaveRoom } from '../room.ts';
import { probeDiskBytes, probeStart, probeVmx } from './guest.ts';
import { type ProbeSnapshot, readWhole, wrong } from './reading.ts';

/** The tiny VM of a probe. */
export class ProbeVm {
  readonly reached: Reached;
  readonly signal: AbortSignal;
  /** Empty until it is written. */
  folder = '';
  /** Empty until it is registered. */
  id = '';
  readonly #madeFolders: string[] = [];

  constructor(reached: Reached, signal: AbortSignal) {
    this.reached = reached;
    this.signal = signal;
  }

  get vmx(): string {
    return `${this.folder}/probe.vmx`;
  }

  async current(): Promise<VmwareVm> {
    const vm = (await this.reached.vmware.state()).vms.find(({ id }) => id === this.id);
    if (vm === undefined) throw wrong('The host no longer lists the VM.');
    return vm;
  }

  /** May be repeated on another datastore. */
  async write(datastore: Datastore): Promise<void> {
    const { vmware, known, prefix } = this.reached;
    mustHaveRoom(datastore, 256 * MiB, `${known.name} cannot be probed`);
    this.folder = ownFolder(this.reached, datastore, `probe-${known.name}`);
    await removeOwn(this.reached, this.folder);
    await vmware.makeFolder(this.folder);
    this.#madeFolders.unshift(this.folder);
    const writer = await vmware.createDisk(`${this.folder}/probe.vmdk`, probeDiskBytes);
    try {
      await writer.write(0, probeStart());
    } finally {
      await writer.close();
    }
    await readWhole(vmware.openFlatDisk(`${this.folder}/probe.vmdk`));
    await vmware.writeFile(this.vmx, probeVmx(ownName(prefix, 'probe')));
  }

  async start(): Promise<void> {
    this.id ||= await this.reached.vmware.register(this.vmx);
    await this.reached.vmware.start(this.id);
  }

  /** Workstation tells snapshots apart by their names. */
  async snapshot(label = 'probe'): Promise<ProbeSnapshot> {
    const { vmware, prefix, known } = this.reached;
    const { id, disks } = await vmware.snapshot(this.id, ownName(prefix, `${label}-${known.name}`), false);
    if (disks[0] === undefined) throw wrong('The snapshot has no disk.');
    return { id, disk: disks[0] };
  }

  /** On ESXi a snapshot may leave the list before it is merged, that is, before the VM writes to its disk again. */
  async removeSnapshot({ id, disk }: ProbeSnapshot): Promise<void> {
    await this.reached.vmware.removeSnapshot(this.id, id);
    const isGone = ({ vms }: VmwareState): boolean =>
      vms.some(
        (vm) =>
          vm.id === this.id &&
          !vm.needsConsolidation &&
          vm.snapshots.every((one) => one.id !== id) &&
          (this.reached.known.workstation !== undefined || vm.disks[0]?.file === disk.file),
      );
    if ((await stateOnce(this.reached, isGone, { ms: 120_000, signal: this.signal })) === undefined)
      throw wrong('The snapshot was not removed within two minutes.');
  }

  async remove(): Promise<void> {
    for (const folder of this.#madeFolders) await removeOwn(this.reached, folder);
  }
}
