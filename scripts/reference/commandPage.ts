import { PassThrough } from 'node:stream';
import type { Argument, Command, Option } from 'commander';
import { pino } from 'pino';
import { ChildRunner } from '../../src/host/adapters/linux/runner/childRunner.ts';
import { addBackupCommands, addImport } from '../../src/host/api/cli/backup/commands.ts';
import { exitCodes } from '../../src/host/api/cli/exitCodes.ts';
import { vmclProgram } from '../../src/host/api/cli/program.ts';
import { backupCommand } from '../../src/host/api/cli/runProgram.ts';
import { addScreenCommand } from '../../src/host/api/cli/screenCommand.ts';
import { addSelfTestCommand } from '../../src/host/api/cli/selfTestCommand.ts';
import { linuxHost } from '../../src/host/linuxHost.ts';
import { commentsOf } from './comments.ts';
import { code, page, table } from './markdown.ts';

/** `vmcl` as a Linux host assembles it. No command is run. */
function wholeProgram(): Command {
  const runner = new ChildRunner();
  const host = linuxHost('', pino({ enabled: false }), runner);
  const terminal = { input: new PassThrough(), output: new PassThrough(), error: new PassThrough() };
  const finish = (): void => undefined;
  const program = vmclProgram(host, finish, terminal);
  addBackupCommands(backupCommand(program), { host, runner, terminal, finish });
  addImport(program, { host, runner, terminal, finish });
  addScreenCommand(program, { runner, terminal, finish, clock: host.clock });
  addSelfTestCommand(program, { host, runner, terminal, finish });
  return program;
}

const leavesOf = (command: Command): Command[] =>
  command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf);

const nameOf = (command: Command): string =>
  command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`;

function usageOf(argument: Argument): string {
  const name = `${argument.name()}${argument.variadic ? '...' : ''}`;
  return argument.required ? `<${name}>` : `[${name}]`;
}

function sentence(text: string, of: string): string {
  if (text === '') throw new Error(`${of} needs a description, for the reference.`);
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}

function sectionOf(command: Command): string[] {
  const name = nameOf(command);
  const help = command.createHelp();
  const optionRow = (option: Option): string[] => [
    `${code(option.flags)}${option.mandatory ? ' (required)' : ''}`,
    sentence(help.optionDescription(option), `${option.flags} of ${name}`),
  ];
  const rows = [
    ...command.registeredArguments
      .filter(({ description }) => description !== '')
      .map((one) => [code(usageOf(one)), sentence(help.argumentDescription(one), name)]),
    ...command.options.map(optionRow),
  ];
  const usage = [name, ...command.registeredArguments.map(usageOf)].join(' ');
  return [
    `### ${name}`,
    `${code(usage)}: ${sentence(command.description(), name)}`,
    ...(rows.length === 0 ? [] : [table(['option', 'meaning'], rows)]),
  ];
}

export async function commandPage(): Promise<string> {
  const commands = leavesOf(wholeProgram()).sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  const meaningOf = commentsOf('src/host/api/cli/exitCodes.ts');
  return page(
    'vmcl',
    'The program on every host. Run it as root. `vmcl --version` prints its version, and every command has `--help`.',
    '## Exit codes',
    table(
      ['code', 'meaning'],
      Object.entries(exitCodes).map(([name, number]) => [String(number), meaningOf(name)]),
    ),
    '## Commands',
    ...commands.flatMap(sectionOf),
  );
}
