import type { Dice } from '../case/dice.ts';
import { nothing, type Step } from '../case/sequence.ts';
import type { Judge } from '../judge/judge.ts';
import type { Actions } from './action.ts';
import { backupOrders } from './backupOrders.ts';
import { copyOrders } from './copyOrders.ts';
import { dataDiskFaults } from './dataDiskFaults.ts';
import { faults } from './faults.ts';
import { guestFaults } from './guestFaults.ts';
import { hostOrders } from './hostOrders.ts';
import { replicaOrders } from './replicaOrders.ts';
import { routineOrders } from './routineOrders.ts';
import { duringUpdate, updateOrders } from './updateOrders.ts';
import { vmOrders } from './vmOrders.ts';
import { vmwareOrders } from './vmwareOrders.ts';

export const actions: Actions = {
  ...faults,
  ...dataDiskFaults,
  ...guestFaults,
  ...vmOrders,
  ...backupOrders,
  ...vmwareOrders,
  ...hostOrders,
  ...copyOrders,
  ...replicaOrders,
  ...routineOrders,
  ...updateOrders,
};

/** Where the steps of a case come from. What a step does is chosen after its wait, among what is possible then. */
export type Script = { wait: (judge: Judge) => string; choose: (judge: Judge) => Omit<Step, 'wait'> }[];

/** A site can be in a state in which no action is possible. After this many picks, the step is only its wait. */
const mostTries = 10_000;

export function drawScript(dice: Dice): Script {
  // Each case has favourites, so that rare actions also meet each other.
  const liked = Object.entries(actions).map(([name, action]) => ({
    ...action,
    name,
    liking: dice.pick([0.2, 1, 1, 3]),
  }));
  // An order must succeed only on a calm site, so some admins do one thing at a time, and let each fault pass first.
  const isPatient = dice.chance(0.25);
  const wait = ({ orders, scene, awaitsSafeOrder }: Judge): string => {
    if (isPatient && (orders.size > 0 || awaitsSafeOrder)) return 'done';
    if (isPatient && !scene.isCalm && scene.troubles.size === 0) return '70s';
    if (orders.size > 0 && dice.chance(0.45)) return 'done';
    if (dice.chance(0.25)) return `${dice.pick([1, 1, 2, 3, 4, 6, 9])}e`;
    return `${dice.pick([0, 1, 3, 7, 12, 20, 30, 30, 45, 45, 70, 70])}s`;
  };
  const choose = (judge: Judge): Omit<Step, 'wait'> => {
    const web = judge.vm('web');
    const near = new Set(['web', ...web.definedOn]);
    for (let tries = 0; tries < mostTries; tries++) {
      const { name, choices } = dice.pick(
        liked,
        ({ weight, liking }) => liking * (typeof weight === 'number' ? weight : weight(judge)),
      );
      const possible = judge.update.isOpen && !duringUpdate.includes(name) ? [] : choices(judge);
      if (possible.length > 0)
        return { action: name, given: dice.pick(possible, ([first = '']) => (near.has(first) ? 4 : 1)) };
    }
    return { action: nothing, given: [] };
  };
  return Array.from({ length: dice.pick([4, 6, 8, 10, 14]) }, () => ({ wait, choose }));
}
