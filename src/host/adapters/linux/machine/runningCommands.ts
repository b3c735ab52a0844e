import { readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { RunningCommand } from '../../../ports/machine.ts';
import { readAll } from '../readProc.ts';

/** The kernel's name for a process of Node depends on its release: `node`, `MainThread` or `node-MainThread`. */
const isNode = /node|MainThread/;

/** Finds the processes of `vmcl` that root runs. Any other user could make one up. `proc` is for tests. */
export async function findRunningCommands(proc = '/proc'): Promise<RunningCommand[]> {
  const found: RunningCommand[] = [];
  for (const pid of (await readdir(proc)).filter((name) => /^\d+$/.test(name))) {
    const read = (file: string): Promise<string> => readAll(join(proc, pid, file));
    // The command line of a process that hangs on dead storage may not be readable, so this reads as few as possible.
    if (!isNode.test(await read('comm')) || !/^Uid:\s+\d+\s+0\s/m.test(await read('status'))) continue;
    const words = (await read('cmdline')).split('\0').slice(0, -1);
    const program = words.findIndex((word) => basename(word) === 'vmcl.cjs');
    if (program > 0) found.push({ pid: Number(pid), words: words.slice(program + 1) });
  }
  return found;
}
