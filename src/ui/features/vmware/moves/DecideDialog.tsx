import { Alert } from '@patternfly/react-core';
import { useState } from 'react';
import { type KvmMove, type MoveDecision, oldFilesText } from '../../../../contract/host-api/kvmMove.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { formatSpan } from '../../../components/format.ts';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { decide as words } from '../texts/moves.ts';

export interface Decision {
  kind: MoveDecision;
  /** Several only for a switch. */
  moves: readonly KvmMove[];
}

/** Confirms what the admin has decided about moves. */
export function DecideDialog({
  clusterId,
  kind,
  moves,
  close,
}: Decision & { clusterId: string; close: () => void }) {
  const call = useCall();
  const now = useNow();
  const [force, setForce] = useState(false);
  const [move] = moves;
  if (move === undefined) return null;
  const { name, from, offAt = move.since } = move;
  const uuids = moves.map(({ uuid }) => uuid);
  const order = kind === 'switch' ? { kind, uuids, force } : { kind, uuids };
  const dialog = { perform: () => call('vmware.move', { clusterId, order }), close };
  switch (kind) {
    case 'switch': {
      const unproved = moves.filter(({ boot }) => boot?.outcome !== 'booted').map((each) => each.name);
      const longestS = Math.ceil(Math.max(...moves.map(({ forecastS = 0 }) => forecastS)));
      const what = moves.length === 1 ? name : words.several(moves.length);
      return (
        <ActionDialog title={words.switch.title(what)} action={words.switch.action} {...dialog}>
          <p>{words.switch.meaning(moves.length > 1)}</p>
          {longestS === 0 ? null : <p>{words.switch.downtime(formatSpan(1000 * longestS))}</p>}
          {unproved.length === 0 ? null : (
            <Alert variant="warning" isInline component="p" title={words.switch.unproved(unproved)} />
          )}
          <Checkbox
            label={words.switch.force}
            description={words.switch.forceMeaning}
            isChecked={force}
            onChange={setForce}
          />
        </ActionDialog>
      );
    }
    case 'cancel':
      return (
        <ActionDialog title={words.cancel.title(name)} action={words.cancel.action} {...dialog}>
          <p>{move.back === undefined ? words.cancel.meaning : words.cancel.ofGoBack}</p>
        </ActionDialog>
      );
    case 'go-back':
      return (
        <ActionDialog
          title={words.goBack.title(name, from)}
          action={words.goBack.action}
          isDanger
          {...dialog}
        >
          <p>{words.goBack.meaning(name)}</p>
          <Alert
            variant="warning"
            isInline
            component="p"
            title={words.goBack.loss(momentWord(offAt, now), formatSpan(now - offAt))}
          />
        </ActionDialog>
      );
    case 'forget':
      return (
        <ActionDialog title={words.forget.title(name)} action={words.forget.action} {...dialog}>
          <Forgetting move={move} />
        </ActionDialog>
      );
  }
}

function Forgetting({ move }: { move: KvmMove }) {
  if (move.phase === 'failed') return <p>{words.forget.failed}</p>;
  const isMoved = move.phase === 'moved';
  return (
    <>
      <p className="mm-esxi-plan">
        {isMoved ? words.forget.meaning(move.vmx) : words.forget.stuck(move.vmx)}
      </p>
      <Alert
        variant={isMoved && move.comparison?.outcome === 'same' ? 'info' : 'warning'}
        isInline
        component="p"
        title={isMoved ? oldFilesText(move) : words.forget.mayBeDown}
      />
    </>
  );
}
