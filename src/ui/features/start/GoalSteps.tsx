import { Button } from '@patternfly/react-core';
import { type ReactNode } from 'react';
import { selectBackups } from '../../../health/site/backups.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { selectHosts } from '../../../health/site/hosts.ts';
import { lacksReplica } from '../../../health/site/vms.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { StatusIcon } from '../../components/status/Status.tsx';
import { useAction } from '../../components/useAction.ts';
import { type ClusterTab, routeHref } from '../../routes/routes.ts';
import { useRoute } from '../../routes/useRoute.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { selectPolicies } from '../../store/selectors/policy.ts';
import { BackUpHostDialog } from '../backups/BackUpHostDialog.tsx';
import { AddHostDialog } from '../host-connection/AddHostDialog.tsx';
import { useInventory } from '../vms/rows/inventory.ts';
import { ProtectDialog } from '../vmware/failover/ProtectDialog.tsx';
import { LogInDialog } from '../vmware/hosts/LogInDialog.tsx';
import { protect } from '../vmware/texts/failover.ts';
import { goals, steps as words } from './texts.ts';

type Goal = keyof typeof goals;
/** `control` gets true while its step is the next. It stays mounted, since a dialog may outlast its step. */
type Step = [text: string, isDone: boolean, control: (isNext: boolean) => ReactNode];

/** Leads through what the admin chose on the first screen, above whichever screen is open. */
export function GoalSteps() {
  const goal = useConsole((state) => (state.embedded === null ? (state.settings.goal ?? '') : ''));
  return Object.hasOwn(goals, goal) ? <Steps goal={goal as Goal} /> : null;
}

function Steps({ goal }: { goal: Goal }) {
  const call = useCall();
  const end = useAction(() => call('settings.set', { goal: '' }));
  const steps = useSteps()[goal];
  const next = steps.findIndex(([, isDone]) => !isDone);
  const hide = (
    <Button variant="link" isInline onClick={() => void end.run()}>
      {next < 0 ? words.finish : words.hide}
    </Button>
  );
  return (
    <Panel title={goals[goal][0]} className="mm-above" actions={hide}>
      <ol className="mm-bar" aria-live="polite">
        {steps.map(([text, isDone, control], index) => (
          <li key={text} className="mm-bar" aria-current={index === next && 'step'}>
            <span>
              {isDone ? <StatusIcon tone="ok" label={words.done} /> : `${index + 1}.`}{' '}
              {index === next ? <strong>{text}</strong> : text}
            </span>
            {control(index === next)}
          </li>
        ))}
      </ol>
      <ErrorNotice error={end.error} />
    </Panel>
  );
}

const opens =
  (text: string, dialog: (close: () => void) => ReactNode, isAlsoNow = false): Step[2] =>
  (isNext) => (
    <DialogButton
      text={text}
      variant={isNext ? 'primary' : 'secondary'}
      size="sm"
      isOffered={isNext || isAlsoNow}
    >
      {dialog}
    </DialogButton>
  );

/** Whether a step is done follows from the hosts, so it does not matter where the admin did it. */
function useSteps(): Record<Goal, Step[]> {
  const here = routeHref(useRoute());
  const hosts = Object.values(useConsole(selectHosts)).filter(
    ({ embedded, connection, freshness }) =>
      !embedded && (connection.state === 'bare' || freshness !== 'none'),
  );
  const site = useConsole(selectClusters).find(({ id, viewFrom }) => id !== null && !viewFrom.embedded);
  const key = site?.key ?? '';
  const backups = useConsole(selectBackups)[key];
  const { rows, repositories, tasks } = backups ?? { rows: [], repositories: [], tasks: [] };
  const vmware = useConsole(selectVmware)[key];
  const esxi = vmware?.hosts ?? [];
  const { email, webhook, ping } = useConsole(selectPolicies)[key]?.section.notifications ?? {};
  const vms = useInventory(key);
  const host = site?.viewFrom ?? hosts[0];
  const isCluster = (site?.hosts.length ?? 0) > 1;

  const leads = (tab: ClusterTab | 'deploy'): Step[2] => {
    const href = routeHref(tab === 'deploy' ? { screen: tab } : { screen: 'cluster', key, tab });
    return (isNext) =>
      isNext &&
      href !== here && (
        <Button component="a" size="sm" href={href}>
          {words.go}
        </Button>
      );
  };
  const adding = (close: () => void) => <AddHostDialog close={close} />;
  const loggingIn = (close: () => void) => <LogInDialog close={close} />;
  const place = (text: string, isRecovery: boolean): Step => [
    text,
    repositories.length > 0,
    isCluster
      ? leads('backups')
      : opens(
          words.choose,
          (close) => host && <BackUpHostDialog host={host} isRecovery={isRecovery} close={close} />,
        ),
  ];
  const linux: Step = [words.addLinux, host !== undefined, opens(words.add, adding)];
  const notify: Step = [words.notify, Boolean(email ?? webhook ?? ping), leads('notifications')];
  const isBackedUp =
    repositories.length > 0 && rows.every(({ last }) => last) && (rows.length > 0 || vms.length === 0);
  const restores = tasks.filter(({ kind }) => kind === 'restore');
  const restored = restores.flatMap(({ vm, state }) => (state === 'done' ? vm.uuid : []));
  // Tasks from before the loss are still listed.
  const isBack = vms.some(({ uuid, name }) =>
    restores.some(({ vm }) => vm.uuid === uuid || vm.name === name),
  );
  const isRestored = isBack && restores.every(({ vm }) => restored.includes(vm.uuid));
  return {
    backup: [linux, place(words.place, false), [words.firstBackup, isBackedUp, leads('backups')], notify],
    vmware: [
      linux,
      place(words.place, false),
      [words.addEsxi, esxi.length > 0, opens(words.addVmware, loggingIn, esxi.length > 0)],
      [
        words.probes,
        esxi.length > 0 && esxi.every(({ known, probing }) => known.probe && !known.probeWanted && !probing),
        leads('vmware'),
      ],
      [
        words.protect,
        esxi.some(({ known }) => known.protected),
        opens(
          protect.open,
          (close) => vmware && <ProtectDialog clusterId={key} vmware={vmware} close={close} />,
        ),
      ],
      notify,
    ],
    failover: [
      [words.addSeveral, hosts.length > 1, opens(words.add, adding, !isCluster)],
      [words.deploy, isCluster, leads('deploy')],
      [words.replicate, isCluster && !vms.some(({ kvm }) => kvm && lacksReplica(kvm)), leads('vms')],
      notify,
    ],
    restore: [linux, place(words.open, true), [words.restore, isRestored, leads('backups')]],
  };
}
