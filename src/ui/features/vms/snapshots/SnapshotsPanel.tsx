import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import { isActive } from '../../../../contract/vm/vm.ts';
import type { VmSnapshot } from '../../../../contract/vm/vmSnapshot.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import { ActionMenu } from '../../../components/ActionMenu.tsx';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/page.ts';
import { TakeSnapshotDialog } from './TakeSnapshotDialog.tsx';
import { type SnapshotPlace, useSnapshots } from './useSnapshots.ts';

const words = texts.snapshots;

/** The snapshots of a VM. Empty if they are not available: the host is out of touch, or has no real disks. */
export function SnapshotsPanel({ clusterId, row }: { clusterId: string | null; row: VmRow }) {
  const { host } = row.shown;
  const [question, setQuestion] = useState<Question | null>(null);
  // A VM that is down together with its host is shown from another one, which does not have it.
  const isThere = row.left === null && !host.embedded && host.freshness === 'live';
  // An open dialog keeps what the admin has entered, also if the link to the host drops for a moment.
  if (clusterId === null || (!isThere && question === null)) return null;
  const place = { clusterId, node: host.name, uuid: row.uuid };
  return <Snapshots place={place} row={row} question={question} setQuestion={setQuestion} />;
}

type Question = { what: 'take' } | { what: 'revert' | 'delete'; snapshot: VmSnapshot };

interface SnapshotsProps {
  place: SnapshotPlace;
  row: VmRow;
  question: Question | null;
  setQuestion: (question: Question | null) => void;
}

function Snapshots({ place, row, question, setQuestion }: SnapshotsProps) {
  const { snapshots, trackedIn, error, isBusy } = useSnapshots(place);
  const close = () => setQuestion(null);
  return (
    <Panel
      title={words.title}
      summary={isBusy ? <Status tone="working">{words.busy}</Status> : undefined}
      actions={
        <Button
          variant="secondary"
          size="sm"
          isDisabled={isBusy}
          onClick={() => setQuestion({ what: 'take' })}
        >
          {words.take}
        </Button>
      }
    >
      {error === null ? null : <ErrorNotice error={error} />}
      {snapshots?.length === 0 ? <p className="mm-dim">{words.none}</p> : null}
      {snapshots === null || snapshots.length === 0 ? null : (
        <DataTable
          label={words.table(row.name)}
          columns={[words.name, words.taken, words.state, [words.actions, 'actions']]}
        >
          {snapshots.map((snapshot) => (
            <Tr key={snapshot.name}>
              <Td dataLabel={words.name}>
                {snapshot.name}
                {snapshot.description === '' ? null : <div className="mm-dim">{snapshot.description}</div>}
              </Td>
              <Td dataLabel={words.taken}>
                <Age at={snapshot.at} />
              </Td>
              <Td dataLabel={words.state}>{snapshot.hasMemory ? words.running : words.off}</Td>
              <Td dataLabel={words.actions} modifier="fitContent">
                <ActionMenu
                  label={words.actionsFor(snapshot.name)}
                  items={[
                    { label: words.revert, onClick: () => setQuestion({ what: 'revert', snapshot }) },
                    { label: words.delete, onClick: () => setQuestion({ what: 'delete', snapshot }) },
                  ]}
                />
              </Td>
            </Tr>
          ))}
        </DataTable>
      )}
      {trackedIn.map((where) => (
        <p key={where} className="mm-dim">
          {words.trackedIn[where]}
        </p>
      ))}
      {question === null ? null : question.what === 'take' ? (
        <TakeSnapshotDialog
          place={place}
          vm={row.name}
          isRunning={isActive(row.state)}
          names={(snapshots ?? []).map(({ name }) => name)}
          close={close}
        />
      ) : (
        <ConfirmSnapshot place={place} vm={row.name} {...question} close={close} />
      )}
    </Panel>
  );
}

interface ConfirmSnapshotProps {
  place: SnapshotPlace;
  vm: string;
  what: 'revert' | 'delete';
  snapshot: VmSnapshot;
  close: () => void;
}

function ConfirmSnapshot({ place, vm, what, snapshot: { name, hasMemory }, close }: ConfirmSnapshotProps) {
  const call = useCall();
  const perform = () => call('vm.changeSnapshot', { ...place, change: { what, name } });
  if (what === 'delete') {
    return (
      <ActionDialog
        title={words.deleteTitle(name)}
        action={words.deleteAction}
        isDanger
        perform={perform}
        close={close}
      >
        <p>{words.deleteMeaning(vm)}</p>
      </ActionDialog>
    );
  }
  return (
    <ActionDialog
      title={words.revertTitle(vm, name)}
      action={words.revertAction}
      isDanger
      perform={perform}
      close={close}
    >
      <p>
        <strong>{words.revertLoss(vm)}</strong> {hasMemory ? words.runsOn : words.staysOff}
      </p>
      <p className="mm-dim">{words.backupsStay}</p>
    </ActionDialog>
  );
}
