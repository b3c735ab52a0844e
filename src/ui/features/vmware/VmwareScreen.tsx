import { Button } from '@patternfly/react-core';
import { ServerIcon } from '@patternfly/react-icons';
import { useState } from 'react';
import type { Cluster } from '../../../health/site/clusters.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { DatastoresPanel } from './hosts/DatastoresPanel.tsx';
import { EsxiHostsPanel } from './hosts/EsxiHostsPanel.tsx';
import { LogInDialog } from './hosts/LogInDialog.tsx';
import { WorkstationLogInDialog } from './hosts/WorkstationLogInDialog.tsx';
import { MoveDialog } from './moves/MoveDialog.tsx';
import { MovesPanel } from './moves/MovesPanel.tsx';
import { screen as words } from './texts/hosts.ts';
import { VmwareProblems } from './VmwareProblems.tsx';
import { EsxiVmsPanel } from './vms/EsxiVmsPanel.tsx';

/** The ESXi hosts of a cluster, their VMs, and moves to KVM. */
export function VmwareScreen({ cluster }: { cluster: Cluster }) {
  const known = useConsole((state) => selectVmware(state)[cluster.key]);
  const vmware = known?.hosts.length === 0 ? undefined : known;
  const [adding, setAdding] = useState<'esxi' | 'workstation' | null>(null);
  /** UUIDs that are selected at first. Null while the dialog is closed. */
  const [moving, setMoving] = useState<string[] | null>(null);
  const clusterId = cluster.id ?? '';
  // Embedded hosts reach no real one.
  const add = cluster.viewFrom.embedded ? null : (
    <>
      <Button variant="secondary" onClick={() => setAdding('esxi')}>
        {words.add}
      </Button>
      <Button variant="secondary" onClick={() => setAdding('workstation')}>
        {words.addWorkstation}
      </Button>
    </>
  );
  return (
    <Screen
      title={words.title(cluster.name)}
      context={words.context}
      status={
        vmware === undefined ? null : vmware.keeper === null ? (
          <Status tone="unknown">{words.noKeeper}</Status>
        ) : (
          <span className="mm-dim">{words.keeper(vmware.keeper.name)}</span>
        )
      }
      actions={
        vmware === undefined ? null : (
          <>
            {add}
            <Button isDisabled={vmware.keeper === null} onClick={() => setMoving([])}>
              {words.move}
            </Button>
          </>
        )
      }
    >
      <Status tone="info">
        {words.untried} <span className="mm-dim">{words.untriedAdvice}</span>
      </Status>
      {vmware === undefined ? (
        <Nothing title={words.none} icon={ServerIcon} actions={add}>
          {words.noneHint}
        </Nothing>
      ) : (
        <>
          <VmwareProblems cluster={cluster} />
          <EsxiHostsPanel cluster={cluster} />
          <MovesPanel cluster={cluster} clusterId={clusterId} vmware={vmware} />
          <EsxiVmsPanel
            cluster={cluster}
            clusterId={clusterId}
            vmware={vmware}
            move={(uuid) => setMoving([uuid])}
          />
          <DatastoresPanel hosts={vmware.hosts} />
        </>
      )}
      {moving === null || vmware === undefined ? null : (
        <MoveDialog
          cluster={cluster}
          clusterId={clusterId}
          vmware={vmware}
          first={moving}
          close={() => setMoving(null)}
        />
      )}
      {adding === 'esxi' ? <LogInDialog close={() => setAdding(null)} /> : null}
      {adding === 'workstation' ? <WorkstationLogInDialog close={() => setAdding(null)} /> : null}
    </Screen>
  );
}
