import { randomBytes } from 'node:crypto';
import { StringDecoder } from 'node:string_decoder';
import {
  type StartedTool,
  type StartTool,
  startAsChild,
  type ToolListener,
  type ToolStart,
} from './startTool.ts';

/** A virsh without a command waits this long for one. Each open one takes up one of libvirt's connections. */
const idleMs = 10_000;

/**
 * virsh reads commands through readline, which acts on control characters and on bytes beyond ASCII, or with
 * fgets into 1024 bytes.
 */
const canBeTyped = (line: string): boolean => /^[ -~]*$/.test(line) && line.length < 900;

const plainWord = /^[\w./:=-]+$/;

/** These run for long, and virsh waits for signals meanwhile. */
const longCommands = ['migrate', 'event'];

export interface OpenVirshOptions {
  start?: StartTool;
  program?: string;
  /** How many virsh may be open at the same time. */
  most?: number;
  /** Starts the first virsh right away, while this program still loads. */
  isUrgent?: boolean;
}

/**
 * Gives virsh commands to a virsh that stays open: starting one and connecting to libvirt takes many times as long
 * as most commands. Commands that come while all are busy, and all other tools, are started as usual.
 */
export function startInOpenVirsh({
  start = startAsChild,
  program = 'virsh',
  most = 1,
  isUrgent = false,
}: OpenVirshOptions = {}): StartTool {
  let all = isUrgent ? [new OpenVirsh(start, program)] : [];
  return (tool, listener) => {
    const line = lineOf(tool);
    if (line === undefined) return start(tool, listener);
    all = all.filter(({ isUsable }) => isUsable);
    // The first one that is free: those that are hardly needed close.
    let free = all.find(({ isBusy }) => !isBusy);
    if (free === undefined) {
      if (all.length >= most) return start(tool, listener);
      free = new OpenVirsh(start, program);
      all.push(free);
    }
    return free.run(line, listener);
  };
}

/** The command as virsh reads it from a terminal. Undefined if this is no virsh command, or it cannot be typed. */
export function lineOf({ argv, input, descriptor }: ToolStart): string | undefined {
  const [program, ...rest] = argv.filter((word, index) => index !== 1 || word !== '--quiet');
  const [option, uri, ...words] = rest;
  if (program !== 'virsh' || option !== '--connect' || uri !== hypervisor || words.length === 0)
    return undefined;
  if (input !== '' || descriptor !== undefined || longCommands.includes(words[0] ?? '')) return undefined;
  // virsh itself takes a single argument for a line of commands.
  const line = words.length === 1 ? words.join('') : words.map(quoted).join(' ');
  return canBeTyped(line) ? line : undefined;
}

const hypervisor = 'qemu:///system';

const quoted = (word: string): string =>
  plainWord.test(word) ? word : `"${word.replace(/["\\]/g, String.raw`\$&`)}"`;

/**
 * What virsh reports about its connection before or beside the result of a command: libvirt was restarted
 * since the last one.
 */
const aboutConnection = /^error: (Disconnected from .*|Reconnected to the hypervisor)\n/gm;

/**
 * virtqemud connects to the daemon of another driver once for each client. After a restart of that daemon, its commands fail
 * like this for as long as the client stays.
 */
const lostDriver = /client socket is closed|Cannot (recv|write) data|End of file while/;

/** It says so whenever it ends: `toolEnvironment` leaves no place for a history of our commands. */
const aboutHistory = /^error: Failed to create '\/dev\/null\/.*\n/gm;

interface Running {
  listener: ToolListener;
  /** Begins the lines that this program has virsh print around the output of the command. */
  mark: string;
  stdout: string;
  stderr: string;
}

