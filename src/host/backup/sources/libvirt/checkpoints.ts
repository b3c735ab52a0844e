import { randomBytes } from 'node:crypto';
import { bitmapsIn } from '../../../adapters/linux/libvirt/snapshots/changeSnapshots.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { withDocuments } from '../../../adapters/linux/libvirt/virshDocuments.ts';
import type { Runner } from '../../../ports/runner.ts';
import { checkpointXml, type VmDisk } from './jobXml.ts';
import { isRefusal } from './monitor.ts';

const changeMs = 30_000;

/** True if the VM has internal snapshots. */
export const hasSnapshots = async (virsh: Virsh, uuid: string): Promise<boolean> =>
  (await virsh.run(['snapshot-list', uuid, '--internal', '--name'])).trim() !== '';

/**
 * The checkpoints of one running VM for one repository. A checkpoint is a bitmap in each disk, and a record in libvirt. Only
 * the bitmap of the last point stays between backups: with a record, libvirt refuses to undefine the VM.
 */
export class Checkpoints {
  /** The names of this repository's checkpoints begin with it. */
  readonly prefix: string;
  readonly #virsh: Virsh;
  readonly #uuid: string;
  readonly #disks: readonly VmDisk[];

  constructor(
    virsh: Virsh,
    { uuid, repositoryId, disks }: { uuid: string; repositoryId: string; disks: readonly VmDisk[] },
  ) {
    this.#virsh = virsh;
    this.#uuid = uuid;
    this.prefix = `minime-${repositoryId}-`;
    this.#disks = disks.filter(({ canTrack }) => canTrack);
  }

  /** False if no image of the VM can store a bitmap. */
  get hasDisks(): boolean {
    return this.#disks.length > 0;
  }

  /** No name is ever reused. */
  newName(): string {
    return `${this.prefix}${randomBytes(4).toString('hex')}`;
  }

  /** Removes those that a killed backup has left, and gives libvirt a record of `last`. It checks the bitmaps when a job begins. */
  async prepare(last: string | null): Promise<void> {
    const listed = await this.#virsh.run(['checkpoint-list', this.#uuid, '--name']);
    const names = listed.split('\n').map((name) => name.trim());
    for (const name of names) if (name.startsWith(this.prefix) && name !== last) await this.remove(name);
    if (last !== null && !names.includes(last)) await this.#record(last, this.#disks);
  }

  /** Leaves its bitmaps. */
  async forget(name: string): Promise<void> {
    await this.#delete(name, '--metadata');
  }

  /** Removes a recorded one with its bitmaps, broken ones too: these keep a disk from being resized. */
  async remove(name: string): Promise<void> {
    if (await this.#delete(name)) return;
    // libvirt removes none of them if one disk lacks it.
    await this.removeEverywhere(name);
  }

  /** Removes the bitmaps of this name, whether libvirt has a record of them or not. */
  async removeEverywhere(name: string, disks = this.#disks): Promise<void> {
    await this.forget(name);
    for (const disk of disks) await this.#removeFrom(disk, name);
  }

  /** Removes bitmaps that no restore point names any more. An image lists those that it had when the VM started. */
  async removeOrphans(runner: Runner, kept: string | null): Promise<void> {
    for (const disk of this.#disks) {
      if (disk.path === undefined) continue;
      const { code, stdout } = await runner.run([
        'qemu-img',
        'info',
        '--force-share',
        '--output=json',
        '-f',
        'qcow2',
        disk.path,
      ]);
      for (const name of code === 0 ? bitmapsIn(stdout) : [])
        if (name.startsWith(this.prefix) && name !== kept) await this.#removeFrom(disk, name);
    }
  }

  /** True if this disk has the bitmap, and it is not broken. */
  async isIntact(disk: VmDisk, name: string): Promise<boolean> {
    return (await this.#refusalOf(disk, name)) === undefined;
  }

  /** True if this disk lacks the bitmap, or a crash has broken it. */
  async isBroken(disk: VmDisk, name: string): Promise<boolean> {
    return /checkpoint inconsistent/.test((await this.#refusalOf(disk, name)) ?? '');
  }

  async #refusalOf(disk: VmDisk, name: string): Promise<string | undefined> {
    const validate = ['checkpoint-create', this.#uuid, '--redefine', '--redefine-validate'];
    try {
      await withDocuments(this.#virsh, validate, [checkpointXml(name, [disk], Date.now())]);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return error.info.details ?? error.info.message;
    }
    await this.forget(name);
    return undefined;
  }

  async #removeFrom(disk: VmDisk, name: string): Promise<void> {
    if ((await this.#record(name, [disk])) && !(await this.#delete(name))) await this.forget(name);
  }

  async #record(name: string, disks: readonly VmDisk[]): Promise<boolean> {
    const redefine = ['checkpoint-create', this.#uuid, '--redefine'];
    return (
      disks.length > 0 &&
      (await accepts(withDocuments(this.#virsh, redefine, [checkpointXml(name, disks, Date.now())])))
    );
  }

  #delete(name: string, ...options: string[]): Promise<boolean> {
    return accepts(this.#virsh.run(['checkpoint-delete', this.#uuid, name, ...options], changeMs));
  }
}

/** False if libvirt refuses. Whether that matters shows when the job begins. */
async function accepts(command: Promise<unknown>): Promise<boolean> {
  try {
    await command;
    return true;
  } catch (error) {
    if (isRefusal(error)) return false;
    throw error;
  }
}
