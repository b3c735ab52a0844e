import { randomBytes, randomUUID } from 'node:crypto';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedMountPoint } from '../names.ts';
import type { BackupSite } from './site.ts';

const mib = 2 ** 20;
export const diskBytes = 8 * mib;

/** Makes the storage of a disk from the raw file `$D` and the key `$K`, under the name `$F`, and describes it to libvirt. */
interface Kind {
  make: string;
  xml: (file: string, key: string) => string;
  type?: string;
  format?: string;
  isReadOnly?: boolean;
}

const file = (path: string, inside = ''): string => `<source file='${path}'>${inside}</source>`;
const luks = (secret: string): string =>
  `<encryption format='luks'><secret type='passphrase' uuid='${secret}'/></encryption>`;
const convert = (options: string): string => `qemu-img convert -f raw ${options} $D $F`;
/** QEMU times the derivation of a key, which fails now and then on kernels without a regular tick. */
const encrypt = (options: string): string =>
  `for try in $(seq 20); do ${convert(`--object secret,id=k,file=$K ${options}`)} && break; done`;
const below = (path: string): string =>
  `<backingStore type='file'><format type='raw'/>${file(`${path}.base`)}<backingStore/></backingStore>`;

/** The options of libvirt's `<disk>` that decide what a guest sees, as far as one host can offer them. */
export const diskKinds = {
  qcow2: { make: convert('-O qcow2'), format: 'qcow2', xml: (path) => file(path) },
  raw: { make: 'cp $D $F', xml: (path) => file(path) },
  vmdk: { make: convert('-O vmdk'), format: 'vmdk', xml: (path) => file(path) },
  overlay: {
    make: 'cp $D $F.base; qemu-img create -q -f qcow2 -F raw -b $F.base $F',
    format: 'qcow2',
    xml: (path) => file(path),
  },
  // The definition counts, not the header of the image.
  otherBacking: {
    make: 'cp $D $F.base; truncate -r $D $F.wrong; qemu-img create -q -f qcow2 -F raw -b $F.wrong $F',
    format: 'qcow2',
    xml: (path) => file(path) + below(path),
  },
  luks: { make: encrypt('-O luks -o key-secret=k,iter-time=10'), xml: (path, key) => file(path, luks(key)) },
  luksInQcow2: {
    make: encrypt('-O qcow2 -o encrypt.format=luks,encrypt.key-secret=k,encrypt.iter-time=10'),
    format: 'qcow2',
    xml: (path, key) => file(path, luks(key)),
  },
  slice: {
    make: `head -c ${mib} /dev/urandom >$F; cat $D $D >>$F`,
    xml: (path) => file(path, `<slices><slice type='storage' offset='${mib}' size='${diskBytes}'/></slices>`),
  },
  volume: {
    make: `${convert('-O qcow2')}; virsh pool-refresh paused`,
    type: 'volume',
    format: 'qcow2',
    xml: (path) => `<source pool='paused' volume='${path.split('/').at(-1)}'/>`,
  },
  nbd: {
    make: 'cp $D $F; qemu-nbd --fork --persistent --shared=4 -f raw --socket=$F.s $F >/dev/null 2>&1; chmod 666 $F.s',
    type: 'network',
    xml: (path) => `<source protocol='nbd'><host transport='unix' socket='${path}.s'/></source>`,
  },
  readOnly: {
    make: convert('-O qcow2'),
    format: 'qcow2',
    isReadOnly: true,
    xml: (path) => `${file(path)}<readonly/>`,
  },
  shareable: { make: 'cp $D $F', xml: (path) => `${file(path)}<shareable/>` },
  largeSectors: {
    make: convert('-O qcow2'),
    format: 'qcow2',
    xml: (path) => `${file(path)}<blockio logical_block_size='4096' physical_block_size='4096'/>`,
  },
} satisfies Record<string, Kind>;
export type DiskKind = keyof typeof diskKinds;

const folder = `${sharedMountPoint}/paused`;

/** A VM that stays paused. Tests write through its own devices, and it keeps what its guest would see. */
export class PausedVm {
  readonly name: string;
  /** By target. */
  readonly sees = new Map<string, Buffer>();
  readonly kinds = new Map<string, DiskKind>();
  readonly #site: BackupSite;
  isOn = false;

  private constructor(site: BackupSite, name: string) {
    this.#site = site;
    this.name = name;
  }

  static async prepare(site: BackupSite): Promise<void> {
    await site.shell(`set -e; mkdir ${folder}; printf lab-only >${folder}/key
      virsh pool-define-as paused dir --target ${folder}; virsh pool-start paused`);
  }

