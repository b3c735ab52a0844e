import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import type { BackupJob } from '../../../../contract/backups/backup.ts';
import { isVaultJob } from '../../../../contract/backups/backup.ts';
import { isChosen } from '../../../../contract/backups/chosenVms.ts';
import type { ClusterBackups } from '../../../../health/site/backups.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { CellAction } from '../../../components/lists/CellAction.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Status } from '../../../components/status/Status.tsx';
import type { BackupVms } from '../../../store/useBackupVms.ts';
import { retentionWord, scheduleWord, vmsWord } from '../backupWords.ts';
import { texts } from '../texts/index.ts';
import { useSettings } from '../useSettings.ts';
import { HeldPointsDialog, heldOf } from './HeldPointsDialog.tsx';
import { JobDialog } from './JobDialog.tsx';
import { PerHostDialog } from './PerHostDialog.tsx';

const words = texts.jobs;
const { columns } = words;

interface JobsPanelProps {
  clusterId: string;
  backups: ClusterBackups;
  vms: BackupVms;
}

type Open =
  | { kind: 'edit'; job: BackupJob | undefined }
  | { kind: 'remove' | 'review'; job: BackupJob }
  | { kind: 'per-host' }
  | null;

/** What is backed up when, and for how long it is kept. */
export function JobsPanel({ clusterId, backups, vms }: JobsPanelProps) {
  const [open, setOpen] = useState<Open>(null);
  const set = useSettings(clusterId, backups);
  const { jobs } = backups.settings;
  const close = () => setOpen(null);
  return (
    <Panel
      title={words.title}
      summary={
        <Button
          variant="link"
          isInline
          isDisabled={!backups.live}
          onClick={() => setOpen({ kind: 'per-host' })}
        >
          {texts.perHost.open(backups.settings.perHost)}
        </Button>
      }
      actions={
        <Button
          variant="secondary"
          size="sm"
          isDisabled={!backups.live}
          onClick={() => setOpen({ kind: 'edit', job: undefined })}
        >
          {words.add}
        </Button>
      }
    >
      {jobs.length === 0 ? (
        <p className="mm-dim">{words.none}</p>
      ) : (
        <DataTable
          label={words.table}
          columns={[[columns.name, 25], [columns.vms, 20], columns.schedule, [columns.actions, 'actions']]}
        >
          {jobs.map((job) => (
            <Tr key={job.name}>
              <Td dataLabel={columns.name}>
                {job.name}
                <div className="mm-dim">
                  {job.from === undefined ? words.to(job.repository) : words.copies(job.from, job.repository)}
                </div>
              </Td>
              <Td dataLabel={columns.vms}>
                {vmsWord(job.vms, vms.nameOf)}
                {vms.rows.some((vm) => isChosen(job.vms, vm)) ? null : (
                  <div>
                    <Status tone="warning">{words.noVm}</Status>
                  </div>
                )}
              </Td>
              <Td dataLabel={columns.schedule}>
                {scheduleWord(job.schedule)}
                <div className="mm-dim">
                  {isVaultJob(backups.settings, job) ? texts.vaults.byDates : retentionWord(job.retention)}
                </div>
                {heldOf(backups, job).length === 0 ? null : (
                  <div>
                    <Status tone="warning">
                      {words.held(heldOf(backups, job).flatMap(({ held }) => held ?? []).length)}
                    </Status>
                    <Button
                      variant="link"
                      isInline
                      className="mm-after"
                      isDisabled={!backups.live}
                      onClick={() => setOpen({ kind: 'review', job })}
                    >
                      {words.review}
                    </Button>
                  </div>
                )}
              </Td>
              <Td dataLabel={columns.actions} modifier="fitContent">
                <div className="mm-cell-actions">
                  <CellAction
                    text={words.edit}
                    label={words.editJob(job.name)}
                    isDisabled={!backups.live}
                    onClick={() => setOpen({ kind: 'edit', job })}
                  />
                  <CellAction
                    text={words.remove}
                    label={words.removeJob(job.name)}
                    isDanger
                    isDisabled={!backups.live}
                    onClick={() => setOpen({ kind: 'remove', job })}
                  />
                </div>
              </Td>
            </Tr>
          ))}
        </DataTable>
      )}
      {open?.kind === 'edit' ? (
        <JobDialog clusterId={clusterId} backups={backups} job={open.job} vms={vms} close={close} />
      ) : null}
      {open?.kind === 'per-host' ? (
        <PerHostDialog clusterId={clusterId} backups={backups} close={close} />
      ) : null}
      {open?.kind === 'review' ? (
        <HeldPointsDialog clusterId={clusterId} backups={backups} job={open.job} close={close} />
      ) : null}
      {open?.kind === 'remove' ? (
        <ActionDialog
          title={words.removalTitle(open.job.name)}
          action={words.remove}
          isDanger
          perform={() =>
            set((settings) => ({ ...settings, jobs: jobs.filter(({ name }) => name !== open.job.name) }))
          }
          close={close}
        >
          <p>{words.removalMeaning}</p>
        </ActionDialog>
      ) : null}
    </Panel>
  );
}
