import { type Board, boardSchema } from '../../../../contract/vmware/board.ts';
import type { KnownVmwareHost } from '../../../../contract/vmware/vmwareSettings.ts';
import { wholeNumberIn } from '../../../components/fields/typedNumber.ts';
import { board as words } from '../texts/failover.ts';

export type BoardForm = Record<keyof Board, string>;
export type BoardProblems = Partial<BoardForm>;

export const boardForm = (known: KnownVmwareHost['board']): BoardForm => ({
  ...{
    agent: known?.agent ?? 'fence_ipmilan',
    address: known?.address ?? '',
    port: String(known?.port ?? ''),
  },
  ...{ user: known?.user ?? '', password: '' },
  // Hardly any board still speaks IPMI 1.5, the agent's default.
  options: known === undefined ? 'lanplus=1' : (known.options ?? []).map((name) => `${name}=`).join(' '),
});

export function readBoard(form: BoardForm): { board: Board | undefined; problems: BoardProblems } {
  const pairs = (form.options.match(/\S+/g) ?? []).map(
    (word) => /^([^=]+)=(.+)$/.exec(word)?.slice(1) ?? ['', ''],
  );
  const { data, error } = boardSchema.safeParse({
    ...{ agent: form.agent.trim(), address: form.address.trim(), user: form.user, password: form.password },
    ...(form.port.trim() === '' ? {} : { port: wholeNumberIn(form.port) }),
    ...(pairs.length === 0 ? {} : { options: Object.fromEntries(pairs) }),
  });
  const plain: BoardProblems = { port: words.portProblem, options: words.optionsProblem };
  const problems: BoardProblems = {};
  for (const { path, message } of error?.issues ?? []) {
    const field = path[0] as keyof Board;
    problems[field] = plain[field] ?? message;
  }
  return { board: data, problems };
}
