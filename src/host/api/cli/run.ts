import type { Command } from 'commander';
import { Help } from 'commander';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import type { Host } from '../../host.ts';
import { configIfGood } from '../../host.ts';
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
  const wantsHelp = argv.every((word) => ['backup', 'help', '--help', '-h'].includes(word));
  // Only root may read the configuration.
  if (wantsHelp && (await configIfGood(host).then(isAlone, () => false)))
    for (const parent of [program, ...program.commands])
      parent.configureHelp({
        visibleCommands: (command) =>
          new Help().visibleCommands(command).filter((each) => !ofClusters.includes(each.name())),
      });
  await runProgram(program, argv, { host, terminal, finish });
}

/** The help of a single host leaves these out. They still work. */
const ofClusters = [
  'dispatch',
  'peers',
  'sync',
  'shutdown',
  'autostart',
  'disk',
  'fence',
  'ha',
  'maintenance',
  'migrate',
  'test-watchdog',
  'confirm-off',
  'disks',
  'add-disk',
  'remove-disk',
];
