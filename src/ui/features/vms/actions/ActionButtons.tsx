import { Button } from '@patternfly/react-core';
import { useSettled } from '../../../components/useSettled.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { selectVmActions } from '../../../store/selectors/vmActions.ts';
import { type ShownVm } from '../rows/shownVm.ts';
import { offeredActions } from './targets.ts';
import { actionLabel, useAct } from './VmActions.tsx';

/** Actions on one VM, as buttons in its details. */
export function ActionButtons({ row }: { row: ShownVm }) {
  const act = useAct();
  const doing = useConsole(selectVmActions);
  const offered = act === null ? [] : offeredActions([row], doing);
  // "Shut down" takes the place of "Start" as soon as the VM runs.
  const isSettled = useSettled(offered.map(({ action }) => action).join());
  if (offered.length === 0) return null;
  return (
    <div className="mm-finding-buttons">
      {offered.map((wanted) => (
        <Button
          key={wanted.action}
          size="sm"
          variant="secondary"
          isDanger={wanted.action === 'force-off'}
          isDisabled={!isSettled || wanted.whyNot !== undefined}
          onClick={() => act?.(wanted)}
        >
          {actionLabel(wanted)}
          {wanted.whyNot && ` (${wanted.whyNot})`}
        </Button>
      ))}
    </div>
  );
}
