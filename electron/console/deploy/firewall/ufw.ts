import { outputUnless } from '../facts/answers.ts';
import type { Probe } from '../facts/probe.ts';
import { openingOf, type Rule, type RuleList, rangeOf } from './rules.ts';

const NOT_FOUND = 127;
const MARK = 'Minime cluster';
/** ufw replaces a rule that differs only in its action, logging or comment. So these count too, as the admin's. */
const RULE =
  /^ufw (?<action>\w+(?: log\S*)?) from (?<source>[\da-f.:]+) to any port (?<first>\d{1,5})(?::(?<last>\d{1,5}))? proto (?<protocol>tcp|udp)(?: comment '(?<comment>.*)')?$/gm;

/** Empty if ufw is not installed. */
export async function ufwLists(probe: Probe): Promise<RuleList[]> {
  const status = await outputUnless(probe, NOT_FOUND, ['ufw', 'status']);
  if (status === undefined) return [];
  return [
    {
      id: 'ufw',
      title: 'ufw',
      isActive: status.startsWith('Status: active'),
      read: async (now) => rulesIn(await now.output('ufw', 'show', 'added')),
      rulesFor: (opening) => [{ ...opening, isOurs: true }],
      commands: (change, rules) =>
        rules.map(
          (rule) =>
            `ufw ${change === 'add' ? '' : 'delete '}allow from ${rule.source} to any port ${rangeOf(rule, ':')} proto ${rule.protocol} comment '${MARK}'`,
        ),
    },
  ];
}

const rulesIn = (text: string): Rule[] =>
  [...text.matchAll(RULE)].map(({ groups = {} }) => ({
    ...openingOf(groups),
    isOurs: groups.action === 'allow' && groups.comment === MARK,
  }));
