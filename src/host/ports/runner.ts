export interface RunOptions {
  /** Milliseconds until `run` rejects with `timeout`, even if the tool cannot be killed. Default 10 000. */
  timeoutMs?: number;
  signal?: AbortSignal | undefined;
  /** Text for the tool's standard input. Default empty. */
  input?: string;
  /** The tool gets this file descriptor as its descriptor 3. */
  descriptor?: number;
  /**
   * True for a tool that reads storage and is run again and again. On dead storage not even SIGKILL ends it, so
   * while an earlier run of the same command hangs, `run` rejects with `timeout` instead of starting another.
   */
  onStorage?: boolean;
  /** True if standard output is no text. It then has one character for each byte (latin1). */
  isBinary?: boolean;
}

export interface RunResult {
  code: number;
  stdout: string;
  stderr: string;
}

export interface Follow {
  /** Undefined if it could not be started. */
  pid?: number | undefined;
  /** Resolves when the tool has ended, for whatever reason. */
  ended: Promise<{ code: number | null; stderr: string }>;
  stop(): void;
}

/**
 * Runs the tools of the distribution. Their messages are in English (LC_ALL=C), and arguments are passed
 * unchanged.
 */
export interface Runner {
  /**
   * Resolves with any exit code. Rejects with `unsupported` if the tool is not installed, `timeout`,
   * `cancelled`, or `tool-failed` if a signal ended it.
   */
  run(argv: readonly string[], options?: RunOptions): Promise<RunResult>;
  /** Returns standard output. Rejects with `tool-failed` unless the tool exits with 0. */
  must(argv: readonly string[], options?: RunOptions): Promise<string>;
  /**
   * Starts a tool that runs until it is stopped. `onLine` gets each line of its standard output. Its standard
   * input stays open. It gets `descriptors` as 3, 4 and so on.
   */
  follow(argv: readonly string[], onLine: (line: string) => void, descriptors?: readonly number[]): Follow;
}
