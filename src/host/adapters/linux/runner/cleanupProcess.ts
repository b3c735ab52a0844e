import { spawn } from 'node:child_process';
import type { Writable } from 'node:stream';

export interface Outcome {
  /** Null if a signal ended it or it could not be started. */
  code: number | null;
  output: string;
}

/** A host that runs out of memory may end a backup, but not what cleans up after it. */
const spareThis = 'echo -500 >/proc/self/oom_score_adj\n';

/**
 * A process that cleans up for a VM after a backup. It waits until its standard input is closed, which
 * happens when this program asks for the cleanup or dies. `script` has to do that waiting itself, and gets
 * `args` as $1, $2, …
 */
export class CleanupProcess {
  readonly #input: Writable;
  readonly #outcome: Promise<Outcome>;

  constructor(script: string, args: readonly string[]) {
    // Its own process group, so that Ctrl-C at a terminal does not reach it.
    const child = spawn('/bin/sh', ['-c', spareThis + script, 'minime-backup', ...args], {
      stdio: ['pipe', 'pipe', 'ignore'],
      detached: true,
      env: {
        ...process.env,
        LC_ALL: 'C',
        PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
      },
      cwd: '/',
    });
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => {
      output += chunk.toString();
    });
    this.#outcome = new Promise((resolve) => {
      child.once('close', (code) => resolve({ code, output }));
      child.once('error', () => resolve({ code: null, output }));
    });
    this.#input = child.stdin;
    // If the process has already ended, its outcome reports that.
    this.#input.on('error', () => undefined);
  }

  /** Gives the script something to read. */
  write(text: string): void {
    this.#input.write(text);
  }

  /** Starts the cleanup unless it has run already. Resolves when it is done. */
  run(): Promise<Outcome> {
    this.#input.end();
    return this.#outcome;
  }
}
