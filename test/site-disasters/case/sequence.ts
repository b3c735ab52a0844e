/** A case, as it is printed and replayed: `local autostart; 0s kill n3; 40s restore web n1 shared at-once newest`. */
export interface Sequence {
  /** How the site differs from the plainest one: see `traits.ts`. */
  traits: readonly string[];
  steps: readonly Step[];
}

export interface Step {
  /** What comes before it. `40s`: seconds. `3e`: so many events of the world. `done`: the end of all orders. */
  wait: string;
  action: string;
  given: readonly string[];
}

export const textOf = ({ traits, steps }: Sequence): string =>
  [traits, ...steps.map(({ wait, action, given }) => [wait, action, ...given])]
    .map((words) => words.join(' ') || 'plain')
    .join('; ');

export function parseSequence(text: string): Sequence {
  const [traits = [], ...steps] = text.split(';').map((part) => part.trim().split(/\s+/));
  return {
    traits: traits.filter((trait) => trait !== 'plain'),
    steps: steps.map(([wait = '', action = '', ...given]) => {
      if (!/^(\d+[se]|done)$/.test(wait))
        throw new Error(`A step begins like 40s, 3e or done, not "${wait}".`);
      return { wait, action, given };
    }),
  };
}

const without = <T>(all: readonly T[], index: number): T[] => all.filter((_, at) => at !== index);

/** Leaves out every step and trait without which it still fails. */
export async function shrink(
  sequence: Sequence,
  fails: (smaller: Sequence) => Promise<boolean>,
): Promise<Sequence> {
  let best = sequence;
  const attempt = async (change: Partial<Sequence>): Promise<boolean> => {
    const smaller = { ...best, ...change };
    if (await fails(smaller)) best = smaller;
    return best === smaller;
  };
  for (let before: Sequence | undefined; before?.steps.length !== best.steps.length;) {
    before = best;
    for (let index = best.steps.length - 1; index >= 0; index--) {
      const steps = without(best.steps, index);
      const wait = best.steps[index]?.wait ?? '';
      if ((await attempt({ steps })) || index === steps.length) continue;
      // Perhaps only the time before it matters.
      await attempt({ steps: steps.map((step, at) => (at === index ? { ...step, wait } : step)) });
    }
    for (let index = best.traits.length - 1; index >= 0; index--)
      await attempt({ traits: without(best.traits, index) });
  }
  return best;
}

/** The action of a step that only waits. */
export const nothing = 'nothing';
