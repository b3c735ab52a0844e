import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import type { DiffLine } from '../model/orderDiff.ts';
import { texts } from '../texts/apply.ts';
import type { Priorities } from '../usePriorities.ts';

/**
 * The history of the cluster accepts this many lines. If there are more changes, the last line says how many.
 */
const MOST = 20;

function told(lines: readonly DiffLine[]): string[] {
  const all = lines.map(({ text }) => text);
  return all.length <= MOST ? all : [...all.slice(0, MOST - 1), texts.moreChanges(all.length - MOST + 1)];
}

/** Makes the draft the cluster's policy. Returns the outcome; an error is also kept in the state. */
export function useApply(
  clusterId: string | null,
  { draft, policy, actions }: Priorities,
  lines: readonly DiffLine[],
) {
  const call = useCall();
  return async (): Promise<'applied' | 'conflict' | 'failed'> => {
    if (clusterId === null) return 'failed';
    actions.setApply({ state: 'applying' });
    try {
      // The revision that the draft is based on. The hosts refuse the policy if another revision is in force.
      const sent = { ...policy, revision: draft.base.revision };
      const { revision } = await call('policy.set', { clusterId, policy: sent, changes: told(lines) });
      actions.finish({ ...policy, revision }, draft.steps.length);
      return 'applied';
    } catch (thrown) {
      actions.setApply({ state: 'failed', error: toErrorInfo(thrown) });
      return thrown instanceof MinimeError && thrown.kind === 'conflict' ? 'conflict' : 'failed';
    }
  };
}