  /** `more`: XML of other devices, and of more in `<os>`. */
  static async define(
    site: BackupSite,
    name: string,
    kinds: readonly DiskKind[],
    { devices = '', os = '' } = {},
  ): Promise<PausedVm> {
    const vm = new PausedVm(site, name);
    let disks = '';
    for (const kind of kinds) disks += await vm.#makeDisk(kind);
    await vm.#virshWith(
      'define',
      `<domain type='qemu'><name>${name}</name><memory unit='MiB'>64</memory>
      <os><type arch='x86_64' machine='pc'>hvm</type>${os}</os><features><acpi/></features><devices>${disks}${devices}</devices></domain>`,
    );
    return vm;
  }

  pathOf(target: string): string {
    return `${folder}/${this.name}-${target}.img`;
  }

  async #makeDisk(kind: DiskKind): Promise<string> {
    const { make, xml, type = 'file', format = 'raw' }: Kind = diskKinds[kind];
    const target = `vd${String.fromCodePoint(97 + this.sees.size)}`;
    const [path, key] = [this.pathOf(target), randomUUID()];
    const data = Buffer.concat([randomBytes(2 * mib)], diskBytes);
    await writeFile(join(this.#site.lab.sharedDirectory, 'paused/data'), data);
    await this.#site.shell(`set -e; D=${folder}/data F=${path} K=${folder}/key; ${make}`);
    if (kind.startsWith('luks')) {
      await this.#virshWith('secret-define', `<secret private='yes'><uuid>${key}</uuid></secret>`);
      await this.#site.shell(`virsh secret-set-value ${key} --file ${folder}/key --plain`);
    }
    this.sees.set(target, data);
    this.kinds.set(target, kind);
    return `<disk type='${type}' device='disk'><driver name='qemu' type='${format}' discard='unmap'/>${xml(path, key)}
      <target dev='${target}' bus='virtio'/><alias name='ua-${target}'/></disk>`;
  }

  #virshWith(command: string, xml: string): Promise<string> {
    const script = `cat >/run/paused.xml; virsh ${command} /run/paused.xml`;
    return this.#site.lab.exec(this.#site.host, ['sh', '-c', script], { stdin: xml });
  }

  /** `where`: by default both the definition and the running VM. */
  async addDisk(kind: DiskKind, where = '--persistent'): Promise<void> {
    await this.#virshWith(`attach-device ${this.name} ${where}`, await this.#makeDisk(kind));
  }

  virsh(command: string, rest = ''): Promise<string> {
    return this.#site.shell(`virsh ${command} ${this.name} ${rest}`);
  }

  async start(): Promise<void> {
    if (!this.isOn) await this.virsh('start', '--paused');
    this.isOn = true;
  }

  async stop(): Promise<void> {
    if (this.isOn) await this.virsh('destroy');
    this.isOn = false;
  }

  async crash(): Promise<void> {
    await this.start();
    await this.#site.shell(`kill -9 $(cat /run/libvirt/qemu/${this.name}.pid)
      until virsh domstate ${this.name} | grep -q 'shut off'; do sleep 0.1; done`);
    this.isOn = false;
  }

  /** A value of 0 also discards. */
  async write(target: string, offset: number, length: number, value: number): Promise<void> {
    await this.start();
    const io = (command: string): string =>
      `qemu-monitor-command ${this.name} --hmp 'qemu-io -d /machine/peripheral/ua-${target}/virtio-backend "${command}"'\n`;
    const stdin = io(`write -q ${value === 0 ? '-z -u' : `-P ${value}`} ${offset} ${length}`) + io('flush');
    const said = await this.#site.lab.exec(this.#site.host, ['virsh', '--quiet'], { stdin });
    if (/error|fail|not/i.test(said)) throw new Error(`QEMU did not write: ${said}`);
    this.sees.set(target, Buffer.from(this.sees.get(target) ?? []).fill(value, offset, offset + length));
  }

  async grow(target: string): Promise<void> {
    const before = this.sees.get(target) ?? Buffer.alloc(0);
    await this.virsh('blockresize', `${target} ${before.length + mib}B`);
    this.sees.set(target, Buffer.concat([before], before.length + mib));
  }

  /** The targets whose restored disk is missing or differs. */
  async differences(
    repository: string,
    point: string,
    expected: ReadonlyMap<string, Buffer> = this.sees,
  ): Promise<string[]> {
    const here = join(this.#site.lab.sharedDirectory, 'restored');
    await rm(here, { recursive: true, force: true });
    await mkdir(here);
    await this.#site.mustVmcl(
      'restore',
      this.name,
      '-r',
      repository,
      '--point',
      point,
      '--into',
      `${sharedMountPoint}/restored`,
      '--format',
      'raw',
    );
    const different: string[] = [];
    for (const [target, content] of expected) {
      const restored = await readFile(join(here, `${this.name}-${target}.raw`)).catch(() => undefined);
      if (restored?.equals(content) !== true) different.push(target);
    }
    return different;
  }

  /** Without any option that an admin would not have needed before its first backup. */
  async remove(): Promise<void> {
    await this.stop();
    await this.virsh('undefine', '--nvram --snapshots-metadata');
  }
}
