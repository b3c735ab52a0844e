import { spawn } from 'node:child_process';

/** What a tool needs to start. */
export interface ToolStart {
  argv: readonly string[];
  input: string;
  /** The tool gets this file descriptor as its descriptor 3. */
  descriptor?: number | undefined;
  /** Its standard input stays open after `input`, for `write`. */
  keepsInput?: boolean;
}

export interface ToolListener {
  output(stream: 'stdout' | 'stderr', chunk: Buffer): void;
  /** The tool is not running. No other call follows. */
  cannotStart(error: NodeJS.ErrnoException): void;
  /** The tool has ended, and all of its output has arrived. */
  ended(code: number | null, signal: string | null): void;
}

export interface StartedTool {
  /** Only with `keepsInput`. The tool must have read what it got before. */
  write(text: string): void;
  endInput(): void;
  kill(): void;
  /**
   * Kills the tool and ignores its output from now on. On dead storage it may survive even SIGKILL, so `ended`
   * can follow much later.
   */
  giveUp(): void;
}

export type StartTool = (start: ToolStart, listener: ToolListener) => StartedTool;

/**
 * Sets messages to English, and finds tools wherever a distribution installs them. A virsh that gets its commands
 * on standard input reads them through readline: settings of the admin could change what that does, and our
 * commands would end up in the history of the admin's own virsh.
 */
export const toolEnvironment = (): NodeJS.ProcessEnv => ({
  ...process.env,
  LC_ALL: 'C',
  LANGUAGE: 'C',
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  TERM: 'dumb',
  INPUTRC: '/dev/null',
  XDG_CACHE_HOME: '/dev/null',
});

/** Starts the tool as a child of this process. */
export const startAsChild: StartTool = ({ argv, input, descriptor, keepsInput = false }, listener) => {
  const [program = '', ...args] = argv;
  const child = spawn(program, args, {
    env: toolEnvironment(),
    cwd: '/',
    stdio: ['pipe', 'pipe', 'pipe', ...(descriptor === undefined ? [] : [descriptor])],
  });
  // It is no error if a tool ends without reading its input. Its exit is reported anyway.
  child.stdin?.on('error', () => undefined);
  child.stdin?.write(input);
  if (!keepsInput) child.stdin?.end();
  child.stdout?.on('data', (chunk: Buffer) => listener.output('stdout', chunk));
  child.stderr?.on('data', (chunk: Buffer) => listener.output('stderr', chunk));
  child.once('error', (error) => listener.cannotStart(error));
  child.once('close', (code, signal) => listener.ended(code, signal));
  const kill = (): void => void child.kill('SIGKILL');
  return {
    write: (text) => void child.stdin?.write(text),
    endInput: () => void child.stdin?.end(),
    kill,
    giveUp: () => {
      kill();
      child.stdout?.destroy();
      child.stderr?.destroy();
      child.unref();
    },
  };
};
