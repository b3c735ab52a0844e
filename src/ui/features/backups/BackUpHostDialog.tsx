import { Button } from '@patternfly/react-core';
import { type ReactNode, useMemo, useState } from 'react';
import { noBackups } from '../../../contract/backups/backup.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { selectBackups } from '../../../health/site/backups.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { selectMembershipDoubts } from '../../../health/site/membership.ts';
import { FindingList } from '../../components/findings/FindingLine.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useAction } from '../../components/useAction.ts';
import { useAnswer } from '../../components/useAnswer.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useConsole, useConsoleClient } from '../../store/ConsoleContext.tsx';
import type { ConsoleState } from '../../store/state.ts';
import { useBackupVms } from '../../store/useBackupVms.ts';
import { RepositoryDialog } from './RepositoryDialog.tsx';
import { texts } from './texts/index.ts';

const words = texts.singleHost;
/** From the end of the installation until the host reports through its new program. */
const reportsMs = 60_000;

const clusterOf = (state: ConsoleState, hostId: string) =>
  selectClusters(state).find((site) => !siteAbilities(site).hasQuorum && site.viewFrom.id === hostId);

/** The ID under which a single host can be given backup settings. Undefined until then. */
function readyId(state: ConsoleState, hostId: string): string | undefined {
  const { key = '', id } = clusterOf(state, hostId) ?? {};
  const isReady =
    selectBackups(state)[key]?.live === true && (selectMembershipDoubts(state)[key] ?? []).length === 0;
  return isReady ? (id ?? undefined) : undefined;
}

/** From a bare host to its first backup in one dialog. `isRecovery`: its VMs are to come from a repository, with their jobs. */
export function BackUpHostDialog({
  host,
  isRecovery,
  close,
}: {
  host: HostIdentity;
  isRecovery: boolean;
  close: () => void;
}) {
  const { store, call } = useConsoleClient();
  const [operationId, setOperationId] = useState<string | null>(null);
  const step = useConsole(({ operations }) =>
    operations.find(({ id }) => id === operationId)?.steps.find(({ state }) => state === 'running'),
  );
  const review = () => call('deploy.reviewAlone', { hostId: host.id });
  const first = useAnswer(review, host.id);
  const [later, setLater] = useState<typeof first.answer>(null);
  const reviewed = later ?? first.answer;
  const isChecking = reviewed === null && first.error === null;
  // If the first review failed, the admin may have fixed the cause since. Otherwise this shows the error.
  const confirm = async (): Promise<boolean> => {
    if (reviewed !== null) return true;
    const answer = await review();
    setLater(answer);
    return answer.findings.length === 0;
  };
  const cancel = useAction(() => call('operations.cancel', { operationId: operationId ?? '' }));
  const isInstalling = useConsole(({ operations }) =>
    operations.some(({ id, endedAt }) => id === operationId && endedAt === undefined),
  );
  const notice = (): ReactNode => {
    if (isChecking) return <Status tone="working">{words.checking}</Status>;
    if (!isInstalling)
      return reviewed?.findings.length ? <FindingList findings={reviewed.findings} hideHost /> : null;
    return (
      <div className="mm-bar">
        <Button variant="link" isInline isDisabled={cancel.pending} onClick={() => void cancel.run()}>
          {words.cancel}
        </Button>
        <span>{step?.detail}</span>
      </div>
    );
  };
  const key = useConsole((state) => clusterOf(state, host.id)?.key ?? '');
  const vms = useBackupVms(useMemo(() => ({ key }), [key]));
  const known = useConsole((state) => selectBackups(state)[key]);
  const until = <T,>(found: (state: ConsoleState) => T | undefined, limitMs?: number): Promise<T> =>
    new Promise((resolve, reject) => {
      const silent = new MinimeError({
        kind: 'timeout',
        message: words.silent(host.name),
        remedy: words.silentRemedy,
      });
      const timer = limitMs === undefined ? undefined : setTimeout(() => end(() => reject(silent)), limitMs);
      const look = (): void => {
        const value = found(store.getState());
        if (value !== undefined) end(() => resolve(value));
      };
      const stop = store.subscribe(look);
      function end(settle: () => void): void {
        clearTimeout(timer);
        stop();
        settle();
      }
      look();
    });
  const install = async (): Promise<string> => {
    if (readyId(store.getState(), host.id) === undefined) {
      const { operationId: id } = await call('deploy.alone', { hostId: host.id });
      setOperationId(id);
      const ended = await until(({ operations }) =>
        operations.find((one) => one.id === id && one.endedAt !== undefined),
      );
      if (ended.state !== 'done')
        throw new MinimeError(ended.error ?? { kind: 'cancelled', message: words.cancelled });
    }
    return await until((state) => readyId(state, host.id), reportsMs);
  };
  return (
    <RepositoryDialog
      cluster={undefined}
      backups={known ?? { settings: noBackups, revision: 0 }}
      isRecovery={isRecovery}
      vms={vms}
      install={{
        hostId: host.id,
        title: isRecovery ? words.restore : words.backUp,
        what: words.installs(host.name),
        step: step?.title,
        notice: notice(),
        isChecking,
        confirm,
        run: install,
        done: (id) => navigate({ screen: 'cluster', key: id, tab: 'backups' }),
      }}
      close={close}
    />
  );
}
