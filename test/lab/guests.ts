import { chmod, copyFile, mkdtemp, open, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MinimeError } from '../../src/contract/errors.ts';
import { type CommandOptions, must } from './command.ts';
import { exists } from './disks.ts';
import { type GuestOptions, guestDiskName, guestDiskPath, guestXml } from './guestXml.ts';
import { rootDirectory, sharedMountPoint, sharedPath } from './names.ts';
import { GuestDatabase } from './real-guest/database.ts';
import { ensureRealGuest } from './real-guest/disk.ts';

/** Enough for a day of records. A new qcow2 file takes 200 KiB. */
const diskSize = '64M';
const bootSector = `${sharedMountPoint}/boot/guest.bin`;
const sectorBytes = 512;
/** The boot program and a copy of the newest record come first. */
const firstRecord = 2 * sectorBytes;
/** Records of half an hour. */
const pieceBytes = 2048 * sectorBytes;

/** One second of a guest's life, as the guest wrote it to its disk. */
export interface GuestRecord {
  /** Continues across boots and hosts. */
  tick: number;
  /** Different for each boot. */
  boot: string;
}

type Progress = (message: string) => void;
type Exec = (host: string, argv: readonly string[], options?: CommandOptions) => Promise<string>;

/** The virtual machines of a lab's hosts. */
export class Guests {
  readonly #lab: string;
  readonly #exec: Exec;

  constructor(lab: string, exec: Exec) {
    this.#lab = lab;
    this.#exec = exec;
  }

  /** Creates a guest's disk if it does not exist, and defines the guest without starting it. */
  async add(host: string, options: GuestOptions, onProgress: Progress = () => undefined): Promise<void> {
    if (options.name.includes('/')) {
      throw new MinimeError({ kind: 'invalid-input', message: 'The name of a VM cannot hold a slash.' });
    }
    if (options.real === true) await this.#copyRealDisk(host, options, onProgress);
    const disk = guestDiskPath(options);
    const createDisk = `test -e "$2" || {
      qemu-img convert -q -f raw -O qcow2 "$1" "$2.new" && qemu-img resize -q "$2.new" ${diskSize} && mv "$2.new" "$2"
    }`;
    await this.#exec(host, ['sh', '-c', createDisk, 'create', bootSector, disk]);
    // virsh opens its input file by name, which fails if standard input is a socket.
    const define = 'set -e; file=$(mktemp); cat >"$file"; virsh --quiet define "$file"; rm "$file"';
    await this.#exec(host, ['sh', '-c', define], { stdin: guestXml(options) });
    if (options.autostart === true) await this.#exec(host, ['virsh', '--quiet', 'autostart', options.name]);
  }

  async #copyRealDisk(host: string, options: GuestOptions, onProgress: Progress): Promise<void> {
    if (options.nvram === true) {
      throw new MinimeError({
        kind: 'invalid-input',
        message: 'The real guest does not boot with UEFI firmware.',
      });
    }
    const disk =
      options.disk === 'local'
        ? join(rootDirectory(this.#lab, host), guestDiskPath(options))
        : join(sharedPath(this.#lab), guestDiskName(options.name));
    if (await exists(disk)) return;
    await copyFile(await ensureRealGuest(onProgress), `${disk}.new`);
    // As libvirt creates disks.
    await chmod(`${disk}.new`, 0o600);
    await rename(`${disk}.new`, disk);
  }

  /** The database of a real guest that runs on this host, or of a VM that was restored from one. */
  database(host: string, vm: string): GuestDatabase {
    return new GuestDatabase(vm, (argv) => this.#exec(host, argv));
  }

  async start(host: string, vm: string): Promise<void> {
    await this.#exec(host, ['virsh', '--quiet', 'start', vm]);
  }

  /** Cuts the guest's power. */
  async stop(host: string, vm: string): Promise<void> {
    await this.#exec(host, ['virsh', '--quiet', 'destroy', vm]);
  }

  /** Removes the definition and NVRAM but keeps the disk. */
  async remove(host: string, vm: string): Promise<void> {
    await this.#exec(host, ['virsh', '--quiet', 'undefine', '--nvram', vm]);
  }

  /** Names of the VMs a host runs, or of all it has defined. */
  async list(host: string, which: 'running' | 'all'): Promise<string[]> {
    const scope = which === 'all' ? ['--all'] : [];
    const names = await this.#exec(host, ['virsh', '--quiet', 'list', '--name', ...scope]);
    return names.split('\n').filter((name) => name !== '');
  }

  /**
   * Everything that a guest on the shared directory has written, oldest first. Empty during its first second.
   */
  async records(vm: string): Promise<GuestRecord[]> {
    const directory = await mkdtemp(join(tmpdir(), 'minime-guest-'));
    try {
      const raw = join(directory, 'raw');
      // -U: the guest may be running and hold the lock.
      const disk = join(sharedPath(this.#lab), guestDiskName(vm));
      await must(['qemu-img', 'convert', '-U', '-f', 'qcow2', '-O', 'raw', disk, raw]);
      return await readRecords(raw);
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  }
}

/** Reads only as far as the guest has written. */
export async function readRecords(raw: string): Promise<GuestRecord[]> {
  const records: GuestRecord[] = [];
  const piece = Buffer.alloc(pieceBytes);
  const file = await open(raw);
  try {
    for (let position = firstRecord; ; position += pieceBytes) {
      const { bytesRead } = await file.read(piece, 0, pieceBytes, position);
      const found = parseRecords(piece.subarray(0, bytesRead));
      records.push(...found);
      if (found.length < pieceBytes / sectorBytes) return records;
    }
  } finally {
    await file.close();
  }
}

function parseRecords(piece: Buffer): GuestRecord[] {
  const records: GuestRecord[] = [];
  for (let offset = 0; offset < piece.length; offset += sectorBytes) {
    const text = piece.toString('latin1', offset, offset + 120);
    const match = /^tick=(\d+) boot=(\S+)\n/.exec(text);
    if (match === null) break;
    const [, tick = '', boot = ''] = match;
    records.push({ tick: Number(tick), boot });
  }
  return records;
}
