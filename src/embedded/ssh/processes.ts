import type { Readable } from 'node:stream';
import { toErrorInfo } from '../../contract/errors.ts';
import { hostPaths } from '../../contract/hostPaths.ts';
import { addBrowseCommand } from '../../host/api/cli/backup/hiddenCommands.ts';
import { runVmcl } from '../../host/api/cli/run.ts';
import { openEmbeddedPoint } from '../backup/writtenFiles.ts';
import type { EmbeddedCluster } from '../embeddedCluster.ts';
import { runTool } from '../linux/tools/index.ts';
import type { Boot } from '../world/boot.ts';

/** Input and output of a program. */
export interface Channel {
  input: Readable;
  output: NodeJS.WritableStream;
  error: NodeJS.WritableStream;
}

interface Process {
  channel: Channel;
  host: string;
  finish: (exitCode: number) => void;
}

type Run = (process: Process, args: readonly string[]) => void | Promise<void>;

const notFound = 127;
const usage = 2;
const failure = 1;

/** Commands of `vmcl` that work over SSH on an embedded host. Its agent does the rest by itself. */
const vmclCommands = [
  'serve',
  'status',
  'sync',
  'peers',
  'version',
  '--version',
  '--help',
  'help',
  'autostart',
  'backup',
  'note',
  'confirm-off',
  'fence',
  'maintenance',
  'vm',
  'policy',
];

/** The programs of an embedded host. For all others, an error names the missing program. */
export class Processes {
  readonly #cluster: EmbeddedCluster;
  readonly #boot: Boot;
  readonly #running = new Map<string, () => void>();
  #lastId = 1000;

  constructor(cluster: EmbeddedCluster, boot: Boot) {
    this.#cluster = cluster;
    this.#boot = boot;
  }

  /** Returns the process ID, and a function that ends the process like a signal. */
  start(
    argv: readonly string[],
    channel: Channel,
    finish: (exitCode: number) => void,
  ): { id: string; begin: () => void; end: () => void } {
    const id = String(++this.#lastId);
    let over = false;
    const done = (exitCode: number): void => {
      if (over) return;
      over = true;
      this.#running.delete(id);
      finish(exitCode);
    };
    const ends: (() => void)[] = [];
    const end = (): void => {
      for (const each of ends) each();
      done(143);
    };
    this.#running.set(id, end);
    const begin = (): void => {
      const [name = ''] = argv;
      const run = this.#programs[name] ?? this.#ofSystem(argv) ?? this.#missing(name);
      void this.#carryOut(run, { channel, host: this.#boot.host, finish: done }, argv);
      if (name === hostPaths.command) ends.push(() => channel.input.emit('end'));
    };
    return { id, begin, end };
  }

  /** A failing program must not end the process that runs all hosts. */
  async #carryOut(run: Run, process: Process, [name = '', ...args]: readonly string[]): Promise<void> {
    try {
      await run(process, args);
    } catch (error) {
      process.channel.error.write(`${name}: ${toErrorInfo(error).message}\n`);
      process.finish(failure);
    }
  }

  readonly #programs: Record<string, Run> = {
    true: ({ finish }) => finish(0),
    id: ({ channel, finish }, args) => {
      channel.output.write(args[0] === '-u' ? '0\n' : 'uid=0(root) gid=0(root) groups=0(root)\n');
      finish(0);
    },
    uname: ({ channel, host, finish }, args) => {
      channel.output.write(`${args[0] === '-n' ? host : 'embedded'}\n`);
      finish(0);
    },
    '/bin/sh': (process, args) => this.#shell(process, args),
    vmcl: (process, args) => this.#vmcl(process, args),
    [hostPaths.command]: (process, args) => this.#vmcl(process, args),
  };

  /**
   * On a bare host, the tools of its small Linux. On others, only a test whether the host program is
   * installed.
   */
  #ofSystem(argv: readonly string[]): Run | undefined {
    const { bare } = this.#cluster;
    if (bare === undefined) {
      const [name, what, path] = argv;
      if (name !== 'test') return undefined;
      return ({ finish }) => finish(what === '-x' && path === hostPaths.command ? 0 : 1);
    }
    return async ({ channel, finish }) => {
      const answer = await runTool(argv, {
        input: () => readAll(channel.input),
        bare,
        system: bare.system(this.#boot.host),
        cluster: this.#cluster,
        boot: this.#boot,
      });
      if (answer === undefined) {
        await this.#missing(argv[0] ?? '')({ channel, host: this.#boot.host, finish }, []);
        return;
      }
      channel.output.write(answer.output);
      channel.error.write(answer.error);
      finish(answer.code);
    };
  }

  async #vmcl(process: Process, args: readonly string[]): Promise<void> {
    const { channel, host: name, finish } = process;
    const { bare } = this.#cluster;
    if (bare !== undefined && bare.system(name).at(hostPaths.command) === undefined) {
      await this.#missing(hostPaths.command)(process, args);
      return;
    }
    if (!vmclCommands.includes(args[0] ?? '--help')) {
      channel.error.write(`vmcl ${args.join(' ')}: the agent of ${name}, an embedded host, does this.\n`);
      finish(usage);
      return;
    }
    const { host, life } = this.#cluster.program(this.#boot);
    const end = (exitCode: number): void => {
      life.end();
      finish(exitCode);
    };
    await runVmcl(host, args, channel, end, {
      addMore: (program) =>
        addBrowseCommand(
          program.command('backup'),
          { terminal: channel, finish: end },
          openEmbeddedPoint(host, this.#cluster),
        ),
    });
  }

  /**
   * There is no shell. But the console uses a script to end programs it has given up on; its last arguments
   * name the process.
   */
  #shell(process: Process, args: readonly string[]): void | Promise<void> {
    const { channel, host, finish } = process;
    const [, , name, id = ''] = args;
    // Reserves a host for the console that deploys it. No console deploys those that came with everything.
    if (name === 'minime-lock' && this.#cluster.bare === undefined) {
      finish(0);
      return;
    }
    if (name === 'minime-test') return this.#ofSystem(['test', ...args.slice(3)])?.(process, args);
    const end = name === 'minime' ? this.#running.get(id) : undefined;
    if (end === undefined) {
      if (this.#cluster.bare !== undefined) return this.#ofSystem(['/bin/sh', ...args])?.(process, args);
      channel.error.write(`${host} is an embedded host: it has no shell.\n`);
      finish(notFound);
      return;
    }
    end();
    finish(0);
  }

  #missing(name: string): Run {
    return ({ channel, host, finish }) => {
      channel.error.write(`${host} is an embedded host: it has no ${name}.\n`);
      finish(notFound);
    };
  }
}

/** Reads the input to its end. The stream stays open for the answer. */
function readAll(input: NodeJS.ReadableStream): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    input.on('data', (chunk: Buffer) => chunks.push(chunk));
    input.on('end', () => resolve(Buffer.concat(chunks)));
    input.on('error', reject);
  });
}
