import { useState } from 'react';
import { selectBackups } from '../../../health/site/backups.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { ViewDialog } from '../../components/dialogs/ViewDialog.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { TasksPanel } from '../backups/TasksPanel.tsx';
import { ImportDialog, type StartedImport } from './ImportDialog.tsx';
import { texts } from './texts.ts';

/** Leads through an import, and shows its progress. Embedded hosts have no files to import. */
export function ImportButton({ cluster }: { cluster: Cluster }) {
  const [started, setStarted] = useState<StartedImport | null>(null);
  if (cluster.id === null || cluster.viewFrom.embedded) return null;
  const of = { cluster, clusterId: cluster.id };
  return (
    <>
      <DialogButton text={texts.open} isDisabled={cluster.viewFrom.freshness !== 'live'}>
        {(close) => <ImportDialog {...of} started={setStarted} close={close} />}
      </DialogButton>
      {started === null ? null : <Progress {...of} {...started} close={() => setStarted(null)} />}
    </>
  );
}

function Progress({
  cluster,
  clusterId,
  id,
  name,
  close,
}: StartedImport & { cluster: Cluster; clusterId: string; close: () => void }) {
  const tasks = useConsole((state) => selectBackups(state)[cluster.key]?.tasks) ?? [];
  return (
    <ViewDialog title={texts.running(name)} description={texts.goesOn} close={close}>
      <TasksPanel clusterId={clusterId} tasks={tasks.filter((task) => task.id === id)} />
    </ViewDialog>
  );
}
