import type { Machine } from '../world/machine.ts';
import { detectionMs } from '../world/world.ts';
import { boot } from './agent.ts';
import { change, mount, release } from './diskWork.ts';
import { order, read, vms } from './entryWork.ts';
import { join, remove, shrink } from './membership.ts';
import type { Trial } from './trial.ts';

/** A step is given a machine at random. The next step waits only for a promise that this one returns. */
export interface Step {
  weight: number;
  take: (trial: Trial, machine: Machine) => unknown;
}

/** Returns the homes whose disks are used. A few are enough, and let the work on each one meet. */
export const homesOf = ({ world }: Trial): string[] =>
  world.sharesNothing && world.machines.length > 1 ? world.names.slice(0, 2) : [];

function toggle({ world }: Trial, machine: Machine, fault: 'isFull' | 'isDeaf' | 'isSplitOff'): void {
  machine[fault] = !machine[fault];
  world.note(`${machine.name} ${fault}: ${machine[fault]}`);
}

/** Begins a fault, or ends it on a machine that has it. A cluster in ruins would test little. */
function alternate(trial: Trial, machine: Machine, fault: 'isFull' | 'isDeaf' | 'isSplitOff'): void {
  const broken = trial.world.machines.find((each) => each[fault]);
  toggle(trial, broken !== undefined && trial.world.dice.chance(0.8) ? broken : machine, fault);
}

function useDisk(trial: Trial, { boot: on }: Machine, movesIt: boolean): void {
  const { world } = trial;
  const homes = homesOf(trial);
  if (homes.length === 0) return;
  const home = world.dice.pick(homes);
  const holders = world.boots.filter(({ mounts }) => mounts.has(home));
  if (!movesIt && holders.length > 0) {
    void change(trial, world.dice.pick(holders), home);
    return;
  }
  const released = world.dice.chance(0.7) ? release(trial, home) : Promise.resolve();
  void released.then(
    () => on !== undefined && world.hasQuorum(on) && homesOf(trial).includes(home) && mount(trial, on, home),
  );
}

export const work: readonly Step[] = [
  { weight: 10, take: (trial, { boot: on }) => on && void order(trial, on, trial.world.dice.pick(vms)) },
  { weight: 16, take: (trial, { boot: on }) => on && void read(trial, on, trial.world.dice.pick(vms)) },
  { weight: 16, take: (trial, machine) => useDisk(trial, machine, false) },
  { weight: 8, take: (trial, machine) => useDisk(trial, machine, true) },
  {
    weight: 10,
    take: (trial) => {
      const off = trial.world.machines.filter((machine) => machine.boot === undefined);
      if (off.length > 0) boot(trial, trial.world.dice.pick(off));
    },
  },
];

export const upsets: readonly Step[] = [
  { weight: 2, take: ({ world }, machine) => machine.boot && world.crash(machine) },
  {
    weight: 4,
    take: ({ world: { dice } }, { boot: on }) => {
      if (on !== undefined)
        on.doom = {
          steps: Math.floor(30 * dice.fraction()),
          ends: dice.pick(['machine', 'program'] as const),
        };
    },
  },
  { weight: 3, take: (trial, machine) => alternate(trial, machine, 'isFull') },
  { weight: 3, take: (trial, machine) => alternate(trial, machine, 'isDeaf') },
  {
    weight: 3,
    take: (trial, machine) => {
      if (trial.world.machines.length < 3) return;
      alternate(trial, machine, 'isSplitOff');
      trial.world.agreeIn(detectionMs);
    },
  },
  {
    weight: 2,
    take: ({ world }, { name, wallClock }) => {
      const backS = world.dice.pick([2, 60, 7200]);
      world.note(`the clock of ${name} is set back by ${backS} s`);
      wallClock.setBack(world.clock.now(), backS * 1000);
    },
  },
  { weight: 2, take: join },
  { weight: 2, take: remove },
  { weight: 0.5, take: shrink },
];
