import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { selectBackups } from '../../../health/site/backups.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { ViewDialog } from '../../components/dialogs/ViewDialog.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { TasksPanel } from '../backups/TasksPanel.tsx';
import { ImportDialog, type StartedImport } from './ImportDialog.tsx';
import { texts } from './texts.ts';

/** Leads through an import, and shows its progress. Embedded hosts have no files to import. */
export function ImportButton({ cluster }: { cluster: Cluster }) {
  const [isOpen, setOpen] = useState(false);
  const [started, setStarted] = useState<StartedImport | null>(null);
  if (cluster.id === null || cluster.viewFrom.embedded) return null;
  const of = { cluster, clusterId: cluster.id };
  return (
    <>
      <Button
        variant="secondary"
        isDisabled={cluster.viewFrom.freshness !== 'live'}
        onClick={() => setOpen(true)}
      >
        {texts.open}
      </Button>
      {isOpen ? <ImportDialog {...of} started={setStarted} close={() => setOpen(false)} /> : null}
      {started === null || isOpen ? null : <Progress {...of} {...started} close={() => setStarted(null)} />}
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
