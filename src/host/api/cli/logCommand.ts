import type { Command } from 'commander';
import { changesOnlyWith, unloggedCommands } from '../../../contract/host-api/commandEffects.ts';
import type { Host } from '../../host.ts';
import { logChange, loginHere } from '../logChange.ts';

const wordsOf = (command: Command): string[] =>
  command.parent === null ? [] : [...wordsOf(command.parent), command.name()];

/** Logs a command that is about to change something, with the options that were given. */
export async function logCommand(host: Host, command: Command): Promise<void> {
  const name = wordsOf(command).join(' ');
  const needed = changesOnlyWith[name];
  if (unloggedCommands.has(name) || (needed !== undefined && command.getOptionValue(needed) !== true)) return;
  const given = Object.entries(command.opts()).filter(([key]) => command.getOptionValueSource(key) === 'cli');
  const params = { arguments: command.args, ...Object.fromEntries(given) };
  await logChange(host, () => loginHere(host), { command: name }, params);
}
