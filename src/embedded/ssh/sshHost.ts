import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import ssh2 from 'ssh2';
import type { Boot } from '../world/boot.ts';
import type { Processes } from './processes.ts';

export interface SshHostOptions {
  /** In PEM or OpenSSH format. */
  hostKey: string;
  /** The only accepted key. It logs in as root. */
  authorizedKey: ssh2.ParsedKey;
  boot: Boot;
  processes: Processes;
  onFailure: (error: unknown) => void;
}

/** The SSH server of one embedded host during one boot. */
export class SshHost {
  readonly #options: SshHostOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(options: SshHostOptions) {
    this.#options = options;
    const ident = 'Minime-embedded-host';
    const ssh = new ssh2.Server({ hostKeys: [options.hostKey], ident }, (client) => this.#serve(client));
    this.#server = createServer({ noDelay: true }, (socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      ssh.injectSocket(socket);
    });
    options.boot.life.onEnd(() => this.close());
  }

  /**
   * Listens on the loopback interface, on this port or, if it is taken, on any free one. Resolves with the
   * port.
   */
  async listen(wanted: number | undefined): Promise<number> {
    if (wanted !== undefined) {
      try {
        return await this.#listenOn(wanted);
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        if (code !== 'EADDRINUSE' && code !== 'EACCES') throw error;
      }
    }
    return await this.#listenOn(0);
  }

  /** Cuts all connections immediately, as when the host loses its power. */
  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #listenOn(port: number): Promise<number> {
    this.#server.listen(port, '127.0.0.1');
    await once(this.#server, 'listening');
    this.#server.on('error', (error: unknown) => this.#options.onFailure(error));
    return (this.#server.address() as AddressInfo).port;
  }

  #serve(client: ssh2.Connection): void {
    // Clients may disconnect at any time.
    client.on('error', () => undefined);
    client.on('authentication', (attempt) => {
      if (this.#lets(attempt)) attempt.accept();
      else attempt.reject(['publickey']);
    });
    client.on('session', (accept) => {
      const session = accept();
      session.on('exec', (acceptExec, _reject, { command }) => this.#exec(acceptExec(), command));
      session.on('signal', (acceptSignal) => acceptSignal?.());
    });
  }

  #lets(attempt: ssh2.AuthContext): boolean {
    if (attempt.method !== 'publickey' || attempt.username !== 'root') return false;
    const { authorizedKey } = this.#options;
    const given = ssh2.utils.parseKey(Buffer.from(attempt.key.data));
    const same =
      !(given instanceof Error) &&
      given.type === authorizedKey.type &&
      attempt.key.data.equals(authorizedKey.getPublicSSH());
    if (!same) return false;
    // Without a signature, the client only asks whether the key would be accepted.
    if (attempt.signature === undefined || attempt.blob === undefined) return true;
    return authorizedKey.verify(attempt.blob, attempt.signature, attempt.hashAlgo) === true;
  }

  #exec(channel: ssh2.ServerChannel, line: string): void {
    const { argv, marker } = startedCommand(line);
    channel.on('error', () => undefined);
    const streams = { input: channel, output: channel, error: channel.stderr };
    const { id, begin, end } = this.#options.processes.start(argv, streams, (exitCode) => {
      channel.exit(exitCode);
      channel.end();
    });
    channel.on('close', end);
    if (marker !== undefined) {
      channel.stderr.write(`\n${marker}\n`);
      channel.write(`\n${marker} ${id}\n`);
    }
    begin();
  }
}

/** A command received over SSH. */
interface StartedCommand {
  argv: string[];
  /**
   * Printed on both outputs before those of the program, like the console's start script does. Undefined if
   * nothing is printed.
   */
  marker: string | undefined;
}

/**
 * The console sends a line for the login shell: a /bin/sh script that prints the marker, decodes the
 * arguments and executes the program. An embedded host has no shell, so it parses the line itself.
 */
const fromConsole = /^exec \/bin\/sh -c '[^']*' minime ([0-9a-f]+) ([0-9a-f]+) (\S+) (.+)$/;

function startedCommand(line: string): StartedCommand {
  const [, first, second, , words] = fromConsole.exec(line) ?? [];
  if (words === undefined) return { argv: line.trim().split(/\s+/), marker: undefined };
  return { argv: words.split(' ').map(decodeArgument), marker: `${first}-${second}` };
}

/** `_` followed by three octal digits is a byte; `_` alone is an empty argument. */
function decodeArgument(word: string): string {
  if (word === '_') return '';
  const bytes = word
    .split(/(_[0-7]{3})/)
    .map((part) =>
      /^_[0-7]{3}$/.test(part) ? Buffer.from([Number.parseInt(part.slice(1), 8)]) : Buffer.from(part),
    );
  return Buffer.concat(bytes).toString('utf8');
}
