import { readdirSync, readFileSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isGone, readAll } from '../../readProc.ts';
import { libvirtPaths } from '../paths.ts';

export interface QemuProcess {
  pid: number;
  uuid: string;
}

export interface ProcessPlaces {
  proc: string;
  owned: string;
  noted: string;
}

const places: ProcessPlaces = { proc: '/proc', owned: libvirtPaths.state, noted: libvirtPaths.running };

/**
 * All QEMU processes of this host that run a libvirt VM, according to the kernel.
 *
 * Any user can start a process with any command line, and a VM that seems to run here is not started
 * elsewhere. But if we miss a real one, the VM is started twice, which destroys its disks. So a process with
 * a VM's uuid counts if at least one of these signs is present. No ordinary user can fake any of them, and
 * every libvirt VM has at least one:
 *
 * | sign | VMs without it |
 * |---|---|
 * | it belongs to the user that QEMU runs as | VMs with their own user (`<seclabel model='dac'>`), or started before that user was changed |
 * | libvirt has recorded its pid | VMs that libvirt gave up while dead storage keeps their process |
 * | it is in the machine cgroup | hosts without such cgroups |
 *
 * The program itself is no sign: anyone may start QEMU, and a real VM may run a wrapper, or a QEMU that has
 * been updated since. Nor does a process count because root runs it, unless QEMU runs as root: anyone can
 * leave sudo waiting for a password with any command line.
 */
export async function qemuProcesses(where: ProcessPlaces = places): Promise<QemuProcess[]> {
  const pids = (await readdir(where.proc)).filter((name) => /^\d+$/.test(name)).map(Number);
  const found = await Promise.all(
    pids.map(async (pid) => {
      const uuid = uuidOfCommand(await commandOf(join(where.proc, String(pid))));
      return uuid === undefined ? [] : [{ pid, uuid }];
    }),
  );
  const claimed = found.flat();
  if (claimed.length === 0) return [];
  const [user, noted] = [await ownerOf(where.owned), notedPids(where.noted)];
  const genuine = await Promise.all(
    claimed.map(
      async ({ pid }) => noted.has(pid) || (await isOfLibvirt(join(where.proc, String(pid)), user)),
    ),
  );
  return claimed.filter((_process, index) => genuine[index]);
}

async function isOfLibvirt(folder: string, user: number): Promise<boolean> {
  const [status, groups] = [await readAll(join(folder, 'status')), await readAll(join(folder, 'cgroup'))];
  // Real, effective and saved uid: a process that changed its user differs in one of them.
  const [, ...uids] = /^Uid:\s+(\d+)\s+(\d+)\s+(\d+)/m.exec(status) ?? [];
  // If the kernel does not report the owner, we assume a VM, to be safe.
  if (uids.length === 0) return true;
  if (uids.every((uid) => Number(uid) === user)) return true;
  // Only at the root of the hierarchy: below their own cgroup, users can create one with any name.
  return /^\d+:[^:]*:\/machine(\.slice)?\//m.test(groups);
}

/** Root if the folder does not exist. */
async function ownerOf(folder: string): Promise<number> {
  try {
    return (await stat(folder)).uid;
  } catch (error) {
    if (isGone(error)) return 0;
    throw error;
  }
}

/** Pids of the VMs that libvirt runs. NaN if a file is empty, or if the VM has just ended. */
export function notedPids(folder: string): Set<number> {
  const files = namesInMemory(folder).filter((name) => name.endsWith('.pid'));
  return new Set(files.map((name) => Number.parseInt(readInMemory(join(folder, name)), 10)));
}

/** Names in a folder in memory. Empty if the folder does not exist. */
export const namesInMemory = (folder: string): string[] => unlessGone(() => readdirSync(folder), []);

/**
 * Empty if the file does not exist (any more). Synchronous, which takes a tenth of the time: only for files
 * in memory that the kernel returns without waiting for the process. A command line is not such a file.
 */
export const readInMemory = (path: string): string => unlessGone(() => readFileSync(path, 'utf8'), '');

/**
 * libvirt passes the name and uuid of a VM as `-name guest=NAME` and `-uuid UUID`. A NUL ends each argument.
 */
export function uuidOfCommand(command: string): string | undefined {
  const [program = '', ...args] = command.split('\0');
  // An emulator set by the admin, such as a wrapper, can have any name.
  const isQemu = /^(qemu|kvm)/.test(program.split('/').at(-1) ?? '') || args.includes('-name');
  if (!isQemu || !args.includes('-uuid')) return undefined;
  return args[args.indexOf('-uuid') + 1]?.toLowerCase();
}

/**
 * If the first thread of a process has ended, its command line is empty. Another thread may still wait for
 * dead storage and write to it later, so we read the command line of that thread. Empty if the process is
 * gone.
 */
async function commandOf(folder: string): Promise<string> {
  const command = await readAll(join(folder, 'cmdline'));
  if (command !== '') return command;
  if (!/^\d+ \(.*\) Z/s.test(await readAll(join(folder, 'stat')))) return '';
  for (const thread of await namesIn(join(folder, 'task'))) {
    const other = await readAll(join(folder, 'task', thread, 'cmdline'));
    if (other !== '') return other;
  }
  return '';
}

async function namesIn(folder: string): Promise<string[]> {
  try {
    return await readdir(folder);
  } catch (error) {
    if (isGone(error)) return [];
    throw error;
  }
}

function unlessGone<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch (error) {
    if (isGone(error)) return otherwise;
    throw error;
  }
}
