import { VirtualMachineIcon } from '@patternfly/react-icons';
import { selectClusters } from '../../../health/site/clusters.ts';
import { type VmRow } from '../../../health/site/vms.ts';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { Status } from '../../components/status/Status.tsx';
import type { VmView } from '../../routes/routes.ts';
import { UnknownPlace } from '../../routes/UnknownPlace.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { selectVmActions } from '../../store/selectors/vmActions.ts';
import { SerialConsole } from '../terminal/SerialConsole.tsx';
import { ActionButtons } from '../vms/actions/ActionButtons.tsx';
import { Migrations } from '../vms/actions/Migrations.tsx';
import { VmActions } from '../vms/actions/VmActions.tsx';
import { VmProblems } from '../vms/actions/VmProblems.tsx';
import { statusDuring, useVm } from '../vms/rows/inventory.ts';
import { VmsLink } from '../vms/VmsLink.tsx';
import { VmTabs } from '../vms/VmTabs.tsx';
import { texts } from './texts.ts';
import { VmScreen } from './VmScreen.tsx';

interface VmViewScreenProps {
  clusterKey: string;
  uuid: string;
  view: VmView;
}

/**
 * The screen or serial console of a VM, on whichever host of the cluster it runs. Follows the VM when it
 * migrates.
 */
export function VmViewScreen({ clusterKey, uuid, view }: VmViewScreenProps) {
  const row = useVm(clusterKey, uuid);
  const action = useConsole((state) => selectVmActions(state).get(uuid));
  const cluster = useConsole(selectClusters).find(({ key }) => key === clusterKey);
  if (row?.kvm === undefined || cluster === undefined) return <UnknownPlace what="VM" />;
  const status = statusDuring(row, action);
  const hosts = row.runningOn.map(({ name }) => name);
  return (
    <VmActions cluster={cluster}>
      <Screen
        title={row.name}
        context={<VmsLink cluster={cluster} />}
        status={
          <Status tone={status.tone}>
            {hosts.length === 0 ? status.word : texts.stateOn(status.word, hosts)}
          </Status>
        }
        actions={<ActionButtons row={row} />}
      >
        <VmProblems rows={[row]} />
        <Migrations rows={[row]} />
        <VmTabs clusterKey={clusterKey} uuid={uuid} name={row.name} active={view} />
        <View row={row.kvm} view={view} isStarting={action === 'start'} />
      </Screen>
    </VmActions>
  );
}

function View({ row, view, isStarting }: { row: VmRow; view: VmView; isStarting: boolean }) {
  const { name, uuid, runningOn, live } = row;
  // If the host is out of touch for a moment, its last state counts, so that an open view stays open.
  const [host] = runningOn;
  const words = texts.nothing;
  if (host === undefined && !live) {
    return (
      <Nothing title={words.notConnected(name)} icon={VirtualMachineIcon}>
        {words.notConnectedBody(view)}
      </Nothing>
    );
  }
  if (host === undefined) {
    return (
      <Nothing title={isStarting ? words.starting(name) : words.notRunning(name)} icon={VirtualMachineIcon}>
        {isStarting ? words.startingBody(view) : words.notRunningBody(view)}
      </Nothing>
    );
  }
  if (host.embedded) {
    return (
      <Nothing title={words.embedded(name, view)} icon={VirtualMachineIcon}>
        {words.embeddedBody}
      </Nothing>
    );
  }
  return view === 'screen' ? (
    <VmScreen host={host} uuid={uuid} name={name} />
  ) : (
    <SerialConsole key={host.id} host={host} uuid={uuid} name={name} />
  );
}
