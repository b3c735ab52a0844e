import { Command, Option } from 'commander';
import { provide } from './needs.ts';
import { runSuite } from './runSuite.ts';
import { busySteps, groups, labImage, quickSteps, stepsNamedBy, timedSteps } from './steps.ts';
import { build } from './suites.ts';
import { afterOption, type Earlier, finish, named, whatCanRun } from './summary.ts';
import type { Counts } from './vitestReport.ts';

/*
 * `npm test` and `npm run test:all`. Work that needs the processor comes first, and has ended before any test that needs
 * real time begins.
 */

const steps = [...quickSteps, ...busySteps, ...timedSteps];
const command = new Command('npm test --')
  .argument('[steps...]', `only these: ${[...steps.map(({ name }) => name), ...groups.keys()].join(', ')}`)
  .option('--only <steps...>', 'the same')
  .addOption(afterOption)
  .addOption(new Option('--all').hideHelp())
  .parse();
const { only = [], all = false, after } = command.opts<{ only?: string[]; all?: true; after?: Earlier }>();
const { possible, leftOut } = await whatCanRun(named(steps, stepsNamedBy([...command.args, ...only], all)));
const timed = possible.filter((step) => timedSteps.includes(step));

/** Downloads and installations mostly wait, so they begin at once. */
async function prepare(): Promise<Counts[]> {
  const needs = timed.flatMap((step) => step.needs);
  // A step whose packages cannot be installed tries again, and reports the error.
  const install = (some: typeof needs): Promise<void> => provide(some).catch(() => undefined);
  if (!needs.includes('lab')) return await install(needs).then(() => []);
  await install(['lab']);
  const image = runSuite({ name: 'image of the hosts', needs: [], runs: [labImage] });
  await install(needs);
  return [await image];
}

const busy = possible.filter((step) => !timedSteps.includes(step));
if (timed.length > 0 && !busy.some(({ runs }) => runs.includes(build)))
  busy.push({ name: 'build', needs: [], runs: [build] });
const results: Counts[] = [];
const prepared = prepare();
for (const step of busy) results.push(await runSuite(step));
results.push(...(await prepared));
for (const step of timed) results.push(await runSuite(step));
finish(results, leftOut, after);
