import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { libvirtPaths } from '../paths.ts';
import { readInMemory } from './processes.ts';

/** The end of a run has a few lines. */
const tailBytes = 4096;

const isLibvirt = (program: string): boolean => /(^|\/)(libvirtd|virtqemud)\b/.test(program);

/**
 * True if the end of QEMU's log shows that a program other than libvirt ended it. libvirt itself sends SIGTERM after each
 * shutdown of a guest. QEMU cannot name a sender that is gone already, or hidden from it. `nameOf`: the program with that pid now.
 */
export function endedBySignal(log: string, nameOf: (pid: number) => string): boolean {
  const last = log.slice(log.lastIndexOf(': starting up libvirt version') + 1);
  const signal = /: terminating on signal \d+(?: from pid (\d+) \((.*)\))?$/m.exec(last);
  if (signal === null) return false;
  const [, pid, sender = ''] = signal;
  return !isLibvirt(sender) && (pid === undefined || !isLibvirt(nameOf(Number(pid))));
}

/**
 * For a VM that libvirt reports as shut down. It says that, too, of a QEMU that ended cleanly on SIGTERM, SIGINT or SIGHUP, as
 * from kill or earlyoom. False if the log cannot be read.
 */
export async function wasSignalled(name: string, logs: string = libvirtPaths.logs): Promise<boolean> {
  const file = await open(join(logs, `${name}.log`), 'r').catch(() => undefined);
  if (file === undefined) return false;
  try {
    const position = Math.max(0, (await file.stat()).size - tailBytes);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(tailBytes), 0, tailBytes, position);
    return endedBySignal(buffer.toString('utf8', 0, bytesRead), (pid) => readInMemory(`/proc/${pid}/comm`));
  } finally {
    await file.close();
  }
}
