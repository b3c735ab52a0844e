import { catchUpBeforeRemoval } from '../../../src/host/store/catchUp.ts';
import { forgetMirror, mirrorsFolder } from '../../../src/host/store/mirrors/mirrorFiles.ts';
import { rm } from '../../../src/host/util/files.ts';
import type { Machine } from '../world/machine.ts';
import { latestMs } from '../world/network.ts';
import type { World } from '../world/world.ts';
import { boot, haveCaughtUp, lookEveryMs } from './agent.ts';
import { release } from './diskWork.ts';
import type { Trial } from './trial.ts';

/* These functions change the hosts of a cluster in the steps of `src/embedded/testing/membership.ts`. */

const haveQuorum = (world: World, machines: readonly Machine[]): boolean =>
  machines.every(
    (machine) => machine.boot !== undefined && !machine.isSplitOff && world.hasQuorum(machine.boot),
  );

/** Adds one host to a cluster, or makes a cluster of a single host. */
export async function join(trial: Trial): Promise<void> {
  const { world } = trial;
  const { length } = world.machines;
  if (length === 5 || (length === 4 && world.wasResized) || !haveQuorum(world, world.machines)) return;
  if (world.machines.some(({ isDeaf }) => isDeaf) || !(await haveCaughtUp(trial))) return;
  const count = length === 1 ? world.dice.pick([1, 2, 3]) : 1;
  if (count > 1) for (const each of world.boots) each.doom = undefined;
  world.wasResized = true;
  const added = Array.from({ length: count }, () => world.add());
  world.note(`the cluster grows to ${world.names.join(' ')}`);
  for (const machine of added) boot(trial, machine);
  // Several new hosts are a majority that knows nothing, so nothing else begins until they have caught up.
  while (count > 1 && !(await haveCaughtUp(trial, added))) await world.clock.sleep(lookEveryMs);
}

function keepOnly(world: World, remaining: Machine[]): void {
  for (const machine of world.machines) if (!remaining.includes(machine)) machine.boot?.life.end();
  world.machines = remaining;
  world.wasResized = true;
  world.note(`the cluster shrinks to ${world.names.join(' ')}`);
  world.agree();
}

/** Removes one host, which may be off. A step that fails ends the removal. */
export async function remove(trial: Trial): Promise<void> {
  const { world } = trial;
  const leaving = world.dice.pick(world.machines);
  const { name } = leaving;
  const remaining = world.machines.filter((machine) => machine !== leaving);
  if (remaining.length < 2 || !haveQuorum(world, remaining)) return;
  if (remaining.length === 2) {
    await trial.idle();
    // A host does not fetch a disk that it has mounted, although its own mirror may have missed a change.
    for (const home of world.names) if (!(await release(trial, home))) return;
  }
  for (const machine of remaining) {
    if (machine.boot === undefined) return;
    const hasFetched = await trial.attempt(machine.boot, 'keep-copies', `without ${name}`, ({ host }) =>
      catchUpBeforeRemoval(host, name, () => undefined),
    );
    if (!hasFetched) return;
  }
  await release(trial, name);
  if (!haveQuorum(world, remaining)) return;
  keepOnly(world, remaining);
  for (const each of world.sharesNothing ? world.boots : [])
    await trial.attempt(each, 'forget-disk', name, ({ host }) => forgetMirror(host, name, false));
}

/** Removes the cluster, and its quorum disks with it. One host goes on alone with the record of copies. */
export async function shrink(trial: Trial): Promise<void> {
  const { world } = trial;
  const kept = world.dice.pick(world.machines);
  const keeping = kept.boot;
  if (keeping === undefined || world.machines.length === 1 || !haveQuorum(world, world.machines)) return;
  await trial.idle();
  const silent: string[] = [];
  const hasFetched = await trial.attempt(keeping, 'keep-copies', 'of all', ({ host }) =>
    catchUpBeforeRemoval(host, undefined, (name) => silent.push(name)),
  );
  if (!hasFetched || silent.length > 0 || keeping.life.over) return;
  for (const home of world.names) trial.forget(home);
  keeping.mounts.clear();
  keeping.doom = undefined;
  keepOnly(world, [kept]);
  // A call that is still on its way must not bring a mirror back.
  await world.clock.sleep(latestMs);
  await trial.programs.run(keeping, async ({ host }) =>
    rm(await mirrorsFolder(host), { recursive: true, force: true }),
  );
}
