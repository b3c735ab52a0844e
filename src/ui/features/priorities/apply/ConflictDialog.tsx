import { Alert, Button, ModalFooter, ModalHeader } from '@patternfly/react-core';
import { useId, useMemo } from 'react';
import { DialogBody } from '../../../components/dialogs/DialogBody.tsx';
import { Modal } from '../../../components/dialogs/Modal.ts';

import { changeText } from '../model/changeText.ts';
import { changesOf, type Draft, movedIn, replay } from '../model/draft.ts';
import { policyDiff } from '../model/policyDiff.ts';
import { texts } from '../texts/apply.ts';
import type { Priorities } from '../usePriorities.ts';
import { DiffList } from './DiffList.tsx';

const words = texts.conflict;

interface ConflictDialogProps {
  priorities: Priorities;
  nameOf: (uuid: string) => string;
  takeTheirs: () => void;
  rebase: (draft: Draft) => void;
  close: () => void;
}

/**
 * Shows what another admin has applied meanwhile beside one's own changes, and offers ways to resolve the
 * conflict.
 */
export function ConflictDialog({ priorities, nameOf, takeTheirs, rebase, close }: ConflictDialogProps) {
  const titleId = useId();
  const { draft, policy, inForce } = priorities;
  const { base } = draft;
  const theirs = useMemo(() => policyDiff(base, inForce.policy, nameOf), [base, inForce.policy, nameOf]);
  const mine = useMemo(() => policyDiff(base, policy, nameOf, movedIn(draft)), [base, draft, policy, nameOf]);
  const again = useMemo(() => replay(changesOf(draft), inForce.policy), [draft, inForce.policy]);
  const contested = useMemo(() => {
    const about = new Set(theirs.map((line) => line.about));
    return new Set(mine.map((line) => line.about).filter((each) => about.has(each)));
  }, [theirs, mine]);
  const who = inForce.section.editedBy ?? words.anotherAdmin;
  return (
    <Modal isOpen variant="large" onClose={close} aria-labelledby={titleId}>
      <ModalHeader
        title={words.title(who, inForce.policy.revision)}
        labelId={titleId}
        description={words.meaning(base.revision)}
      />
      <DialogBody>
        <div className="mm-stack">
          <div className="mm-prio-sides">
            <section>
              <h2 className="mm-subhead">{words.theirs(who)}</h2>
              <DiffList headingLevel="h3" lines={theirs} contested={contested} label={words.theirs(who)} />
            </section>
            <section>
              <h2 className="mm-subhead">{words.mine}</h2>
              <DiffList headingLevel="h3" lines={mine} contested={contested} label={words.mine} />
            </section>
          </div>
          {contested.size === 0 ? null : <p>{words.yoursWin}</p>}
          {again.refused.length === 0 ? null : (
            <Alert variant="warning" isInline component="p" title={words.refused(again.refused.length)}>
              <ul>
                {again.refused.map(({ change, why }) => {
                  const text = words.refusal(changeText(change, nameOf), why);
                  return <li key={text}>{text}</li>;
                })}
              </ul>
            </Alert>
          )}
        </div>
      </DialogBody>
      <ModalFooter>
        <Button variant="primary" onClick={() => rebase(again.draft)}>
          {words.reapply}
        </Button>
        <Button variant="secondary" onClick={takeTheirs}>
          {words.takeTheirs}
        </Button>
        <Button variant="link" onClick={close}>
          {words.keepEditing}
        </Button>
      </ModalFooter>
    </Modal>
  );
}
