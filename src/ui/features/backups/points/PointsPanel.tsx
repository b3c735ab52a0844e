import { ToggleGroup, ToggleGroupItem } from '@patternfly/react-core';
import type { Retention } from '../../../../contract/backups/backup.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { retentionWord } from '../backupWords.ts';
import { texts } from '../texts/index.ts';
import type { PointActions } from './PointButtons.tsx';
import { PointsTable } from './PointsTable.tsx';
import { PointDetails } from './timeline/PointDetails.tsx';
import { TimeLine } from './timeline/TimeLine.tsx';
import { bestOf, rulesThatKeep, type Slot } from './timeline/timeLine.ts';
import type { PointsOfVm } from './timeline/useScreen.ts';

const words = texts.timeLine;

export interface PointsView {
  kind: 'timeLine' | 'list';
  /** Name of the restore point that the admin has selected. */
  point: string | null;
}

interface PointsPanelProps {
  vm: string;
  /** Oldest first; at least one. */
  slots: readonly Slot[];
  /** Undefined if no job backs up this VM. */
  retention: Retention | undefined;
  of: PointsOfVm;
  actions: PointActions;
  /** Kept outside: the panel goes away while no host can be asked. */
  view: PointsView;
  setView: (view: PointsView) => void;
}

/** The restore points of a VM, on a timeline or as a list. */
export function PointsPanel(props: PointsPanelProps) {
  const { vm, slots, retention, of, actions, view, setView } = props;
  // Until the admin selects one, the best one is shown, also after the next backup.
  const chosen = slots.find((slot) => slot.name === view.point) ?? bestOf(slots);
  const rules = rulesThatKeep(
    slots.flatMap(({ point }) => point ?? []),
    retention,
  );
  if (chosen === undefined) return null;
  return (
    <Panel
      title={words.title}
      summary={
        <span className="mm-dim">
          {words.count(slots.length, retention === undefined ? undefined : retentionWord(retention))}
        </span>
      }
      actions={
        <ToggleGroup aria-label={words.view} isCompact>
          {(['timeLine', 'list'] as const).map((each) => (
            <ToggleGroupItem
              key={each}
              text={words.views[each]}
              isSelected={view.kind === each}
              onChange={() => setView({ ...view, kind: each })}
            />
          ))}
        </ToggleGroup>
      }
    >
      {view.kind === 'list' ? (
        <PointsTable label={texts.points.title(vm)} slots={slots} actions={actions} />
      ) : (
        <>
          <TimeLine
            slots={slots}
            retention={retention}
            chosen={chosen}
            choose={(slot) => setView({ ...view, point: slot.name })}
          />
          <PointDetails
            vm={vm}
            slot={chosen}
            rules={retention === undefined ? undefined : rules.get(chosen.name)}
            of={of}
            actions={actions}
          />
        </>
      )}
    </Panel>
  );
}
