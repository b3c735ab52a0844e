import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { moves as words } from '../texts/moves.ts';
import { DecideDialog, type Decision } from './DecideDialog.tsx';
import { MoveRow } from './MoveRow.tsx';

const { columns } = words;

/** Moves to KVM, in the order in which they take turns. `vm`: only that of the VM with this UUID. */
export function MovesPanel({ cluster, vm }: { cluster: Cluster; vm?: string }) {
  const call = useCall();
  const clusterId = cluster.id ?? '';
  const site = useConsole(selectVmware)[cluster.key];
  const moves = site?.moves.filter(({ uuid }) => vm === undefined || uuid === vm) ?? [];
  const [asked, setAsked] = useState<Decision | null>(null);
  // Nothing is lost by forgetting a move that has failed.
  const drop = useAction((uuid: string) =>
    call('vmware.move', { clusterId, order: { kind: 'forget', uuids: [uuid] } }),
  );
  if (site === undefined || moves.length === 0) return null;
  const live = site.from.freshness === 'live';
  const ready = moves.filter(({ phase }) => phase === 'ready');
  return (
    <Panel
      title={words.title}
      actions={
        ready.length < 2 ? null : (
          <Button
            variant="secondary"
            size="sm"
            isDisabled={!live}
            onClick={() => setAsked({ kind: 'switch', moves: ready })}
          >
            {words.switchAll(ready.length)}
          </Button>
        )
      }
    >
      {drop.error === null ? null : <ErrorNotice error={drop.error} />}
      <DataTable
        label={words.title}
        rows={moves.length}
        columns={[
          [columns.vm, 20],
          [columns.phase, 25],
          [columns.boot, 15],
          columns.downtime,
          [columns.actions, 'actions'],
        ]}
      >
        {moves.map((move) => (
          <MoveRow
            key={move.uuid}
            clusterKey={cluster.key}
            move={move}
            progress={site.progress[move.uuid]}
            live={live}
            decide={(kind) =>
              move.phase === 'failed' ? void drop.run(move.uuid) : setAsked({ kind, moves: [move] })
            }
          />
        ))}
      </DataTable>
      {asked === null ? null : <DecideDialog clusterId={clusterId} {...asked} close={() => setAsked(null)} />}
    </Panel>
  );
}
