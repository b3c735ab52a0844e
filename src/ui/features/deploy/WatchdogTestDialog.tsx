import { useState } from 'react';
import { clusterObstacle, hostObstacle, watchdogTestTimes } from '../../../contract/cluster/watchdogTest.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { selectVmRows, vmRowsOf } from '../../../health/site/vms.ts';
import { ConfirmByTyping } from '../../components/dialogs/ConfirmByTyping.tsx';
import type { ClusterDialogProps } from '../../components/dialogs/dialogProps.ts';
import { SelectField } from '../../components/fields/SelectField.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { navigate } from '../../routes/useRoute.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts/index.ts';

const words = texts.watchdogTest;

/** `host`: the one to propose. Otherwise that is the untested host with the fewest VMs. */
export function WatchdogTestDialog({
  cluster,
  clusterId,
  close,
  host,
}: ClusterDialogProps & { host?: string | undefined }) {
  const call = useCall();
  const rows = vmRowsOf(useConsole(selectVmRows), cluster.key).filter(({ state }) => isActive(state));
  const hosts = cluster.hosts.map(({ name, view }) => ({
    name,
    watchdog: view?.fencing.watchdog,
    outcome: view?.fencing.watchdog.test?.outcome,
    vms: rows.filter(({ runningOn }) => runningOn.some((on) => on.name === name)).map((vm) => vm.name),
  }));
  const [proposed] = hosts.toSorted(
    (a, b) => Number(a.outcome === 'passed') - Number(b.outcome === 'passed') || a.vms.length - b.vms.length,
  );
  const [target, setTarget] = useState(host ?? proposed?.name ?? '');
  const { watchdog, vms = [] } = hosts.find(({ name }) => name === target) ?? {};
  // The hosts check all this again, also for a host that the console does not know.
  const obstacle =
    clusterObstacle(target, cluster.view) ??
    (watchdog === undefined ? undefined : hostObstacle(target, watchdog, vms));
  const timeoutS = watchdog?.timeoutS;
  const test = async () => {
    const { operationId } = await call('deploy.watchdogTest', { clusterId, target, confirm: target });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ConfirmByTyping
      title={words.title}
      expected={target}
      expectedIs={words.expected}
      action={words.action(target)}
      isRefused={obstacle !== undefined}
      perform={test}
      close={close}
    >
      <p>
        {words.what} <strong>{words.reset}</strong> {words.meanwhile}
      </p>
      <SelectField
        label={words.host}
        value={target}
        options={hosts.map((one) => [one.name, words.option(one.name, one.outcome, one.vms.length)])}
        onChange={setTarget}
      />
      <ErrorNotice error={obstacle} />
      {obstacle !== undefined || timeoutS === undefined ? null : (
        <p>{words.times(target, watchdog?.identity, watchdogTestTimes(timeoutS))}</p>
      )}
    </ConfirmByTyping>
  );
}
