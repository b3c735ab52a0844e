import { Button, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { useState } from 'react';
import { maxExactBytes, type PointView } from '../../../../contract/backups/backupWork.ts';
import type { CallInput } from '../../../../contract/console-api/consoleApi.ts';
import { type ErrorInfo } from '../../../../contract/errors.ts';
import { formatBytes } from '../../../../util/words.ts';
import { ViewDialog } from '../../../components/dialogs/ViewDialog.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { ChangeMap } from './ChangeMap.tsx';
import { cut, move, type Part, zoom } from './zoom.ts';

const words = texts.changes;

interface ChangesDialogProps {
  vm: string;
  /** Oldest first. */
  points: readonly PointView[];
  of: VmPoints;
  close: () => void;
}

/** Where the disks of a VM changed, restore point by restore point. Zooms in down to single blocks. */
export function ChangesDialog({ vm, points, of, close }: ChangesDialogProps) {
  const now = useNow();
  const disks = points.at(-1)?.disks ?? [];
  const [target, setTarget] = useState(disks[0]?.target ?? '');
  const size = disks.find((disk) => disk.target === target)?.size ?? 1;
  const [part, setPart] = useState<Part>({ from: 0, to: size });
  const { rows, error } = useChanges(points, target, part, of);
  const isWhole = part.from === 0 && part.to === size;
  const choose = (wanted: string) => {
    setTarget(wanted);
    setPart({ from: 0, to: disks.find((disk) => disk.target === wanted)?.size ?? 1 });
  };
  return (
    <ViewDialog title={words.title(vm)} description={words.what} close={close}>
      <div className="mm-bar mm-changes-bar">
        <FormSelect
          className="mm-changes-disk"
          aria-label={words.disk}
          value={target}
          onChange={(_event, value) => choose(value)}
        >
          {disks.map((disk) => (
            <FormSelectOption key={disk.target} value={disk.target} label={disk.target} />
          ))}
        </FormSelect>
        <Button variant="secondary" onClick={() => setPart(zoom(part, 0.5, 1 / 4, size))}>
          {words.zoomIn}
        </Button>
        <Button variant="secondary" isDisabled={isWhole} onClick={() => setPart(zoom(part, 0.5, 4, size))}>
          {words.zoomOut}
        </Button>
        <Button
          variant="secondary"
          aria-label={words.towardsStart}
          isDisabled={part.from === 0}
          onClick={() => setPart(move(part, -0.5, size))}
        >
          ←
        </Button>
        <Button
          variant="secondary"
          aria-label={words.towardsEnd}
          isDisabled={part.to === size}
          onClick={() => setPart(move(part, 0.5, size))}
        >
          →
        </Button>
        <span className="mm-dim" role="status">
          {words.part(formatBytes(part.from), formatBytes(part.to), formatBytes(size))}
        </span>
      </div>
      {error === null ? null : <ErrorNotice error={error} />}
      <div className="mm-changes-lines">
        {rows.toReversed().map(({ point, changed }) => (
          <div key={point.name} className="mm-changes-line">
            <span>{momentWord(point.at, now)}</span>
            {/* The buttons above do the same by keyboard. */}
            {/* oxlint-disable-next-line jsx-a11y/click-events-have-key-events, jsx-a11y/no-static-element-interactions */}
            <div
              onClick={({ clientX, currentTarget }) => {
                const { left, width } = currentTarget.getBoundingClientRect();
                setPart(zoom(part, (clientX - left) / width, 1 / 4, size));
              }}
            >
              <ChangeMap disk={{ target, size: part.to - part.from, changed }} />
            </div>
          </div>
        ))}
      </div>
    </ViewDialog>
  );
}

type VmPoints = Pick<CallInput<'backups.changes'>, 'clusterId' | 'node' | 'folder' | 'vm'>;

/**
 * The changes that each restore point recorded in a part of a disk. First estimated from the list of restore
 * points, then exact, once the host has answered. Only parts of up to `maxExactBytes` get an exact answer.
 */
function useChanges(
  points: readonly PointView[],
  disk: string,
  { from, to }: Part,
  { clusterId, node, folder, vm }: VmPoints,
): { rows: { point: PointView; changed: number[] }[]; error: ErrorInfo | null } {
  const call = useCall();
  const asked = [clusterId, node, folder, vm, disk, from, to].join();
  const ask = async () => ({
    of: asked,
    ...(await call('backups.changes', { clusterId, node, folder, vm, disk, from, to })),
  });
  const { answer, error } = useAnswer(() => (to - from <= maxExactBytes ? ask() : undefined), asked);
  const exact = answer?.of === asked ? answer.points : [];
  const rows = points.flatMap((point) => {
    const found = point.disks.find(({ target }) => target === disk);
    if (found === undefined) return [];
    const told = exact.find(({ name }) => name === point.name)?.changed;
    return [{ point, changed: told ?? cut(found.changed ?? [], { from, to }, found.size) }];
  });
  return { rows, error };
}
