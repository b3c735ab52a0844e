import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { seedOfFolder } from './case/seedOfFolder.ts';
import { parseSequence, textOf } from './case/sequence.ts';
import { kindOf, overused } from './judge/verdict.ts';
import { Players } from './run/players.ts';
import { Tally } from './run/tally.ts';
import type { Request } from './run/worker.ts';

function whole(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Give a whole number.');
}

const seedOf = (text: string): number =>
  text === 'source' ? seedOfFolder(join(import.meta.dirname, '../../src')) : whole(text);

const command = new Command('npm run disasters --')
  .description("Draws faults and admins' actions on embedded sites, and groups the failures by kind.")
  .argument('[sequences...]', 'replay these, and print all that happens')
  .option('--cases <count>', 'how many to draw', whole, 200)
  .option(
    '--seed <number>',
    'a new one in each run; "source" derives it from the files of src',
    seedOf,
    randomInt(2 ** 31),
  )
  .option('--case <number>', 'replay this one of the seed', whole)
  .addOption(
    new Option('--sites <kind>', 'draw only these').choices(['plain', 'esxi', 'replica', 'esxi-replica']),
  )
  .option('--shrink <count>', 'how many failures of each kind to shrink', whole, 1)
  .option('--jobs <count>', 'processes', whole, availableParallelism())
  .option('--verbose', 'in a replay, also print the logs of the host programs')
  .parse();
const options = command.opts<
  Record<'cases' | 'seed' | 'shrink' | 'jobs', number> & { case?: number; sites?: string; verbose?: boolean }
>();

async function replay(players: Players, request: Request): Promise<void> {
  const { log, sequence, failure, excused } = await players.play({ ...request, isVerbose: options.verbose });
  console.log([...log, textOf(sequence), ...excused.map((excuse) => `Excused: ${excuse}`)].join('\n'));
  console.log(failure === undefined ? 'HELD\n' : `BROKEN ${kindOf(failure)}: ${failure.text}\n`);
  if (failure !== undefined) process.exitCode = 1;
}

async function draw(players: Players): Promise<void> {
  const { seed, cases, jobs } = options;
  const tally = new Tally(players, seed);
  console.log(`${cases} cases of seed ${seed}`);
  for (let from = 0; from < cases; from += 20) {
    if (from > 0 && from % 100 === 0) console.log(`… ${from}`);
    for (const { number, failure, sequence } of await tally.play(from, Math.min(from + 20, cases), jobs || 1))
      console.log(`${number} ${failure && kindOf(failure)}: ${textOf(sequence)}\n    ${failure?.text}`);
  }
  console.log(`\nCarried out: ${JSON.stringify(tally.succeeded)}\nExcused: ${JSON.stringify(tally.excused)}`);
  console.log(`${tally.safeOrders} orders had to succeed.`);
  const tooOften = overused(tally.excused, cases);
  if (tooOften.length > 0) console.log(`Excused too often: ${tooOften.join(', ')}`);
  console.log(`${[...tally.failures.values()].flat().length} of ${cases} cases failed.`);
  for (const [kind, failed] of tally.failures) {
    console.log(`\n${failed.length} × ${kind}`);
    failed.sort((a, b) => a.sequence.steps.length - b.sequence.steps.length);
    for (const one of failed.slice(0, options.shrink)) console.log(`  ${await tally.describe(one)}`);
  }
  if (tally.failures.size > 0 || tooOften.length > 0) process.exitCode = 1;
}

if (options.sites !== undefined) process.env.MINIME_SITES = options.sites;
const sequences = command.args.map(parseSequence);
const players = await Players.start();
try {
  for (const sequence of sequences) await replay(players, sequence);
  if (options.case !== undefined) await replay(players, { seed: options.seed, number: options.case });
  else if (sequences.length === 0) await draw(players);
} finally {
  await players.close();
}
