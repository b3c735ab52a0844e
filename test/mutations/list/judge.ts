import type { Rule } from '../../site-disasters/judge/verdict.ts';
import type { Mutation } from '../mutation.ts';

const down = 'down-although-it-could-run';
const restored = 'local; 1s kill n3; 30s restore web n1 shared no newest; done boot n3';

/** For some changes that a test catches: a sequence in which the judge of whole sites must notice them too. */
const sequences: [name: string, rule: Rule, sequence: string][] = [
  ['start-by-failover', down, 'local; 1s reset n3'],
  ['start-by-admin', 'done-without-effect', 'plain; 1s shut-down web n3; done start web n3'],
  ['start-after-restore', down, 'local; 1s kill n3; 70s restore web n1 shared when-complete newest'],
  ['autostart-on-kvm', down, 'autostart; 1s remove-host n3'],
  ['esxi-start-by-failover', down, 'esxi protected; 1s kill e1'],
  ['esxi-start-on-kvm', down, 'esxi local protected boards to-kvm; 1s kill e1'],
  ['esxi-start-replica', down, 'esxi local protected boards replica; 1s kill e1'],
  [
    'restart-after-crash',
    down,
    'plain; 1s reset n3; 30s blackout; 45s blackout; 70s try-again web; 700s vm-crashes web n1',
  ],
  [
    'start-in-maintenance',
    'forbidden-start',
    'local; 1s kill n3; 30s restore web n1 shared when-complete newest; 3s maintenance n1',
  ],
  ['outdated-copy', 'outdated-start', `${restored}; 30s start web n3`],
  [
    'pledge-heard',
    'runs-twice',
    'replica local shares-nothing; 1s stop-engine n3; 3s split n3; 0s reset n1; 0s reset n2; 70s sync n1',
  ],
  [
    'loss-limit',
    'writes-lost',
    'replica local; 1s disk-full n1; 0s disk-full n2; 150s kill n3; 0s mend disk-full n1; 0s mend disk-full n2',
  ],
];

export const judgedToo = (mutations: readonly Mutation[]): Mutation[] =>
  sequences.map(([name, rule, sequence]) => {
    const mutation = mutations.find((each) => each.name === name);
    if (mutation === undefined) throw new Error(`No mutation is called ${name}.`);
    return { ...mutation, name: `judge-${name}`, caughtBy: { sequence, rule } };
  });
