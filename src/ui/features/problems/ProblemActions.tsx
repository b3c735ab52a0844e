import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import type { Problem } from '../../../health/problems/problems.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import type { PausedOnHost } from '../../../health/site/vmProblem.ts';
import { Command } from '../../components/Command.tsx';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../components/useAction.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { ConfirmMissing, ConfirmOffButton } from '../confirm-off/ConfirmMissing.tsx';
import { CopyRemedy } from '../copies/OtherCopies.tsx';
import { ChangeButton } from '../deploy/change/ChangeDialog.tsx';
import { FenceHostDialog } from '../deploy/FenceHostDialog.tsx';
import { FenceTestDialog } from '../deploy/FenceTestDialog.tsx';
import { WatchdogTestDialog } from '../deploy/WatchdogTestDialog.tsx';
import { MigrateDialog } from '../host-choice/MigrateDialog.tsx';
import { PauseDialog, ResumeDialog } from '../pause/PauseDialogs.tsx';
import { texts as pauseTexts } from '../pause/texts.ts';
import { StartFromReplica } from '../replicas/StartFromReplica.tsx';
import { EsxiRemedy } from '../vmware/hosts/EsxiRemedy.tsx';
import { DownVms } from './DownVms.tsx';
import { actionsOf, type ProblemAction } from './problemActions.ts';
import { RestrainUpdaters } from './RestrainUpdaters.tsx';
import { texts } from './texts.ts';

const words = texts.actions;

/** The buttons that help with a problem, for the `action` of its line. */
export function ProblemActions({ cluster, problem }: { cluster: Cluster; problem: Problem }) {
  const { resume, finding, staleSince } = problem;
  if (cluster.id === null) return null;
  if (resume !== undefined) return <ResumeVms clusterId={cluster.id} paused={resume} />;
  if (finding.copy !== undefined) return <CopyRemedy cluster={cluster} named={finding.copy} />;
  if (finding.stranded !== undefined)
    return (
      <StartFromReplica
        clusterId={cluster.id}
        clusterKey={cluster.key}
        uuids={finding.stranded.map(({ uuid }) => uuid)}
      />
    );
  if (finding.cutOff !== undefined && staleSince === null && cluster.hosts.length > 1) {
    const { id: clusterId } = cluster;
    const vms = finding.cutOff.map((vm) => ({ ...vm, node: finding.host ?? '' }));
    return (
      <DialogButton text={words.migrate(vms.length)} variant="primary" size="sm">
        {(close) => <MigrateDialog clusterId={clusterId} vms={vms} close={close} />}
      </DialogButton>
    );
  }
  const down = finding.down ?? [];
  // A host that is out of touch reports an old state.
  const isDecidable = down.length > 0 && staleSince === null;
  const actions = isDecidable ? [] : actionsOf(problem, cluster);
  const shown = actions.map((action) => (
    <Action key={action.kind} cluster={cluster} clusterId={cluster.id ?? ''} action={action} />
  ));
  return (
    <>
      {down.length === 0 ? null : (
        <DownVms clusterId={cluster.id} clusterKey={cluster.key} vms={down} isOffered={isDecidable} />
      )}
      {actions.length === 0 ? null : <EsxiRemedy cluster={cluster} finding={finding} />}
      {shown}
    </>
  );
}

interface ActionProps {
  cluster: Cluster;
  clusterId: string;
  action: ProblemAction;
}

function Action({ cluster, clusterId, action }: ActionProps) {
  const call = useCall();
  const { run, pending, error } = useAction(async () => {
    if (action.kind === 'sync') await call('hosts.sync', { hostId: action.hostId });
    if (action.kind === 'connect') await call('hosts.connect', { hostId: action.hostId });
  });
  switch (action.kind) {
    case 'open':
      return <a href={action.href}>{action.text}</a>;
    case 'self-test':
      return <TestAgain hostId={action.hostId} />;
    case 'restrain-updaters':
      return <RestrainUpdaters cluster={cluster} />;
    case 'copy':
      return <Command text={action.command} />;
    case 'test-fencing':
      return (
        <DialogButton text={words.testFencing} size="sm">
          {(close) => <FenceTestDialog cluster={cluster} clusterId={clusterId} close={close} />}
        </DialogButton>
      );
    case 'test-watchdog':
      return (
        <DialogButton text={words.testWatchdog} size="sm">
          {(close) => (
            <WatchdogTestDialog cluster={cluster} clusterId={clusterId} host={action.host} close={close} />
          )}
        </DialogButton>
      );
    case 'addHost':
    case 'addWitness':
    case 'changeWitness':
    case 'finishChange':
      return <ChangeButton kind={action.kind} clusterId={clusterId} />;
    case 'resume-ha':
      return (
        <DialogButton text={pauseTexts.resume.button} variant="primary" size="sm">
          {(close) => <ResumeDialog cluster={cluster} clusterId={clusterId} close={close} />}
        </DialogButton>
      );
    case 'pause-ha':
      return (
        <DialogButton text={action.text} size="sm">
          {(close) => <PauseDialog cluster={cluster} clusterId={clusterId} close={close} />}
        </DialogButton>
      );
    case 'confirm-off':
      return <ConfirmOffButton clusterId={clusterId} host={action.host} />;
    case 'confirm-missing':
      return <ConfirmMissing cluster={cluster} clusterId={clusterId} />;
    case 'fence':
      return (
        <DialogButton text={words.fence(action.host)} variant="danger" size="sm">
          {(close) => <FenceHostDialog clusterId={clusterId} host={action.host} close={close} />}
        </DialogButton>
      );
    case 'sync':
    case 'connect':
      return (
        <>
          <Button
            variant="secondary"
            size="sm"
            isDisabled={pending}
            isLoading={pending}
            onClick={() => void run()}
          >
            {action.kind === 'connect' ? words.connect : words.sync(action.host)}
          </Button>
          {error === null ? null : <ErrorNotice error={error} />}
        </>
      );
  }
}

function TestAgain({ hostId }: { hostId: string }) {
  const call = useCall();
  const runs = useConsole((state) => state.sections.system[hostId]?.selfTest?.step !== undefined);
  const { run, pending, error } = useAction(() => call('hosts.selfTest', { hostId, action: 'start' }));
  return (
    <>
      <Button
        variant="secondary"
        size="sm"
        isDisabled={pending || runs}
        isLoading={pending || runs}
        onClick={() => void run()}
      >
        {words.testAgain}
      </Button>
      {error === null ? null : <ErrorNotice error={error} />}
    </>
  );
}

/** Resumes paused VMs. If that works, the problem goes away. */
function ResumeVms({ clusterId, paused }: { clusterId: string; paused: readonly PausedOnHost[] }) {
  const call = useCall();
  const [errors, setErrors] = useState<ErrorInfo[]>([]);
  const resume = useAction(async () => {
    setErrors([]);
    const results = await Promise.allSettled(
      paused.map(({ node, uuids }) => call('vm.resume', { clusterId, node, uuids })),
    );
    // If one host fails to resume its VMs, the others still do.
    setErrors(results.flatMap((one) => (one.status === 'rejected' ? [toErrorInfo(one.reason)] : [])));
  });
  const vms = paused.reduce((sum, { uuids }) => sum + uuids.length, 0);
  return (
    <>
      <Button
        variant="primary"
        size="sm"
        isDisabled={resume.pending}
        isLoading={resume.pending}
        onClick={() => void resume.run()}
      >
        {texts.actions.resume(vms)}
      </Button>
      {errors.map((error) => (
        <ErrorNotice key={`${error.host ?? ''} ${error.message}`} error={error} />
      ))}
    </>
  );
}
