import { join } from 'node:path';
import { Command } from 'commander';
import { mutations } from './list/all.ts';
import { runMutations } from './run/runMutations.ts';

const command = new Command('npm run mutations --')
  .description('Breaks a copy of the product, one change at a time, and checks that a test notices each.')
  .argument('[names...]', 'try only these entries')
  .option('--list', 'print the entries instead of trying them')
  .option('--verbose', 'also print how each check has failed')
  .parse();
const options = command.opts<{ list?: boolean; verbose?: boolean }>();
const names = command.args;

const unknown = names.filter((name) => !mutations.some((mutation) => mutation.name === name));
if (unknown.length > 0)
  command.error(`There is no entry ${unknown.join(', ')}. See "npm run mutations -- --list".`, {
    exitCode: 2,
  });
const chosen = mutations.filter(({ name }) => names.length === 0 || names.includes(name));

if (options.list === true) for (const { name, promise } of chosen) console.log(`${name}: ${promise}`);
else process.exitCode = await runMutations(join(import.meta.dirname, '../..'), chosen, options);
