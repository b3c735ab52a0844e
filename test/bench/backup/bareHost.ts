import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Bucket } from '../../../src/contract/backups/vault.ts';
import { Program } from '../../released/program.ts';

/** The built host program as a single host that has never seen a vault. It needs no lab. */
export class BareHost {
  readonly #folder: string;
  readonly #program: Program;

  private constructor(folder: string, program: Program) {
    this.#folder = folder;
    this.#program = program;
  }

  /** Without `python`, zstd runs in WebAssembly, so that one process has all the memory. */
  static async create(folder: string, { python }: { python: boolean }): Promise<BareHost> {
    const settings = join(import.meta.dirname, '../../released/0.4.0/vmware/single/host/etc');
    cpSync(settings, join(folder, 'host/etc'), { recursive: true });
    for (const path of ['var/lib', 'run'])
      mkdirSync(join(folder, 'host', path, 'minime'), { recursive: true });
    const program = await Program.build(folder, Date.now());
    program.addTools();
    if (python)
      symlinkSync(execFileSync('which', ['python3']).toString().trim(), join(folder, 'bin/python3'));
    // Its clock is the real one here, and it tells its memory in KiB. `maxRSS` would count that of this process too.
    writeFileSync(
      join(folder, 'clock.cjs'),
      `const fs = require('fs');
      process.on('exit', () => fs.writeFileSync('${folder}/rss', /VmHWM:(.*)kB/.exec(fs.readFileSync('/proc/self/status', 'utf8'))[1]));`,
    );
    return new BareHost(folder, program);
  }

  /** Throws unless it ends with 0. */
  async timed(
    words: readonly string[],
    secrets?: object,
  ): Promise<{ seconds: number; mb: number; said: string }> {
    const file = join(this.#folder, 'secrets.json');
    writeFileSync(file, JSON.stringify(secrets ?? {}));
    const start = performance.now();
    const { code, stdout, stderr } = await this.#program.run(
      ...words,
      ...(secrets ? ['--secrets', file] : []),
    );
    const seconds = (performance.now() - start) / 1000;
    if (code !== 0) throw new Error(`vmcl ${words.join(' ')} ended with ${code}: ${stdout}${stderr}`);
    return {
      seconds,
      mb: (Number(readFileSync(join(this.#folder, 'rss'), 'utf8')) * 1024) / 1e6,
      said: stdout,
    };
  }

  open({ address, accessKey, secretKey }: Bucket, sheetKey: string): ReturnType<BareHost['timed']> {
    const words = ['backup', 'vault', 'add', 'far', address, '--read-only', '--intruder', 'none', '--yes'];
    return this.timed(words, { accessKey, secretKey, sheetKey });
  }
}
