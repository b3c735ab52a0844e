import { randomInt } from 'node:crypto';
import { Command, InvalidArgumentError } from 'commander';
import { inOrderOfUrgency, planned, suitesOfTurn, whileTimeLasts } from './choose.ts';
import { longSuites } from './longSuites.ts';
import { runProcess } from './process.ts';
import { runSuite } from './runSuite.ts';
import { build, type Suite } from './suites.ts';
import { afterOption, type Earlier, finish, named, whatCanRun } from './summary.ts';
import type { Counts } from './vitestReport.ts';

/** `npm run test:full`: all that `npm run test:all` leaves out, one suite at a time. */

/** Files of commits this close to the newest one count as recently changed. */
const recentS = 24 * 3600;

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('It must be a whole number.');
  return Number(text);
}

/** Empty outside of a git repository: then nothing counts as changed. */
async function git(...args: string[]): Promise<string> {
  const { code, output } = await runProcess(['git', ...args]).catch(() => ({ code: 1, output: '' }));
  return code === 0 ? output.trim() : '';
}

async function recentlyChanged(): Promise<string[]> {
  const since = Number(await git('log', '-1', '--format=%ct')) - recentS;
  const base = await git('rev-list', '-1', `--before=${since}`, 'HEAD');
  return base === '' ? [] : (await git('diff', '--name-only', base, 'HEAD')).split('\n');
}

const command = new Command('npm run test:full --')
  .argument(
    '[suites...]',
    `only these: ${longSuites(0)
      .map(({ name }) => name)
      .join(', ')}`,
  )
  .option('--seed <number>', 'of the random disasters; by default a new one', wholeNumber)
  .option(
    '--seconds <number>',
    'run the suite whose turn it is, then those that fit into this time',
    wholeNumber,
  )
  .option('--turn <number>', 'with --seconds; by default the number of commits', wholeNumber)
  .option('--plan', 'only print which suites would run')
  .option('--passed <number>', 'add tests that passed earlier to the last line', wholeNumber)
  .addOption(afterOption)
  .parse();
const options = command.opts<{
  seed?: number;
  seconds?: number;
  passed?: number;
  after?: Earlier;
  turn?: number;
  plan?: true;
}>();
const { seed = randomInt(1, 2 ** 31), seconds = Number.POSITIVE_INFINITY, passed = 0 } = options;

const { possible, leftOut } = await whatCanRun(named(longSuites(seed), command.args));
// A suite that was asked for by name must not pass without running.
if (command.args.length > 0 && leftOut.length > 0)
  command.error(leftOut.map(({ name, lack }) => `The suite ${name} needs ${lack}.`).join('\n'));
const turn = options.turn ?? Number(await git('rev-list', '--count', 'HEAD'));
const suites = Number.isFinite(seconds)
  ? inOrderOfUrgency(possible, await recentlyChanged(), turn)
  : possible;

const names = (some: readonly Suite[]): string => some.map(({ name }) => name).join(', ');
if (Number.isFinite(seconds)) console.log(`Turn ${turn}: ${names(suitesOfTurn(possible, turn))}.`);
if (options.plan) {
  console.log(`If each takes its usual time, these run: ${names(planned(suites, seconds))}.`);
  console.log(`They are tried in this order: ${names(suites)}.`);
  process.exit(0);
}

const results: Counts[] = [{ passed, failed: 0, skipped: 0, failures: [], slowest: [] }];
results.push(await runSuite({ name: 'build', needs: [], runs: [build] }));
const noTime = new Set(suites);
for (const suite of whileTimeLasts(suites, () => seconds - process.uptime())) {
  noTime.delete(suite);
  console.log(
    `...    ${suite.name}, about ${suite.minutes} min${suite.name.endsWith('random') ? `, --seed ${seed}` : ''}`,
  );
  results.push(await runSuite(suite));
}
if (noTime.size > 0) console.log(`No time was left for: ${names([...noTime])}.`);
finish(results, leftOut, options.after);
