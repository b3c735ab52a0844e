import { readFileSync } from 'node:fs';
import { endianness } from 'node:os';
import { join } from 'node:path';
import type { VmUsage } from '../../../../ports/hypervisor.ts';
import { readAll } from '../../readProc.ts';
import { libvirtPaths } from '../paths.ts';
import { namesInMemory, type ProcessPlaces, readInMemory, uuidOfCommand } from './processes.ts';

/** Nanoseconds per clock tick, the unit in which the kernel reports CPU time. */
const tickNs = 1e7;

/** AT_PAGESZ, the key of the size of a page in the auxiliary vector of each process: getauxval(3). */
const pageSizeKey = 6n;

const places: Pick<ProcessPlaces, 'proc' | 'noted'> = { proc: '/proc', noted: libvirtPaths.running };

interface Stat {
  cpuTimeNs: number;
  startedAt: string;
  pages: number;
}

/**
 * Reads the resource usage of running VMs from the kernel, not from libvirt: consoles ask every few seconds,
 * which would keep libvirt busy, and libvirt may wait half a minute for a VM that hangs.
 */
export class UsageReader {
  readonly #places: typeof places;
  #pageBytes: number | undefined;
  /**
   * By name of libvirt's file with the pid. The kernel reuses pids, but never with the same start time, so the file
   * need not be read again before its process has ended.
   */
  readonly #known = new Map<string, { pid: number; uuid: string; startedAt: string }>();

  constructor(where = places, pageBytes?: number) {
    this.#places = where;
    this.#pageBytes = pageBytes;
  }

  async read(): Promise<VmUsage[]> {
    const names = namesInMemory(this.#places.noted).filter((name) => name.endsWith('.pid'));
    for (const name of this.#known.keys()) if (!names.includes(name)) this.#known.delete(name);
    return (await Promise.all(names.map((name) => this.#usageOf(name)))).flat();
  }

  /** Empty if the process has ended. */
  async #usageOf(name: string): Promise<VmUsage[]> {
    const known = this.#known.get(name);
    const last = known === undefined ? undefined : this.#statOf(known.pid);
    if (known !== undefined && last?.startedAt === known.startedAt) return this.#usage(known.uuid, last);
    this.#known.delete(name);
    // NaN if the file is empty.
    const pid = Number.parseInt(readInMemory(join(this.#places.noted, name)), 10);
    const stat = pid > 0 ? this.#statOf(pid) : undefined;
    if (stat === undefined) return [];
    const uuid = uuidOfCommand(await readAll(join(this.#places.proc, String(pid), 'cmdline')));
    // A process that is just starting still has the command line of libvirt.
    if (uuid === undefined) return [];
    this.#known.set(name, { pid, uuid, startedAt: stat.startedAt });
    return this.#usage(uuid, stat);
  }

  #statOf(pid: number): Stat | undefined {
    const stat = readInMemory(join(this.#places.proc, String(pid), 'stat'));
    if (stat === '') return undefined;
    // The process name, in brackets, can contain anything. The third field follows it, see proc_pid_stat(5).
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return {
      cpuTimeNs: (Number(fields[11]) + Number(fields[12])) * tickNs,
      startedAt: fields[19] ?? '',
      pages: Number(fields[21]),
    };
  }

  /** A process that has ended, but whose parent does not know it yet, has no memory. */
  #usage(uuid: string, { cpuTimeNs, pages }: Stat): VmUsage[] {
    this.#pageBytes ??= pageBytesIn(readFileSync('/proc/self/auxv'));
    return pages === 0 ? [] : [{ uuid, cpuTimeNs, memoryUsed: pages * this.#pageBytes }];
  }
}

function pageBytesIn(vector: Buffer): number {
  const numbers = Array.from({ length: vector.length / 8 }, (_, index) =>
    endianness() === 'LE' ? vector.readBigUInt64LE(index * 8) : vector.readBigUInt64BE(index * 8),
  );
  const at = numbers.findIndex((number, index) => index % 2 === 0 && number === pageSizeKey);
  return Number(numbers[at + 1]);
}
