import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { engineFlags } from '../../support/engineFlags.ts';
import { folderForTests } from '../../support/temporaryFiles.ts';
import type { Outcome } from './play.ts';
import type { Request } from './worker.ts';

/** Plays cases in processes of their own (see `repeatable.ts`): one for each case that is asked for at the same time. */
export class Players {
  readonly #folder: string;
  readonly #all = new Set<ChildProcess>();
  readonly #idle: ChildProcess[] = [];

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Bundles the code, which then starts and runs faster, and may be edited during a long run. */
  static async start(): Promise<Players> {
    const folder = await mkdtemp(join(folderForTests(), 'minime-disasters-'));
    await build({
      entryPoints: [join(import.meta.dirname, 'worker.ts')],
      outfile: join(folder, 'worker.cjs'),
      bundle: true,
      platform: 'node',
      logLevel: 'error',
    });
    return new Players(folder);
  }

  play(request: Request): Promise<Outcome> {
    const child = this.#idle.pop() ?? this.#fork();
    return new Promise((resolve) => {
      let errors = '';
      const onText = (text: Buffer): void => {
        errors += text.toString();
      };
      const onClose = (): void => {
        const sequence = 'steps' in request ? request : { traits: [], steps: [] };
        const failure = { rule: 'defect' as const, how: 'exception', text: errors };
        resolve({ sequence, failure, excused: [], succeeded: [], log: [] });
      };
      child.stderr?.on('data', onText);
      child.once('close', onClose).once('message', (outcome: Outcome) => {
        child.off('close', onClose).stderr?.off('data', onText);
        this.#idle.push(child);
        resolve(outcome);
      });
      child.send(request);
    });
  }

  async close(): Promise<void> {
    for (const child of this.#all) {
      if (this.#idle.includes(child)) child.disconnect();
      else child.kill();
      await once(child, 'exit');
    }
    await rm(this.#folder, { recursive: true, force: true });
  }

  #fork(): ChildProcess {
    const child = fork(join(this.#folder, 'worker.cjs'), {
      // Nearly every function that runs here runs again in the next case, so V8 need not interpret it first.
      execArgv: [...engineFlags, '--always-sparkplug', '--no-lazy-feedback-allocation'],
      env: { ...process.env, TZ: 'UTC', TMPDIR: this.#folder },
      stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
    });
    this.#all.add(child);
    return child.once('exit', () => this.#all.delete(child));
  }
}
