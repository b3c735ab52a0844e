import { execFileSync } from 'node:child_process';
import { copyFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type CommandResult, must } from '../command.ts';
import { imagePath } from '../disks.ts';
import { Lab } from '../lab.ts';
import { sharedMountPoint } from '../names.ts';
import { recorderDisks, recordsOf } from './recorder.ts';

const program = `${sharedMountPoint}/vmcl.cjs`;
const host = 'n1';
/** With the QEMU of Debian 12, a guest's writes fail if the scratch files fill the disk. */
const release = process.env.MINIME_LAB_RELEASE === '13' ? '13' : '12';
const repository = '/srv/backup';

/** The part of the output of `vmcl backup run --json` that tests use. */
export interface Backup {
  name: string;
  folder: string;
  consistency: 'clean' | 'crash';
  disks: { target: string; stored: number; read: { what: 'changes' | 'all'; why?: string } }[];
  leftOut: { target: string }[];
  warnings?: string[];
  read: number;
  stored: number;
  milliseconds: number;
}

/** A host without a cluster, with the host program and a repository on an XFS file system. */
export class BackupSite {
  readonly lab: Lab;
  readonly host = host;
  readonly repository = repository;

  private constructor(lab: Lab) {
    this.lab = lab;
  }

  static async open(
    name: string,
    onProgress: (message: string) => void = () => undefined,
    /** Size of the repository's file system. */
    gibibytes = 1,
  ): Promise<BackupSite> {
    execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
    const lab = await Lab.fresh({ name, hosts: 1, release, onProgress });
    try {
      await copyFile('out/host/vmcl.cjs', join(lab.sharedDirectory, 'vmcl.cjs'));
      await lab.exec(host, ['apt-get', '--quiet', 'update']);
      await lab.exec(host, ['apt-get', 'install', '--quiet', '--yes', '--no-install-recommends', 'nodejs']);
      const site = new BackupSite(lab);
      await site.#makeFileSystem(gibibytes);
      await site.mount();
      await site.mustVmcl('init', repository);
      return site;
    } catch (error) {
      await lab.down();
      throw error;
    }
  }

  /** On the spare disk, which grows if needed. Created on this machine, because lab hosts have no XFS tools. */
  async #makeFileSystem(gibibytes: number): Promise<void> {
    const device = (await this.shell(`realpath ${this.lab.devices.spare}`)).trim();
    const folder = await mkdtemp(join(tmpdir(), 'minime-xfs-'));
    await must(['truncate', `--size=>${gibibytes}G`, imagePath(this.lab.name, 'spare')]);
    await must(['losetup', '--set-capacity', device]);
    await must(['mkfs.xfs', '-q', '-d', `size=${gibibytes}g`, device]);
    await must(['mount', device, folder]);
    // The product does the same if xfs_io is installed. All files created below inherit it.
    await must(['xfs_io', '-c', 'cowextsize 4096', folder]);
    await must(['umount', folder]);
    await rm(folder, { recursive: true });
  }

  async mount(): Promise<void> {
    await this.shell(`mkdir -p ${repository} && mount -t xfs ${this.lab.devices.spare} ${repository}`);
  }

  shell(script: string): Promise<string> {
    return this.lab.exec(host, ['sh', '-c', script]);
  }

  /** Writes its process id to /run/backup.pid while it runs. */
  vmcl(command: string, ...args: string[]): Promise<CommandResult> {
    const start = 'echo $$ >/run/backup.pid; exec node "$@"';
    return this.lab.run(host, ['sh', '-c', start, 'vmcl', program, 'backup', command, ...args]);
  }

  /** Throws with its output if it fails. */
  async mustVmcl(command: string, ...args: string[]): Promise<string> {
    return await this.lab.exec(host, ['node', program, 'backup', command, ...args]);
  }

  /** Gives an order to `vmcl backup work` as the agent does. */
  static workCommand(order: { name: string; params: object }): string {
    // The work is cancelled when its input ends, and a pipe that is also open for writing does not.
    const input = `rm -f /run/order; mkfifo /run/order; exec <>/run/order; echo '${JSON.stringify(order)}' >&0`;
    return `${input}; node ${program} backup work ${order.name}`;
  }

  /** Resolves with its output. */
  async work(order: { name: string; params: object }): Promise<string> {
    return (await this.lab.run(host, ['sh', '-c', BackupSite.workCommand(order)])).stdout;
  }

  async backUp(vm: string, ...options: string[]): Promise<Backup> {
    const argv = ['-r', repository, '--json', '--limit', '0', '--reserve', '100', ...options];
    return JSON.parse(await this.mustVmcl('run', vm, ...argv));
  }

  /**
   * Restores both disks of a recorder and returns how many records they hold. Throws if they are not from the
   * same moment.
   */
  async recordsIn(vm: string, point: string): Promise<number> {
    const folder = `restored-${point}`;
    await this.shell(`mkdir ${sharedMountPoint}/${folder}`);
    const into = ['--into', `${sharedMountPoint}/${folder}`, '--format', 'raw'];
    await this.mustVmcl('restore', vm, '-r', repository, '--point', point, ...into);
    const [first = '', second = ''] = recorderDisks.map((disk) =>
      this.#shared(`${folder}/${vm}-${disk}.raw`),
    );
    const count = await recordsOf(first, second);
    await rm(this.#shared(folder), { recursive: true });
    return count;
  }

  /** Throws if another user than root owns something in a repository, or may enter its restore points. */
  async expectPrivate(folder = repository): Promise<void> {
    const found = await this.shell(`find '${folder}' -mindepth 1 '(' ! -user root -o -type d -perm /077 ')'`);
    if (found !== '') throw new Error(`not only root has these:\n${found}`);
  }

  #shared(name: string): string {
    return join(this.lab.sharedDirectory, name);
  }
}
