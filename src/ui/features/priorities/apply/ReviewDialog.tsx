import { Button, ModalFooter, ModalHeader } from '@patternfly/react-core';
import { useId, useMemo } from 'react';
import { policyProblems } from '../../../../planner/rules/policyProblems.ts';
import { DialogBody } from '../../../components/dialogs/DialogBody.tsx';
import { Modal } from '../../../components/dialogs/Modal.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { FindingList } from '../../../components/findings/FindingLine.tsx';
import type { DiffLine } from '../model/orderDiff.ts';
import { texts } from '../texts/apply.ts';
import type { Priorities } from '../usePriorities.ts';
import { DiffList } from './DiffList.tsx';

const words = texts.review;

interface ReviewDialogProps {
  clusterName: string;
  priorities: Priorities;
  lines: DiffLine[];
  nameOf: (uuid: string) => string;
  apply: () => void;
  close: () => void;
}

/** Shows everything that applying the draft would change. */
export function ReviewDialog({ clusterName, priorities, lines, nameOf, apply, close }: ReviewDialogProps) {
  const titleId = useId();
  const { policy, state } = priorities;
  const problems = useMemo(() => policyProblems(policy, nameOf), [policy, nameOf]);
  const applying = state.apply.state === 'applying';
  return (
    <Modal isOpen variant="medium" onClose={close} aria-labelledby={titleId}>
      <ModalHeader
        title={words.title(lines.length, clusterName)}
        labelId={titleId}
        description={words.meaning}
      />
      <DialogBody>
        <div className="mm-stack">
          {state.apply.state === 'failed' ? <ErrorNotice error={state.apply.error} /> : null}
          {problems.length === 0 ? null : (
            <>
              <p>{words.contradicts}</p>
              <FindingList findings={problems} />
            </>
          )}
          <DiffList lines={lines} label={words.changes} headingLevel="h2" />
        </div>
      </DialogBody>
      <ModalFooter>
        <Button
          variant="primary"
          isLoading={applying}
          isDisabled={applying || lines.length === 0 || problems.length > 0}
          onClick={apply}
        >
          {state.apply.state === 'failed' ? words.tryAgain : words.apply}
        </Button>
        <Button variant="link" onClick={close}>
          {words.keepEditing}
        </Button>
      </ModalFooter>
    </Modal>
  );
}
