import { MinimeError } from '../../../src/contract/errors.ts';
import type { Boot, Machine } from './machine.ts';
import type { World } from './world.ts';

/** No message is on its way for longer than this, which exceeds the time limit of every call. */
export const latestMs = 25_000;

const mishaps = ['request lost', 'answer lost', 'request late', 'answer late', 'repeated'] as const;

interface Call<T> {
  from: Machine;
  to: string;
  what: string;
  timeoutMs: number;
  /** Runs the handler. */
  answer: (boot: Boot) => Promise<T>;
}

/** Carries a call to another host and its answer back. A request may arrive after its caller has given up. */
export function carry<T>(world: World, { from, to, what, timeoutMs, answer }: Call<T>): Promise<T> {
  const { clock, dice } = world;
  const mishap = dice.chance(world.badCalls) ? dice.pick(mishaps) : undefined;
  if (mishap !== undefined) world.note(`  ${from.name} > ${to} ${what}: ${mishap}`);
  const quickMs = 1 + 40 * dice.fraction();
  const delayMs = (isLate: boolean): number => (isLate ? latestMs * dice.fraction() ** 2 : quickMs);
  return new Promise((resolve, reject) => {
    const silence = (): void =>
      reject(new MinimeError({ kind: 'unreachable', message: `${to} does not answer.` }));
    // A broken connection often shows long before the time limit.
    const limit = clock.after(mishap !== undefined && dice.chance(0.3) ? 100 : timeoutMs, silence);
    const deliver = (): void => {
      const target = world.machines.find(({ name }) => name === to);
      if (target?.boot === undefined || target.isDeaf || target.isSplitOff !== from.isSplitOff) {
        clock.after(2000, silence);
        return;
      }
      const reply = (settle: () => void): void => {
        if (mishap === 'answer lost') return;
        clock.after(delayMs(mishap === 'answer late'), () => {
          limit.cancel();
          settle();
        });
      };
      answer(target.boot).then(
        (result) => reply(() => resolve(result)),
        (error: Error) => reply(() => reject(error)),
      );
    };
    if (mishap !== 'request lost') clock.after(delayMs(mishap === 'request late'), deliver);
    if (mishap === 'repeated') clock.after(delayMs(true), deliver);
  });
}
