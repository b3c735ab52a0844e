import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { backupDefaults } from '../../../src/contract/backups/defaults.ts';
import { MiB } from '../../../src/util/units.ts';
import type { BackupSite } from '../../lab/backup/site.ts';
import { sharedMountPoint } from '../../lab/names.ts';

export const ownProgram = `${sharedMountPoint}/vmcl.cjs`;
const pieceBytes = 4096;

export interface BenchVm {
  name: string;
  uuid: string;
  /** The image that changes, and its number among the VM's disks. */
  image: string;
  disk: number;
  /** It begins with so much data. */
  dataMib: number;
}

export interface Timed {
  seconds: number;
  /** Processor seconds of the command, its children, QEMU and libvirtd. */
  cpu: number;
  /** Memory of its largest process, with that for zstd. */
  mb: number;
}

export interface TimedBackup extends Timed {
  result: { point: { name: string; stored: number }; read: number; isSlowToClone?: boolean };
}

/** Changes disks and times commands in the lab host. */
export class BenchHost {
  readonly site: BackupSite;
  /** Of all work of this build. */
  peakMb = 0;

  private constructor(site: BackupSite) {
    this.site = site;
  }

  static async prepare(site: BackupSite): Promise<BenchHost> {
    await site.shell('apt-get install --quiet --yes --no-install-recommends virtnbdbackup openssl');
    await copyFile(join(import.meta.dirname, 'inHost.py'), join(site.lab.sharedDirectory, 'inHost.py'));
    return new BenchHost(site);
  }

  /** Its data is random. A cipher makes that several times as fast as the kernel. */
  async makeImage(path: string, diskMib: number, dataMib: number): Promise<void> {
    await this.site.shell(`set -e; truncate --size=${dataMib}M ${path}.zeros
      openssl enc -aes-128-ctr -K $(openssl rand -hex 16) -iv $(openssl rand -hex 16) -bufsize ${MiB} -in ${path}.zeros -out ${path}.raw
      truncate --size=${diskMib}M ${path}.raw
      qemu-img convert -f raw -O qcow2 ${path}.raw ${path}
      rm ${path}.zeros ${path}.raw; sync ${path}`);
  }

  /** A new repository on XFS. */
  async repository(name: string): Promise<string> {
    const folder = `${this.site.repository}/${name}`;
    await this.site.mustVmcl('init', folder);
    return folder;
  }

  /** Changes this share of the data, in random pieces of 4 KiB. Resolves with their bytes. */
  async change({ name, disk, dataMib }: BenchVm, share: number): Promise<number> {
    const places = (dataMib * MiB) / pieceBytes;
    const count = Math.round(places * share);
    await this.#inHost('change', { vm: name, disk, places, count });
    return count * pieceBytes;
  }

  /** As a job does it, but without a limit: virtnbdbackup has none. */
  async backUp(vm: BenchVm, folder: string, more: object = {}, program = ownProgram): Promise<TimedBackup> {
    const { retention, maxConcurrent: atOnce } = backupDefaults;
    const params = { folder, vm: vm.uuid, limit: 0, atOnce, retention, ...more };
    return (await this.work('back-up', params, program)) as TimedBackup;
  }

  /** From the start of a new process to its result. Minime has flushed its files by then. */
  async work(name: string, params: object, program = ownProgram): Promise<Timed> {
    const argv = ['node', program, 'backup', 'work', name];
    const timed = (await this.#inHost('timed', { argv, order: { name, params } })) as Timed;
    if (program === ownProgram) this.peakMb = Math.max(this.peakMb, Math.round(timed.mb));
    return timed;
  }

  /** Includes a flush of the files in `folder`: a backup that a power cut destroys does not count. */
  async rival(script: string, folder: string): Promise<Timed> {
    return (await this.#inHost('timed', { argv: ['sh', '-ec', script], flush: folder })) as Timed;
  }

  /** Flushes the repositories, so that nobody pays for the writes of another. Resolves with the bytes in use there. */
  async settle(): Promise<number> {
    const { repository } = this.site;
    const said = await this.site.shell(
      `sync --file-system ${repository} && df --output=used -B1 ${repository}`,
    );
    return Number(said.split('\n')[1]);
  }

  async #inHost(name: string, given: object): Promise<unknown> {
    // This variable can hide the processor's SHA instructions, and does not reach a lab host by itself.
    const hidden = process.env.OPENSSL_ia32cap;
    const environment = hidden === undefined ? [] : ['env', `OPENSSL_ia32cap=${hidden}`];
    const argv = [...environment, 'python3', `${sharedMountPoint}/inHost.py`, name];
    return JSON.parse(await this.site.lab.exec(this.site.host, argv, { stdin: JSON.stringify(given) }));
  }
}
