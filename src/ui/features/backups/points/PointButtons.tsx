import { Button } from '@patternfly/react-core';
import type { PointView } from '../../../../contract/backups/backupWork.ts';
import { minuteMs } from '../../../../util/units.ts';
import { ActionMenu } from '../../../components/ActionMenu.tsx';
import { CellAction } from '../../../components/lists/CellAction.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { texts } from '../texts/index.ts';

const words = texts.point;

/** What can be done with a restore point. */
export interface PointActions {
  restore: (point: PointView) => void;
  files: (point: PointView) => void;
  verify: (point: PointView) => void;
  testBoot: (point: PointView) => void;
  showScreen: (point: PointView) => void;
  keep: (point: PointView) => void;
  /** Undefined in a vault, where only the date of a point counts. */
  remove: ((point: Pick<PointView, 'name' | 'at'>) => void) | undefined;
}

const inList = { variant: 'link', isInline: true } as const;

interface PointButtonsProps {
  point: PointView;
  actions: PointActions;
  /** True if this is the restore point that the screen is about, rather than one in a list. */
  isProminent?: boolean;
}

export function PointButtons({ point, actions, isProminent = false }: PointButtonsProps) {
  const moment = momentWord(point.at, useNow(minuteMs));
  return (
    <div className="mm-cell-actions">
      <Button
        {...(isProminent ? { variant: 'primary' } : inList)}
        aria-label={words.restoreOf(moment)}
        onClick={() => actions.restore(point)}
      >
        {words.restore}
      </Button>
      <Button
        {...(isProminent ? { variant: 'secondary' } : inList)}
        aria-label={words.filesOf(moment)}
        onClick={() => actions.files(point)}
      >
        {words.files}
      </Button>
      <ActionMenu
        label={words.more(moment)}
        items={[
          { label: words.verify, onClick: () => actions.verify(point) },
          { label: words.testBoot, onClick: () => actions.testBoot(point) },
          ...(actions.remove === undefined
            ? []
            : [
                { label: point.kept ? words.keepNoLonger : words.keep, onClick: () => actions.keep(point) },
                { label: words.deleteInMenu, isDanger: true, onClick: () => actions.remove?.(point) },
              ]),
        ]}
      />
    </div>
  );
}

export const DeleteButton = ({ moment, onClick }: { moment: string; onClick: () => void }) => (
  <CellAction text={words.delete} label={words.deleteOf(moment)} isDanger onClick={onClick} />
);
