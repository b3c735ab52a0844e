import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { CallOutput } from '../../../contract/console-api/consoleApi.ts';
import { type SiteAction, siteAbilities } from '../../../health/site/abilities.ts';
import { type Cluster, isPaused } from '../../../health/site/clusters.ts';
import { ActionMenu } from '../../components/ActionMenu.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../components/useAction.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { PauseDialog, ResumeDialog } from '../pause/PauseDialogs.tsx';
import { StopSiteDialog } from '../power/StopSiteDialog.tsx';
import { ChangeDialog } from './change/ChangeDialog.tsx';
import { isChangeKind } from './change/changeDraft.ts';
import { RemoveClusterDialog } from './cluster/RemoveClusterDialog.tsx';
import { ShrinkDialog } from './cluster/ShrinkDialog.tsx';
import { UpdateReviewDialog } from './cluster/UpdateReviewDialog.tsx';
import { needsUpdate } from './cluster/updates.ts';
import { FenceTestDialog } from './FenceTestDialog.tsx';
import { texts } from './texts/index.ts';
import { WatchdogTestDialog } from './WatchdogTestDialog.tsx';

const words = texts.actions;

/** Actions on a whole cluster. Minime does not change a cluster that it did not deploy. */
export function ClusterActions({ cluster }: { cluster: Cluster }) {
  // If only some hosts are read-only, Minime asks the others.
  const isReadOnly = useConsole(({ entries }) =>
    cluster.hosts.every(({ host }) => host === null || entries[host.id]?.readOnly === true),
  );
  if (cluster.id === null || isReadOnly)
    return <span className="mm-dim">{isReadOnly ? words.readOnly : words.notManaged}</span>;
  return <ManagedActions cluster={cluster} clusterId={cluster.id} />;
}

function ManagedActions({ cluster, clusterId }: { cluster: Cluster; clusterId: string }) {
  const call = useCall();
  const [dialog, setDialog] = useState<SiteAction | null>(null);
  const opened = { cluster, clusterId, close: () => setDialog(null) };
  const offersUpdate = useConsole(needsUpdate(cluster));
  // The embedded cluster has a fixed number of hosts. It can be removed from its hosts only if Minime
  // deployed it there, not if they came with high availability.
  const embedded = cluster.hosts.some(({ host }) => host?.embedded === true);
  const deployed = useConsole((state) => !embedded || state.embedded?.bare === true);
  const show = ({ operationId }: { operationId: string }) => navigate({ screen: 'activity', operationId });
  const verify = useAction(async () => show(await call('deploy.verify', { clusterId })));
  const [review, setReview] = useState<CallOutput<'deploy.reviewUpdate'> | null>(null);
  const startUpdate = async (reviewed?: string) =>
    show(await call('deploy.updateHostProgram', { clusterId, reviewed }));
  const update = useAction(async () => {
    const changes = await call('deploy.reviewUpdate', { clusterId });
    if (changes.steps.length === 0) await startUpdate();
    else setReview(changes);
  });
  const error = verify.error ?? update.error;
  const { actions, noun } = siteAbilities(cluster);
  // Only a Corosync that runs tells of its witness.
  const mayHaveWitness =
    cluster.view.witness !== undefined || (isPaused(cluster) && cluster.hosts.length === 2);
  const inMenu = {
    verify: false,
    pause: !isPaused(cluster),
    // One host may still be paused, if it was off when the others resumed.
    resume: cluster.hosts.some(({ host, view }) => host?.freshness === 'live' && view?.pause !== undefined),
    stopSite: true,
    testFencing: !isPaused(cluster),
    testWatchdog: !isPaused(cluster) && cluster.view.fencing.method.startsWith('sbd'),
    remove: deployed,
    addHost: !embedded,
    replaceHost: !embedded,
    removeHost: !embedded,
    addWitness: !embedded && cluster.hosts.length === 2 && !mayHaveWitness,
    changeWitness: !embedded && mayHaveWitness,
    changeFencing: !embedded,
    grow: !embedded,
    shrink: !embedded,
  };
  const items = actions
    .filter((action) => inMenu[action])
    .map((action) => ({
      label: action === 'remove' ? texts.removal[noun].action : words[action],
      isDanger: action === 'stopSite' || action === 'remove' || action === 'shrink',
      onClick: () => (action === 'grow' ? navigate({ screen: 'deploy' }) : setDialog(action)),
    }));
  return (
    <>
      {offersUpdate ? (
        <Button variant="primary" isLoading={update.pending} onClick={() => void update.run()}>
          {words.update}
        </Button>
      ) : null}
      {actions.includes('verify') && !isPaused(cluster) && (
        <Button variant="secondary" isLoading={verify.pending} onClick={() => void verify.run()}>
          {words.verify}
        </Button>
      )}
      {items.length === 0 ? null : <ActionMenu text={words.menu[noun]} items={items} />}
      {error === null ? null : <ErrorNotice error={error} />}
      {review === null ? null : (
        <UpdateReviewDialog review={review} update={startUpdate} close={() => setReview(null)} />
      )}
      {isChangeKind(dialog) ? (
        <ChangeDialog kind={dialog} clusterId={clusterId} close={opened.close} />
      ) : null}
      {dialog === 'pause' ? <PauseDialog {...opened} /> : null}
      {dialog === 'resume' ? <ResumeDialog {...opened} /> : null}
      {dialog === 'stopSite' ? <StopSiteDialog {...opened} /> : null}
      {dialog === 'testFencing' ? <FenceTestDialog {...opened} /> : null}
      {dialog === 'testWatchdog' ? <WatchdogTestDialog {...opened} /> : null}
      {dialog === 'shrink' ? <ShrinkDialog {...opened} /> : null}
      {dialog === 'remove' ? <RemoveClusterDialog {...opened} /> : null}
    </>
  );
}