class OpenVirsh {
  readonly #tool: StartedTool;
  readonly #decoders = { stdout: new StringDecoder('utf8'), stderr: new StringDecoder('utf8') };
  /** The output of commands, such as the description of a VM, cannot contain it. */
  readonly #mark = `minime-${randomBytes(6).toString('hex')}`;
  #running: Running | undefined;
  /** What it said on standard error without a command: why it has ended, if so. */
  #lastWords = '';
  #commands = 0;
  #isOpen = true;
  #idle: NodeJS.Timeout | undefined;

  constructor(start: StartTool, program: string) {
    // With --quiet, `echo` would not end its line.
    this.#tool = start(
      { argv: [program, '--connect', hypervisor], input: '', keepsInput: true },
      {
        output: (stream, chunk) => this.#receive(stream, this.#decoders[stream].write(chunk)),
        cannotStart: (error) => this.#end(({ listener }) => listener.cannotStart(error)),
        ended: (code, signal) =>
          this.#end(({ listener, stdout, stderr }) => {
            listener.output('stdout', Buffer.from(stdout));
            // Callers report the last line as the reason.
            listener.output('stderr', Buffer.from((this.#lastWords + stderr).replace(aboutHistory, '')));
            // It has not finished the command, so that was no success, whatever its exit code.
            listener.ended(code === 0 ? null : code, signal);
          }),
      },
    );
    this.#awaitCommand();
  }

  get isBusy(): boolean {
    return this.#running !== undefined;
  }

  get isUsable(): boolean {
    return this.#isOpen;
  }

  run(line: string, listener: ToolListener): StartedTool {
    clearTimeout(this.#idle);
    const mark = `${this.#mark}-${++this.#commands}`;
    this.#running = { listener, mark, stdout: '', stderr: '' };
    // readline repeats what it reads. The spaces, which `echo` reduces to one, tell that from the marks. If
    // virsh cannot parse the first line, it runs nothing of it.
    this.#tool.write(
      `echo  ${mark}  begin; ${line}; echo  ${mark}  end\n` +
        `echo  ${mark}  over; echo --err  ${mark}  over\n`,
    );
    return {
      write: () => undefined,
      endInput: () => undefined,
      kill: () => {
        this.#isOpen = false;
        this.#tool.kill();
      },
      giveUp: () => {
        this.#isOpen = false;
        this.#running = undefined;
        this.#tool.giveUp();
      },
    };
  }

  #receive(stream: 'stdout' | 'stderr', text: string): void {
    const running = this.#running;
    if (running === undefined) {
      if (stream === 'stderr') this.#lastWords += text;
      return;
    }
    running[stream] += text;
    const { listener, mark, stdout, stderr } = running;
    const isOver = [stdout, stderr].every((all) => all.includes(`${mark} over\n`));
    if (!isOver) return;
    this.#running = undefined;
    this.#lastWords = '';
    this.#awaitCommand();
    const said = stderr.slice(0, stderr.lastIndexOf(`error: ${mark} over\n`));
    const errors = said.replace(aboutConnection, '');
    // The next command gets a new connection.
    if (errors !== said || lostDriver.test(said)) this.#close();
    listener.output('stdout', Buffer.from(between(stdout, `${mark} begin\n`, `${mark} end\n`)));
    listener.output('stderr', Buffer.from(errors));
    listener.ended(/^error: /m.test(errors) ? 1 : 0, null);
  }

  #awaitCommand(): void {
    this.#idle = setTimeout(() => this.#close(), idleMs).unref();
  }

  #close(): void {
    this.#isOpen = false;
    this.#tool.endInput();
  }

  #end(tell: (running: Running) => void): void {
    this.#isOpen = false;
    clearTimeout(this.#idle);
    const running = this.#running;
    this.#running = undefined;
    if (running !== undefined) tell(running);
  }
}

/** Empty if the text does not contain both marks. */
function between(text: string, begin: string, end: string): string {
  const [start, stop] = [text.indexOf(begin), text.lastIndexOf(end)];
  return start < 0 || stop < 0 ? '' : text.slice(start + begin.length, stop);
}
