import { ServerIcon } from '@patternfly/react-icons';
import type { Cluster } from '../../../health/site/clusters.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { DatastoresPanel } from './hosts/DatastoresPanel.tsx';
import { ProbesPanel } from './hosts/ProbesPanel.tsx';
import { MoveDialog } from './moves/MoveDialog.tsx';
import { MovesPanel } from './moves/MovesPanel.tsx';
import { screen as words } from './texts/hosts.ts';

/** What only VMware hosts have: probes, datastores, and moves to KVM. */
export function VmwareScreen({ cluster }: { cluster: Cluster }) {
  const known = useConsole((state) => selectVmware(state)[cluster.key]);
  const vmware = known?.hosts.length === 0 ? undefined : known;
  const clusterId = cluster.id ?? '';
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
        vmware && (
          <DialogButton text={words.move} variant="primary" isDisabled={vmware.keeper === null}>
            {(close) => (
              <MoveDialog cluster={cluster} clusterId={clusterId} vmware={vmware} first={[]} close={close} />
            )}
          </DialogButton>
        )
      }
    >
      <Status tone="info">
        {words.untried} <span className="mm-dim">{words.untriedAdvice}</span>
      </Status>
      {vmware === undefined ? (
        <Nothing title={words.none} icon={ServerIcon}>
          {words.noneHint}
        </Nothing>
      ) : (
        <>
          <ProbesPanel clusterId={clusterId} hosts={vmware.hosts} />
          <MovesPanel cluster={cluster} />
          <DatastoresPanel hosts={vmware.hosts} />
        </>
      )}
    </Screen>
  );
}
