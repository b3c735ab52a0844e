import { Command, CommanderError } from 'commander';
import { toErrorInfo } from '../../../contract/errors.ts';
import { printable } from '../../../contract/printable.ts';
import { withDenials } from '../../../provision/denials.ts';
import { explained } from '../../adapters/linux/libvirt/explained.ts';
import type { Host } from '../../host.ts';
import { pluginCodes } from '../monitoring/pluginCodes.ts';
import type { Terminal } from './context.ts';
import { exitCodeOf, exitCodes, reasonOf } from './exitCodes.ts';
import { logCommand } from './logCommand.ts';

/** `vmcl`, still without commands. */
export const emptyProgram = ({ version }: Host, { output, error }: Terminal): Command =>
  new Command('vmcl')
    .description('The host program of Minime: it backs up, restores and restarts VMs of KVM and VMware.')
    .version(version)
    .configureOutput({
      writeOut: (text) => void output.write(text),
      writeErr: (text) => void error.write(text),
    });

export const backupCommand = (program: Command): Command =>
  program.command('backup').description('backups of VMs, as plain disk images');

/** Without its options, which take as long to load as backups. */
export const importCommand = (program: Command): Command =>
  program
    .command('import <path>')
    .description(
      'make a VM of this host from a VM that is off: a .vmx, .ovf, .ova or disk image, or its folder',
    );

/**
 * Names come from guests, repositories and other hosts, and a terminal obeys escape sequences in them. So all text
 * that is written to this stream from now on is made printable, whichever command writes it. Protocols and the
 * content of files are written as buffers, which pass unchanged.
 */
function keepTextPrintable(stream: NodeJS.WritableStream): void {
  const write = stream.write.bind(stream) as (chunk: unknown, ...rest: unknown[]) => boolean;
  stream.write = (chunk: unknown, ...rest: unknown[]): boolean =>
    write(typeof chunk === 'string' ? printable(chunk) : chunk, ...rest);
}

/** A reader such as `head` may leave early. The command still does all its work, and its exit code says how that went. */
function outliveReader(stream: NodeJS.WritableStream): void {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE' && stream.listenerCount('error') === 1) throw error;
  });
}

/** Runs one command. Writes errors to standard error and calls `finish` with the exit code. */
export async function runProgram(
  program: Command,
  argv: readonly string[],
  { host, terminal, finish }: { host: Host; terminal: Terminal; finish: (exitCode: number) => void },
): Promise<void> {
  keepTextPrintable(terminal.output);
  keepTextPrintable(terminal.error);
  for (const stream of new Set([terminal.output, terminal.error])) outliveReader(stream);
  const withAllBelow = (command: Command): Command[] => [command, ...command.commands.flatMap(withAllBelow)];
  for (const command of withAllBelow(program)) command.exitOverride();
  program.hook('preAction', (_program, command) => logCommand(host, command));
  const began = performance.now();
  try {
    await program.parseAsync(argv, { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError) {
      // Nagios would take 0 for OK and 2 for CRITICAL, although nothing was checked.
      if (argv[0] === 'check' || argv.slice(0, 3).join(' ') === 'backup vault watch')
        finish(pluginCodes.UNKNOWN);
      else finish(error.exitCode === 0 ? exitCodes.done : exitCodes.usage);
      return;
    }
    const info =
      argv[0] === 'backup'
        ? await withDenials(toErrorInfo(explained(error)), () =>
            host.machine.denials(performance.now() - began),
          )
        : toErrorInfo(error);
    if (info.kind === 'internal') host.log.error({ details: info.details }, info.message);
    terminal.error.write(`${reasonOf(info)}\n`);
    finish(exitCodeOf(info.kind));
  }
}
