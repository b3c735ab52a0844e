import { type ReactNode, useEffect, useMemo, useState } from 'react';
import type { Cluster } from '../../../health/site/clusters.ts';
import { focusWrongNumber } from '../../components/fields/wrongNumber.ts';
import { Screen } from '../../components/layout/Screen.tsx';
import { kindOf } from '../../routes/site.ts';
import { ConflictDialog } from './apply/ConflictDialog.tsx';
import { DiscardDialog } from './apply/DiscardDialog.tsx';
import { HeadActions } from './apply/HeadActions.tsx';
import { Notices } from './apply/Notices.tsx';
import { ReviewDialog } from './apply/ReviewDialog.tsx';
import { useApply } from './apply/useApply.ts';
import { Board } from './Board.tsx';
import { usePolicyVms } from './members.ts';
import { movedIn } from './model/draft.ts';
import { policyDiff } from './model/policyDiff.ts';
import { readOnlyReason } from './readOnlyReason.ts';
import type { Priorities } from './usePriorities.ts';

interface PrioritiesBodyProps {
  cluster: Cluster;
  priorities: Priorities;
  title: string;
  status: ReactNode;
}

export function PrioritiesBody({ cluster, priorities, title, status }: PrioritiesBodyProps) {
  const { policy, draft, inForce, outdated, state, actions } = priorities;
  const vms = usePolicyVms(cluster);
  const [dialog, setDialog] = useState<'review' | 'conflict' | 'discard' | null>(null);
  const close = () => setDialog(null);
  useUndoKeys(actions.undo, actions.redo);
  const lines = useMemo(
    () => policyDiff(draft.base, policy, vms.nameOf, movedIn(draft)),
    [draft, policy, vms.nameOf],
  );
  const why = readOnlyReason(inForce);
  const readOnly = why !== null || state.apply.state === 'applying';
  const send = useApply(cluster.id, priorities, lines);
  const apply = async () => {
    const outcome = await send();
    if (outcome !== 'failed') setDialog(null);
  };
  const unlessWrong = (go: () => void) => () => {
    if (!focusWrongNumber(document.body)) go();
  };
  return (
    <Screen
      title={title}
      context={kindOf(cluster)}
      status={status}
      actions={
        <HeadActions
          priorities={priorities}
          changes={lines.length}
          readOnly={readOnly}
          review={unlessWrong(() => setDialog(outdated ? 'conflict' : 'review'))}
          discard={() => setDialog('discard')}
        />
      }
    >
      <Notices
        priorities={priorities}
        readOnly={why}
        showConflict={() => setDialog('conflict')}
        retry={unlessWrong(() => void apply())}
      />
      <Board cluster={cluster} priorities={priorities} vms={vms} readOnly={readOnly} />
      {dialog === 'review' ? (
        <ReviewDialog
          clusterName={cluster.name}
          priorities={priorities}
          lines={lines}
          nameOf={vms.nameOf}
          apply={() => void apply()}
          close={close}
        />
      ) : null}
      {dialog === 'conflict' && outdated ? (
        <ConflictDialog
          priorities={priorities}
          nameOf={vms.nameOf}
          takeTheirs={() => {
            actions.discard();
            close();
          }}
          rebase={(next) => {
            actions.rebase(next);
            close();
          }}
          close={close}
        />
      ) : null}
      {dialog === 'discard' ? (
        <DiscardDialog changes={lines.length} discard={actions.discard} close={close} />
      ) : null}
    </Screen>
  );
}

/** Ctrl+Z and Ctrl+Shift+Z (or Ctrl+Y), except where text is typed. */
function useUndoKeys(undo: () => void, redo: () => void): void {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (!(event.ctrlKey || event.metaKey) || event.altKey) return;
      if (
        event.target instanceof Element &&
        event.target.closest('input, textarea, [role="dialog"]') !== null
      )
        return;
      const key = event.key.toLowerCase();
      if (key !== 'z' && key !== 'y') return;
      event.preventDefault();
      if (key === 'y' || event.shiftKey) redo();
      else undo();
    };
    window.addEventListener('keydown', onKey);
    return () => window.removeEventListener('keydown', onKey);
  }, [undo, redo]);
}
