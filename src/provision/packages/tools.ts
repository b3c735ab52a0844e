export interface RunResult {
  code: number;
  stdout: string;
  stderr: string;
}

/** How a package manager is reached: by a host on itself, or by the console on a witness. All of it acts as root. */
export interface PackageTools {
  runner: {
    /** Resolves with any exit code. */
    run(argv: readonly string[], options?: { timeoutMs: number }): Promise<RunResult>;
    /** Returns standard output, and rejects unless the tool exits with 0. */
    must(argv: readonly string[], options?: { timeoutMs: number }): Promise<string>;
  };
  machine: {
    /** `bootedAt` is in Unix milliseconds. */
    identity(): Promise<{ hostname: string; bootedAt: number }>;
    /** In bytes. */
    space(folder: string): Promise<{ free: number }>;
  };
  files: {
    /** Resolves with undefined if there is no such file. */
    read(path: string): Promise<string | undefined>;
    /** Creates the folder too, for root alone. */
    write(path: string, text: string): Promise<void>;
    remove(path: string): Promise<void>;
  };
  /** The script, the output and the exit code of each installation stay here until the next boot. */
  folder: string;
}
