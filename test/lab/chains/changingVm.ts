import { randomUUID } from 'node:crypto';
import { mkdir, open, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { GiB, MiB } from '../../../src/util/units.ts';
import type { BackupSite } from '../backup/site.ts';
import { must } from '../command.ts';
import { sharedMountPoint } from '../names.ts';
import { Dice } from './dice.ts';

const sector = 512;
const piece = 4096;
/** Its last block and its last piece are short. */
export const diskBytes = GiB + piece + sector;
const runBytes = 3 * MiB;
/** One change stores at least about so much, and less than twice that. */
export const changedBytes = 3 * runBytes;

interface Write {
  offset: number;
  length: number;
  /** A number is the value of each byte. */
  data: Buffer | number;
}

/** A paused VM for one test, with enough data and changes for the threads of a backup. */
export class ChangingVm {
  readonly name = 'changing';
  readonly uuid = randomUUID();
  readonly dice = new Dice(expect.getState().currentTestName ?? '');
  /** For files of the test: in the host, and on this machine. */
  readonly folder = `${sharedMountPoint}/${this.uuid}`;
  readonly folderHere: string;
  readonly dataBytes: number;
  readonly #site: BackupSite;
  /** Where its data begins: at both ends, and across a border between the tables of a qcow2. */
  readonly #areas: number[];
  readonly #areaBytes: number;
  #changes = 0;
  /** Its changes from now on are text, which is stored compressed. */
  writesText = false;

  private constructor(site: BackupSite, areaBytes: number) {
    this.#site = site;
    this.folderHere = join(site.lab.sharedDirectory, this.uuid);
    this.#areaBytes = areaBytes;
    this.#areas = [0, GiB / 2 - areaBytes / 2, GiB - areaBytes];
    this.dataBytes = this.#areas.length * areaBytes;
  }

  static async start(site: BackupSite, areaMib = 14): Promise<ChangingVm> {
    const vm = new ChangingVm(site, areaMib * MiB);
    const { name, uuid, folder, folderHere } = vm;
    await mkdir(folderHere);
    await must(['truncate', `--size=${diskBytes}`, vm.content]);
    await vm.#note(vm.#areas.map((offset) => vm.#random(offset, vm.#areaBytes)));
    await must([
      'qemu-img',
      'convert',
      '-f',
      'raw',
      '-O',
      'qcow2',
      vm.content,
      join(folderHere, 'vda.qcow2'),
    ]);
    await writeFile(
      join(folderHere, 'domain.xml'),
      `<domain type='qemu'><name>${name}</name><uuid>${uuid}</uuid><memory unit='MiB'>64</memory>
      <os><type arch='x86_64' machine='pc'>hvm</type></os><devices><disk type='file' device='disk'>
      <driver name='qemu' type='qcow2' discard='unmap'/><source file='${folder}/vda.qcow2'/><target dev='vda' bus='virtio'/>
      </disk></devices></domain>`,
    );
    await site.shell(`virsh define ${folder}/domain.xml && virsh start ${name} --paused`);
    onTestFinished(async () => {
      await site.shell(`virsh destroy ${name} && virsh undefine ${name} --checkpoints-metadata`);
      await rm(folderHere, { recursive: true });
    });
    return vm;
  }

  /** A raw file on this machine with what the guest sees now. Later changes go to another file. */
  get content(): string {
    return join(this.folderHere, `content-${this.#changes}.raw`);
  }

  /** Writes through QEMU, as the guest would. */
  async change(): Promise<void> {
    const [before, writes] = [this.content, this.#draw()];
    this.#changes++;
    await must(['cp', '--sparse=always', before, this.content]);
    await this.#note(writes);
    let stdin = '';
    for (const [index, { offset, length, data }] of writes.entries()) {
      if (typeof data !== 'number') await writeFile(join(this.folderHere, `data-${index}`), data);
      const pattern = typeof data === 'number' ? `-P ${data}` : `-s ${this.folder}/data-${index}`;
      const write = `write -q ${data === 0 ? '-z -u' : pattern} ${offset} ${length}`;
      stdin += `qemu-monitor-command ${this.name} --hmp 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "${write}"'\n`;
    }
    await this.#site.lab.exec(this.#site.host, ['virsh', '--quiet'], { stdin });
  }

  #draw(): Write[] {
    const { dice } = this;
    const inAreas = this.#areas.flatMap((start): Write[] => {
      const somewhere = (): number => start + sector * dice.below((this.#areaBytes - runBytes) / sector);
      return [
        { offset: somewhere(), length: sector * (1 + dice.below(600)), data: 0 },
        this.#random(somewhere(), runBytes),
        ...Array.from({ length: 20 }, () => ({
          offset: somewhere(),
          length: sector * (1 + dice.below(16)),
          data: dice.below(256),
        })),
        // The same pieces return to earlier contents, which a stale cache would take for unchanged.
        ...Array.from({ length: 30 }, (_, index) => ({
          offset: start + 5 * index * piece,
          length: piece,
          data: dice.below(3),
        })),
      ];
    });
    return [
      ...inAreas,
      this.#random(piece * dice.below(GiB / piece), piece),
      this.#random(diskBytes - sector, sector),
    ];
  }

  #random(offset: number, length: number): Write {
    const bytes = this.dice.bytes(length);
    return {
      offset,
      length,
      data: this.writesText ? Buffer.from(bytes.toString('hex', 0, length / 2)) : bytes,
    };
  }

  async #note(writes: readonly Write[]): Promise<void> {
    const file = await open(this.content, 'r+');
    try {
      for (const { offset, length, data } of writes)
        await file.write(typeof data === 'number' ? Buffer.alloc(length, data) : data, 0, length, offset);
    } finally {
      await file.close();
    }
  }
}
