import type { Command } from 'commander';
import type { Host } from '../../host.ts';
import type { Terminal } from './context.ts';
import { type ProgramOptions, vmclProgram } from './program.ts';
import { runProgram } from './runProgram.ts';

/** Runs one command of all that `vmcl` has. `addMore` adds commands that only a Linux host has. */
export async function runVmcl(
  host: Host,
  argv: readonly string[],
  terminal: Terminal,
  finish: (exitCode: number) => void,
  { addMore, ...options }: ProgramOptions & { addMore?: (program: Command) => void | Promise<void> } = {},
): Promise<void> {
  const program = vmclProgram(host, finish, terminal, options);
  await addMore?.(program);
  await runProgram(program, argv, { host, terminal, finish });
}
