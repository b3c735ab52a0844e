import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import ssh2 from 'ssh2';
import { z } from 'zod';
import {
  type EmbeddedServer,
  embeddedServerSchema,
} from '../../../src/contract/console-api/embeddedProtocol.ts';
import { writePrivateFile } from '../files/writePrivateFile.ts';
import type { SshEnvironment } from '../ssh/config/resolve.ts';
import { knownHostName } from '../ssh/knownHosts/parse.ts';

const serversSchema = z.array(embeddedServerSchema);

/**
 * The SSH files for the embedded hosts. The console reaches them like any other host: through an ssh
 * configuration, known host keys and a key. These files have their own home directory, which keeps them out
 * of the user's and lets them be deleted with the cluster.
 */
export class EmbeddedSshFiles {
  readonly environment: SshEnvironment;
  readonly #folder: string;
  #latest: readonly EmbeddedServer[] | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(folder: string) {
    const home = join(folder, 'console');
    this.#folder = join(home, '.ssh');
    this.environment = { home, localUser: 'root', agent: null, systemFolder: join(home, 'none') };
  }

  /** The public key that the hosts accept, as in authorized_keys. Created if missing. */
  async key(): Promise<string> {
    const file = join(this.#folder, 'id_ecdsa');
    try {
      return (await readFile(`${file}.pub`, 'utf8')).trim();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    const made = ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256, comment: 'minime-embedded' });
    await writePrivateFile(file, made.private);
    await writePrivateFile(`${file}.pub`, `${made.public}\n`);
    return made.public;
  }

  /** The hosts as saved by the last run of the console. */
  async remembered(): Promise<EmbeddedServer[]> {
    try {
      return serversSchema.parse(JSON.parse(await readFile(this.#serversFile, 'utf8')));
    } catch {
      // The hosts report their addresses and keys again when they start.
      return [];
    }
  }

  /**
   * Saves the hosts' addresses and keys. They can be trusted, since they come from the program that runs the
   * hosts.
   */
  write(servers: readonly EmbeddedServer[]): Promise<void> {
    // If many hosts start together, only the latest state is written.
    this.#latest = servers;
    const before = this.#writing;
    this.#writing = this.#writeLatest(before);
    return this.#writing;
  }

  get #serversFile(): string {
    return join(this.#folder, 'servers.json');
  }

  async #writeLatest(before: Promise<void>): Promise<void> {
    // The caller of the earlier write has already received its error.
    await before.catch(() => undefined);
    const servers = this.#latest;
    this.#latest = undefined;
    if (servers !== undefined) await this.#write(servers);
  }

  async #write(servers: readonly EmbeddedServer[]): Promise<void> {
    const knownHosts = servers.map(({ name, port, hostKey }) => `${knownHostName(name, port)} ${hostKey}`);
    const hosts = servers.map(({ name, port }) =>
      [`Host ${name}`, '  HostName 127.0.0.1', `  Port ${port}`, `  HostKeyAlias ${name}`].join('\n'),
    );
    const all = ['Host *', '  User root', '  IdentitiesOnly yes'].join('\n');
    await this.#replace('known_hosts', knownHosts.join('\n'));
    await this.#replace('config', [...hosts, all].join('\n'));
    await this.#replace('servers.json', JSON.stringify(servers));
  }

  /** Atomic: a reader sees either the old file or the new one. */
  async #replace(name: string, text: string): Promise<void> {
    await writePrivateFile(join(this.#folder, name), `${text}\n`);
  }
}
