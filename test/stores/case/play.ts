import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { routeFiles } from '../../../src/host/util/files.ts';
import { Dice } from '../../site-disasters/case/dice.ts';
import { filesRoot } from '../world/files.ts';
import { latestMs } from '../world/network.ts';
import { World } from '../world/world.ts';
import { answerQuestions, boot, haveCaughtUp, lookEveryMs } from './agent.ts';
import { change, mount, release } from './diskWork.ts';
import { order, read, vms } from './entryWork.ts';
import { homesOf, upsets, work } from './steps.ts';
import { type Tally, Trial } from './trial.ts';

export interface Outcome {
  wrong: string[];
  log: string[];
  /** The work that was tried while the faults lasted. */
  tally: Tally;
}

const stepsPerCase = 50;

/** Plays one case. The same seed and number give the same log. */
export async function play(seed: number, number: number): Promise<Outcome> {
  const dice = new Dice(`${seed} ${number}`);
  const world = new World(dice, dice.chance(0.8));
  const trial = new Trial(world);
  world.onQuestion = (asked) => answerQuestions(trial, asked);
  const patches = [routeFiles(filesRoot, trial.programs.files), repeatableUuids()];
  try {
    await world.clock.until(withFaults(trial));
    const tally = structuredClone(trial.tally);
    if (trial.wrong.length === 0) await world.clock.until(afterFaults(trial));
    return { wrong: trial.wrong, log: world.log, tally };
  } finally {
    for (const { life } of world.boots) life.end();
    for (const patch of patches) patch.stop();
  }
}

async function withFaults(trial: Trial): Promise<void> {
  const { world } = trial;
  const { dice, clock } = world;
  const machines = Array.from({ length: dice.pick([1, 2, 2, 2, 3, 3, 3, 4, 5]) }, () => world.add());
  for (const machine of machines) boot(trial, machine);
  await clock.sleep(2 * lookEveryMs);
  world.badCalls = dice.pick([0, 0.03, 0.1, 0.25]);
  world.note(`bad calls: ${world.badCalls}; shares nothing: ${world.sharesNothing}`);
  // Each case has favourite faults, so that one kind also comes several times in a row.
  const steps = [
    ...work,
    ...upsets.map((step) => ({ ...step, weight: step.weight * dice.pick([0, 1, 1, 3]) })),
  ];
  for (let left = stepsPerCase; left > 0 && trial.wrong.length === 0; left--) {
    await clock.sleep(dice.pick([0, 10, 50, 300, 1000, 3000, 8000]));
    await dice.pick(steps, ({ weight }) => weight).take(trial, dice.pick(world.machines));
  }
  await trial.idle();
}

/** Ends all faults but the wrong clocks. All work must then succeed, on every host. */
async function afterFaults(trial: Trial): Promise<void> {
  const { world } = trial;
  const must = async (what: string, isSo: Promise<boolean>): Promise<void> => {
    if (!(await isSo)) trial.fail(`After the faults, ${what}`);
  };
  world.note('the faults end');
  world.badCalls = 0;
  for (const machine of world.machines)
    Object.assign(machine, { isFull: false, isDeaf: false, isSplitOff: false });
  for (const each of world.boots) each.doom = undefined;
  for (const machine of world.machines) if (machine.boot === undefined) boot(trial, machine);
  world.agree();
  await world.clock.sleep(latestMs + 2 * lookEveryMs);
  await trial.idle();
  for (const each of world.boots) for (const vm of vms) await must('a read fails', read(trial, each, vm));
  for (const vm of vms) await must('an order fails', order(trial, world.dice.pick(world.boots), vm));
  for (const home of homesOf(trial)) {
    const holder = world.dice.pick(world.boots);
    await must('an unmount fails', release(trial, home));
    await must('a mount fails', mount(trial, holder, home));
    await must('a commit fails', change(trial, holder, home));
  }
  // A mount that has failed leaves a promise, for which a mirror refuses to fetch until the next mount.
  for (let looks = 0; looks < 2 && !(await haveCaughtUp(trial)); looks++)
    await world.clock.sleep(lookEveryMs);
  await must('a host does not catch up', haveCaughtUp(trial));
}

/** Until stopped, `randomUUID` returns the same series in each case, because it breaks ties of ballots. */
function repeatableUuids(): { stop(): void } {
  const use = (randomUUID: () => string): void => {
    Object.assign(crypto, { randomUUID });
    syncBuiltinESMExports();
  };
  const { randomUUID: real } = crypto;
  let count = 0;
  use(() => {
    const scattered = Math.imul(++count, 0x9e3779b1) >>> 0;
    return `${scattered.toString(16).padStart(8, '0')}-0000-4000-8000-000000000000`;
  });
  return { stop: () => use(real) };
}
