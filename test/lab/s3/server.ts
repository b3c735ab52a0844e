import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../../electron/console/ssh/testing/sshd.ts';
import type { Bucket } from '../../../src/contract/backups/vault.ts';
import { systemClock } from '../../../src/host/ports/clock.ts';
import { S3Client } from '../../../src/vault/s3/s3Client.ts';
import { waitUntil } from '../../support/progress.ts';
import { must } from '../command.ts';
import { dummyKeys, type S3Kind, starters } from './starters.ts';

export const hasMicromamba = (): boolean => spawnSync('micromamba', ['--version']).status === 0;

/** Debian 12 lacks these servers, and its rclone serves no S3. */
async function fromCondaForge(name: string, program: string): Promise<string> {
  const folder = `/var/cache/minime-test/${name}`;
  const path = join(folder, 'bin', program);
  if (!existsSync(path)) await must(['micromamba', 'create', '-y', '-p', folder, '-c', 'conda-forge', name]);
  return path;
}

/** A real S3 server on loopback. */
export class S3Server {
  readonly port: number;
  readonly folder: string;
  readonly #children: ChildProcess[] = [];

  private constructor(port: number, folder: string) {
    this.port = port;
    this.folder = folder;
  }

  /** `alsoOn`: an address of a lab, for Ceph only. */
  static async start(kind: S3Kind, alsoOn?: string): Promise<S3Server> {
    const server = new S3Server(await freePort(), await mkdtemp(join(tmpdir(), 'minime-s3-')));
    const { port, folder } = server;
    try {
      await starters[kind]({
        port,
        folder,
        alsoOn,
        fromCondaForge,
        serve: (argv, env) => server.#serve(argv, env),
      });
      const answers = (): Promise<boolean> =>
        server.makeBucket('ready').then(
          () => true,
          () => false,
        );
      await waitUntil(`${kind} answers`, answers, { pause: () => sleep(300) });
      return server;
    } catch (error) {
      const log = await readFile(join(folder, 'log'), 'utf8').catch(() => '');
      await server.stop();
      throw new Error(`${kind} does not start: ${String(error)}\n${log.slice(-3000)}`, { cause: error });
    }
  }

  async makeBucket(name: string, hasLock = true): Promise<Bucket> {
    const bucket = { address: `http://127.0.0.1:${this.port}/${name}`, region: 'us-east-1', ...dummyKeys };
    const headers: Record<string, string> = hasLock ? { 'x-amz-bucket-object-lock-enabled': 'true' } : {};
    await new S3Client(bucket, systemClock).call({
      method: 'PUT',
      key: '',
      headers,
      content: [],
      allows: ({ status }) => status === 409,
    });
    return bucket;
  }

  async stop(): Promise<void> {
    for (const child of this.#children.splice(0)) if (child.kill('SIGKILL')) await once(child, 'exit');
    await rm(this.folder, { recursive: true, force: true });
  }

  #serve(argv: readonly string[], env: Record<string, string> = {}): void {
    const log = openSync(join(this.folder, 'log'), 'a');
    // It ends with this process, however that ends.
    const child = spawn('setpriv', ['--pdeathsig=KILL', ...argv], {
      cwd: this.folder,
      env: { PATH: process.env.PATH, HOME: this.folder, ...env },
      stdio: ['ignore', log, log],
    });
    closeSync(log);
    this.#children.push(child);
  }
}
