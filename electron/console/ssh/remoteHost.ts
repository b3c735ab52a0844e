import type { Duplex } from 'node:stream';
import type { TerminalSize } from '../../../src/contract/console-api/stream.ts';
import type { ErrorInfo } from '../../../src/contract/errors.ts';

export interface ExecOptions {
  /** Bytes for the command's standard input. */
  stdin?: string | Uint8Array;
  /** Runs the command as root, through sudo if necessary. */
  asRoot?: boolean;
  signal?: AbortSignal | undefined;
  /** Milliseconds until the command is stopped with a `timeout` error. Default: 60 000. */
  timeoutMs?: number;
  /** Called for every complete line of standard output or error while the command runs. */
  onLine?: (line: string, stream: 'stdout' | 'stderr') => void;
  /**
   * Bytes of output kept per stream. If a command prints more, it is stopped with `tool-failed`. Default: 16
   * MiB.
   */
  maxOutput?: number;
}

export interface ExecResult {
  code: number;
  stdout: string;
  stderr: string;
}

/** A host that can run commands. This is how deployment, preflight and the vmcl session use SSH. */
export interface RemoteHost {
  /** Address as the admin knows it, for error messages. */
  readonly label: string;
  /**
   * Runs one program. Each argument arrives unchanged, whatever it contains. Resolves with any exit code.
   * Rejects with a MinimeError if the program could not run to its end.
   */
  exec(argv: readonly string[], options?: ExecOptions): Promise<ExecResult>;
  /** Like `exec`, but rejects with `tool-failed` if the exit code is not zero. The details contain stderr. */
  run(argv: readonly string[], options?: ExecOptions): Promise<ExecResult>;
  /**
   * Atomic: writes a temporary file in the same folder, sets its mode and the owner root, calls fsync and
   * renames it. Runs as root.
   */
  writeFile(
    path: string,
    content: string | Buffer,
    options: { mode: string; signal?: AbortSignal },
  ): Promise<void>;
  /** Null if the file does not exist. Runs as root. */
  readFile(path: string, options?: { signal?: AbortSignal; maxBytes?: number }): Promise<Buffer | null>;
  /**
   * Starts a program, by default as root. Resolves with its stdin and stdout once it has printed the line `preamble`;
   * drops everything before that. Rejects with `busy` if too many streams are open. `signal` aborts the start
   * and, later, ends the stream.
   */
  openStream(
    argv: readonly string[],
    preamble: string,
    options?: {
      signal?: AbortSignal;
      /** Milliseconds to wait for the preamble. Default: 30 000. */
      timeoutMs?: number;
      /**
       * True if an admin watches the stream. It then uses the channel of a command, so that several can be
       * open.
       */
      isWatched?: boolean;
      asRoot?: boolean;
    },
  ): Promise<RemoteStream>;
  /**
   * Like `openStream`, but in a terminal, as a watched stream. Without `command`, opens the account's login
   * shell without root access. `signal` ends it.
   */
  openTerminal(
    size: TerminalSize,
    options?: { command?: { argv: readonly string[]; preamble: string }; signal?: AbortSignal },
  ): Promise<RemoteTerminal>;
}

export interface RemoteStream {
  /** Ends without an error, however the program ended. */
  stream: Duplex;
  /**
   * Resolves when the program or the connection has ended. `error` is absent if the program succeeded or was
   * closed on request.
   */
  closed: Promise<{ code: number | null; error?: ErrorInfo; stderr: string }>;
  /** Closes the program's standard input. Stops the program if it does not end within seconds. */
  close(): void;
}

export interface RemoteTerminal extends RemoteStream {
  resize(size: TerminalSize): void;
}
