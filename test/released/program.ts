import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildHostProgram } from '../../scripts/build/hostProgram.ts';

export interface Ended {
  code: number;
  stdout: string;
  stderr: string;
}

export const runNode = (argv: readonly string[]): Promise<Ended> =>
  new Promise((resolve) => {
    const child = execFile(process.execPath, argv, { maxBuffer: 2 ** 26 }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code ?? -1), stdout, stderr }),
    );
    child.stdin?.end();
  });

const toolPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const hostFolders = ['/etc/minime', '/var/lib/minime', '/run/minime', '/etc/corosync'];

const which = (tool: string): string =>
  execFileSync('sh', ['-c', 'command -v "$0"', tool], { encoding: 'utf8' }).trim();

/**
 * Sets the clock of a program to `now`, and the boot of its machine to an hour earlier. The program compares the two,
 * so neither may come from the machine that runs the test. It adds the start of init to the boot of the kernel.
 */
const clockScript = (now: number): string => `
const realNow = Date.now, back = realNow() - ${now};
Date.now = () => realNow() - back;
const fs = require('node:fs'), read = fs.readFileSync;
fs.readFileSync = (path, ...rest) => {
  if (path !== '/proc/stat') return read(path, ...rest);
  const initS = Math.floor(read('/proc/1/stat', 'utf8').split(') ').at(-1).split(' ')[19] / 100);
  return read(path, 'utf8').replace(/^btime .*/m, 'btime ' + (${Math.floor(now / 1000) - 3600} - initS));
};
`;

/** The host program of this checkout, kept away from this machine: its folders and tools are below `folder`. */
export class Program {
  readonly #folder: string;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** `now`: the time that its clock shows at each start, in Unix milliseconds. */
  static async build(folder: string, now: number): Promise<Program> {
    const path = join(folder, 'vmcl.cjs');
    await buildHostProgram(path);
    // Joins the strings that the build has wrapped. An escaped backslash at the end of a line is no such wrap.
    let moved = readFileSync(path, 'utf8').replace(/\\./gs, (pair) => (pair === '\\\n' ? '' : pair));
    for (const from of [toolPath, ...hostFolders]) {
      if (!moved.includes(from)) throw new Error(`The program no longer names ${from}: it cannot be moved.`);
      moved = moved.replaceAll(from, from === toolPath ? join(folder, 'bin') : join(folder, 'host', from));
    }
    writeFileSync(path, moved);
    writeFileSync(join(folder, 'clock.cjs'), clockScript(now));
    mkdirSync(join(folder, 'bin'));
    return new Program(folder);
  }

  /** Gives it QEMU's tools, and a `cibadmin` that prints `cib/cib.xml`. */
  addTools(): void {
    const bin = join(this.#folder, 'bin');
    for (const tool of ['qemu-img', 'qemu-nbd', 'flock', 'cat']) symlinkSync(which(tool), join(bin, tool));
    const script = `#!/bin/sh\n[ "$1" = --query ] && exec cat '${join(this.#folder, 'cib/cib.xml')}'\nexit 1\n`;
    writeFileSync(join(bin, 'cibadmin'), script, { mode: 0o755 });
  }

  /** Gives it a `virsh` with libvirt's test driver, which needs no daemon, and a fence agent that saves its input as `board.txt`. */
  addLibvirtAndBoard(): void {
    const path = join(this.#folder, 'vmcl.cjs');
    const moved = (from: string): string => join(this.#folder, 'host', from);
    writeFileSync(path, readFileSync(path, 'utf8').replace(/\/(etc|run|var\/lib|var\/log)\/libvirt/g, moved));
    const node = join(this.#folder, 'node.xml');
    writeFileSync(node, '<node/>');
    const scripts = {
      virsh: `for word; do
  shift
  [ "$word" = qemu:///system ] && word='test://${node}' && swapped=1
  set -- "$@" "$word"
done
[ -n "$swapped" ] && exec '${which('virsh')}' "$@"`,
      fence_ipmilan: `cat >'${join(this.#folder, 'board.txt')}'; echo 'Status: ON'`,
    };
    for (const [name, script] of Object.entries(scripts))
      writeFileSync(join(this.#folder, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  run(...args: string[]): Promise<Ended> {
    return runNode(['--require', join(this.#folder, 'clock.cjs'), join(this.#folder, 'vmcl.cjs'), ...args]);
  }

  /** Its output with `--json`. Throws if it ends with another exit code. */
  async json<T = unknown>(args: readonly string[], code = 0): Promise<T> {
    const ended = await this.run(...args, '--json');
    if (ended.code !== code)
      throw new Error(`vmcl ${args.join(' ')} ended with ${ended.code}, not ${code}: ${ended.stderr}`);
    return JSON.parse(ended.stdout) as T;
  }
}
