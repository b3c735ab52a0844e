import { open, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { must } from '../command.ts';
import type { Lab } from '../lab.ts';
import { rootDirectory, sharedMountPoint } from '../names.ts';

const mib = 2 ** 20;
const sectorBytes = 512;
const diskBytes = 192 * mib;
/** The guest never touches the disk from here on: this is data to copy. */
const ballastAt = 128 * mib;
const ballastMib = 24;
/** On each disk. A backup that stores less has not stored a disk anew, however much the guest has written. */
export const ballastBytes = ballastMib * mib;
export const recorderDisks = ['vda', 'vdb'] as const;

/** A VM of a lab host that writes numbered records to two disks (recorder.asm). */
export class Recorder {
  readonly #lab: Lab;
  readonly host: string;
  readonly name: string;

  private constructor(lab: Lab, host: string, name: string) {
    this.#lab = lab;
    this.host = host;
    this.name = name;
  }

  /** Resolves once it writes. `more`: XML of additional devices. `folder`: of its disks. */
  static async start(
    lab: Lab,
    host: string,
    name: string,
    more = '',
    folder = sharedMountPoint,
  ): Promise<Recorder> {
    const raw = join(lab.sharedDirectory, `${name}.raw`);
    await must(['nasm', '-f', 'bin', '-o', raw, join(import.meta.dirname, 'recorder.asm')]);
    await must(['truncate', `--size=${diskBytes}`, raw]);
    const ballast = ['dd', 'if=/dev/urandom', `of=${raw}`, 'bs=1M', `count=${ballastMib}`, 'conv=notrunc'];
    await must([...ballast, `seek=${ballastAt / mib}`]);
    for (const disk of recorderDisks) {
      const image = join(
        folder === sharedMountPoint ? lab.sharedDirectory : join(rootDirectory(lab.name, host), folder),
        `${name}-${disk}.qcow2`,
      );
      await must(['qemu-img', 'convert', '-O', 'qcow2', raw, image]);
    }
    await rm(raw);
    const define = 'set -e; cat >/run/recorder.xml; virsh --quiet define /run/recorder.xml';
    await lab.exec(host, ['sh', '-c', define], {
      stdin: domainXml(name, more).replaceAll(sharedMountPoint, folder),
    });
    await lab.startVm(host, name);
    const recorder = new Recorder(lab, host, name);
    await recorder.expectStillWriting();
    return recorder;
  }

  /** The same VM after it has moved there. */
  on(host: string): Recorder {
    return new Recorder(this.#lab, host, this.name);
  }

  /** Resolves once it has written more records. Throws if it does not within some seconds. */
  async expectStillWriting(): Promise<void> {
    const before = await this.writes();
    for (let tries = 0; tries < 100; tries++) {
      await sleep(200);
      if ((await this.writes()) > before + 20) return;
    }
    throw new Error(`the guest ${this.name} has written nothing for 20 s`);
  }

  /** Number of writes to its second disk since it started. */
  async writes(): Promise<number> {
    const figures = await this.#lab.exec(this.host, ['virsh', 'domblkstat', this.name, 'vdb']);
    return Number(/wr_req (\d+)/.exec(figures)?.[1]);
  }
}

/**
 * Counts the records on the two disks, given as raw images of the same moment. Each must be a prefix of what
 * was written, and the first at most one record longer. Throws otherwise.
 */
export async function recordsOf(first: string, second: string): Promise<number> {
  const [one, other] = [await countRecords(first), await countRecords(second)];
  if (one === other || one === other + 1) return other;
  throw new Error(`the disks are of different moments: ${one} records and ${other}`);
}

/** Throws if anything follows the last record. */
async function countRecords(path: string): Promise<number> {
  const file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(ballastAt), 0, ballastAt, 0);
  await file.close();
  const words = new Uint32Array(buffer.buffer, buffer.byteOffset, ballastAt / 4);
  const perSector = sectorBytes / 4;
  const isWhole = (record: number): boolean =>
    words.subarray(record * perSector, (record + 1) * perSector).every((word) => word === record);
  let count = 0;
  while (isWhole(count + 1)) count++;
  const rest = buffer.subarray((count + 1) * sectorBytes);
  if (rest.equals(Buffer.alloc(rest.length))) return count;
  throw new Error(`${path} holds ${count} records, and something else after them`);
}

/** The ballast, for a byte-by-byte comparison. */
export const ballastOf = async (path: string): Promise<Buffer> => (await readFile(path)).subarray(ballastAt);

/** The firmware shows a guest only the disks it may boot from. */
const diskXml = (name: string, disk: string, order: number): string => `
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2' cache='writethrough'/>
      <source file='${sharedMountPoint}/${name}-${disk}.qcow2'/>
      <target dev='${disk}' bus='virtio'/>
      <boot order='${order}'/>
    </disk>`;

const domainXml = (name: string, more: string): string => `<domain type='qemu'>
  <name>${name}</name>
  <memory unit='MiB'>64</memory>
  <os><type arch='x86_64' machine='q35'>hvm</type></os>
  <features><acpi/></features>
  <devices>
    <emulator>/usr/bin/qemu-system-x86_64</emulator>${recorderDisks.map((disk, index) => diskXml(name, disk, index + 1)).join('')}${more}
  </devices>
</domain>
`;
