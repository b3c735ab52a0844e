import { Command } from 'commander';
import { provide } from './needs.ts';
import { runSuite } from './runSuite.ts';
import { build, busySteps, labImage, timedSteps } from './suites.ts';
import { finish, named, whatCanRun } from './summary.ts';
import type { Counts } from './vitestReport.ts';

/** `npm test`. Work that needs the processor comes first, and has ended before any test that needs real time begins. */

const steps = [...busySteps, ...timedSteps];
/** The step that has taken the place of each group of earlier releases. */
const formerGroups = new Map(Object.entries({ unit: 'logic', sshd: 'system', e2e: 'browser', lab: 'hosts' }));
const command = new Command('npm test --')
  .argument('[steps...]', `only these: ${steps.map(({ name }) => name).join(', ')}`)
  .option(
    '--only <groups...>',
    `the same, also by their former names: ${[...formerGroups.keys()].join(', ')}`,
  )
  .parse();
const { only = [] } = command.opts<{ only?: string[] }>();
const args = [...command.args, ...only.map((group) => formerGroups.get(group) ?? group)];
const { possible, leftOut } = await whatCanRun(named(steps, args));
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

const busy = possible.filter((step) => busySteps.includes(step));
if (timed.length > 0 && !busy.some(({ runs }) => runs.includes(build)))
  busy.push({ name: 'build', needs: [], runs: [build] });
const results = (await Promise.all([prepare(), ...busy.map(runSuite)])).flat();
for (const step of timed) results.push(await runSuite(step));
finish(results, leftOut);
