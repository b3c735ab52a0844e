import type { PowerAction } from '../../../contract/vm/vmPower.ts';
import { memoize } from '../../../health/site/memoize.ts';
import type { ConsoleState } from '../state.ts';

/** The power actions that this console is carrying out now, by uuid of the VM. */
export const selectVmActions = memoize(
  [(state: ConsoleState) => state.operations] as const,
  (operations): ReadonlyMap<string, PowerAction> =>
    new Map(
      operations.flatMap(({ action, endedAt, steps }) =>
        action === undefined || endedAt !== undefined
          ? []
          : steps.filter(({ state }) => state === 'running').map(({ id }) => [id, action] as const),
      ),
    ),
);
