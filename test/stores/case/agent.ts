import { onlineMembers } from '../../../src/host/cluster/survey/members.ts';
import { EngineQuestions } from '../../../src/host/cluster/survey/throughEngine.ts';
import { CatchUpWatch } from '../../../src/host/store/catchUp.ts';
import { MembersWatch } from '../../../src/host/store/pledging.ts';
import { epochsOf } from '../../../src/host/store/register/entryFiles.ts';
import { isCurrent, isUnchecked } from '../../../src/host/store/voters.ts';
import type { Boot, Machine } from '../world/machine.ts';
import type { Program } from '../world/programs.ts';
import type { Trial } from './trial.ts';

export const lookEveryMs = 10_000;

/** Runs the agent's watches of both stores. Like systemd, it restarts an agent that was killed. */
function startAgent(trial: Trial, boot: Boot): void {
  const agent = async ({ host }: Program): Promise<void> => {
    const loop = async (look: () => Promise<unknown>): Promise<void> => {
      for (;;) {
        await look().catch((error: unknown) =>
          trial.mustBeExpected(`The agent of ${boot.machine.name}`, error),
        );
        await host.clock.sleep(lookEveryMs);
      }
    };
    const catchUp = new CatchUpWatch(host);
    const disks = new MembersWatch(host);
    await Promise.all([
      loop(async () => {
        await catchUp.begin();
        await catchUp.look(await onlineMembers(host.engine));
        boot.hasBeenCurrent ||= await isCurrent(host);
      }),
      loop(() => disks.look()),
    ]);
  };
  trial.programs.run(boot, agent).catch(() => {
    trial.world.clock.after(1000, () => boot.life.over || startAgent(trial, boot));
  });
}

/** Boots a machine. Its agent starts at once, and Corosync finds the other hosts a little later. */
export function boot(trial: Trial, machine: Machine): void {
  const { world } = trial;
  // The others must have noticed that the last boot has ended.
  world.agree();
  startAgent(trial, world.powerOn(machine));
  world.agreeIn(100 + 1000 * world.dice.fraction());
}

/** True if each of these machines runs, and has caught up. */
export async function haveCaughtUp(trial: Trial, machines = trial.world.machines): Promise<boolean> {
  const ask = async ({ host }: Program): Promise<boolean> =>
    (await isCurrent(host)) && !(await isUnchecked(host));
  for (const { boot: on } of machines)
    if (on === undefined || !(await trial.programs.run(on, ask).catch(() => false))) return false;
  return true;
}

/** Answers the questions that other hosts have asked through the CIB. */
export function answerQuestions(trial: Trial, asked: Boot): void {
  trial.programs
    .run(asked, ({ host }) => new EngineQuestions(host, (uuids) => epochsOf(host, uuids)).look())
    .catch((error: unknown) => trial.mustBeExpected(`The agent of ${asked.machine.name}`, error));
}
