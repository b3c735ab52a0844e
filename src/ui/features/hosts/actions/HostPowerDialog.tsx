import { useState } from 'react';
import { needsEveryVote } from '../../../../contract/cluster/lastVote.ts';
import type { HostPowerAction } from '../../../../contract/console-api/calls/clusterCalls.ts';
import { isTied } from '../../../../contract/host-api/protection.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import { cannotRestart } from '../../../../contract/vm/vmPower.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { selectVmRows, vmRowsOf } from '../../../../health/site/vms.ts';
import { runsNow, selectVmware } from '../../../../health/site/vmware.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { useOutdatedCopies } from '../../../store/useOtherCopies.ts';
import { texts } from '../texts/index.ts';

const words = texts.power;

interface HostPowerDialogProps {
  host: HostIdentity;
  clusterKey: string;
  clusterId: string;
  action: HostPowerAction;
  close: () => void;
}

/** Explains what happens to the VMs and the cluster before a host goes down. */
export function HostPowerDialog({ host, clusterKey, clusterId, action, close }: HostPowerDialogProps) {
  const call = useCall();
  const [withVms, setWithVms] = useState(false);
  const { name } = host;
  const here = vmRowsOf(useConsole(selectVmRows), clusterKey).filter(
    (row) => isActive(row.state) && row.runningOn.some((one) => one.id === host.id),
  );
  const outdated = useOutdatedCopies(clusterKey).filter((copy) => copy.host === name && copy.isOn);
  const cluster = useConsole(selectClusters).find(({ key }) => key === clusterKey);
  const members = cluster?.hosts ?? [];
  const costsQuorum = cluster !== undefined && needsEveryVote(cluster.view);
  const migrates = members.length > 1;
  const tied = [...here.filter((row) => isTied(row.shown.vm.protection)), ...outdated];
  const stuck = (migrates ? tied : here.filter(({ shown }) => cannotRestart(shown.vm))).map(
    (row) => row.name,
  );
  const absent = members.filter(({ member }) => member?.online === false).map((member) => member.name);
  const witness = costsQuorum ? cluster.view.witness : undefined;
  const missing = absent.length > 0 ? words.absent(absent) : witness && words.witnessLost(witness.address);
  const inWorkstation = (useConsole(selectVmware)[clusterKey]?.vms ?? []).flatMap((vm) =>
    runsNow(vm) && vm.host.known.address === host.address ? vm.name : [],
  );
  const own = words[action];
  const perform = async () => {
    const { operationId } = await call('host.power', { clusterId, node: name, action, withVms });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ActionDialog
      title={own.title(name)}
      action={own.action(name)}
      isDanger={action === 'shut-down'}
      // The host would stay up.
      isDisabled={stuck.length > 0 && !withVms}
      perform={perform}
      close={close}
    >
      <ol className="mm-numbered">
        {(migrates
          ? [words.maintenance(name), words.migration(here.length), own.then(name)]
          : [words.stopping(here.length), own.thenAlone]
        ).map((step) => (
          <li key={step}>{step}</li>
        ))}
      </ol>
      {stuck.length === 0 ? null : <strong>{(migrates ? texts.actions : words).stuck(stuck)}</strong>}
      {inWorkstation.length === 0 ? null : <strong>{words.workstation(inWorkstation)}</strong>}
      {missing === undefined ? null : (
        <p>
          <strong>{missing}</strong> {costsQuorum ? words.lastVote(name) : words.quorum(name)}
        </p>
      )}
      {here.length === 0 ? null : (
        <Checkbox
          label={own.withVms}
          description={migrates ? words.withVmsHint : words.forcedHint}
          isChecked={withVms}
          onChange={setWithVms}
        />
      )}
    </ActionDialog>
  );
}
