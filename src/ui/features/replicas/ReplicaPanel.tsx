import { Button, Progress } from '@patternfly/react-core';
import { useState } from 'react';
import {
  lossOfOldDisks,
  lossOfReplica,
  type ReplicasSection,
  type SentReplica,
} from '../../../contract/vm/replicas.ts';
import { type Cluster } from '../../../health/site/clusters.ts';
import { lacksReplica, type VmRow } from '../../../health/site/vms.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Status } from '../../components/status/Status.tsx';
import { momentWord } from '../../components/time/moment.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { ReplicateDialog } from './ReplicateDialog.tsx';
import { StartFromReplica } from './StartFromReplica.tsx';
import { texts } from './texts.ts';
import { useReplicas } from './useReplicas.ts';

/** On the page of a VM that has local disks. */
export function ReplicaPanel({ cluster, row }: { cluster: Cluster; row: VmRow }) {
  const call = useCall();
  const sections = useReplicas(cluster.key);
  const [dialog, setDialog] = useState<'set' | 'end' | null>(null);
  const [{ uuid, name }, clusterId] = [row, cluster.id];
  const wish = sections[0]?.settings.vms[uuid];
  if (clusterId === null || (wish === undefined && dialog === null && !lacksReplica(row))) return null;
  const sent = sections.flatMap((each) => each.sent).find((each) => each.uuid === uuid);
  const close = () => setDialog(null);
  const actions = (
    <div className="mm-bar">
      <StartFromReplica
        clusterId={clusterId}
        clusterKey={cluster.key}
        uuids={sent?.diskFault ? [uuid] : []}
      />
      <Button variant="secondary" size="sm" onClick={() => setDialog('set')}>
        {wish === undefined ? texts.replicate : texts.change}
      </Button>
      {wish === undefined ? null : (
        <Button variant="secondary" size="sm" onClick={() => setDialog('end')}>
          {texts.end.button}
        </Button>
      )}
    </div>
  );
  return (
    <Panel title={texts.title} actions={actions} summary={wish && <Summary sent={sent} row={row} />}>
      <p className="mm-dim">{wish === undefined ? texts.none : texts.wish(wish)}</p>
      {sent?.copying && (
        <Progress
          size="sm"
          title={texts.progress(sent.copying.to)}
          value={Math.floor(100 * sent.copying.share)}
        />
      )}
      {sent?.diskFault && <ErrorNotice error={sent.diskFault} />}
      {sent?.error &&
        !sent.diskFault &&
        (sent.error.kind === 'busy' ? (
          <Status tone="waiting">{sent.error.message}</Status>
        ) : (
          <ErrorNotice error={sent.error} />
        ))}
      {sections.map((section) => (
        <OldDisksOn
          key={section.host}
          clusterId={clusterId}
          uuid={uuid}
          section={section}
          loss={lossOfOldDisks(row, sections)}
        />
      ))}
      {dialog === 'set' ? <ReplicateDialog cluster={cluster} rows={[row]} close={close} /> : null}
      {dialog === 'end' ? (
        <ActionDialog
          title={texts.end.title(name)}
          action={texts.end.action}
          isDanger
          perform={() =>
            call('replica.set', { clusterId, node: cluster.viewFrom.name, vms: { [uuid]: null } })
          }
          close={close}
        >
          <p>{lossOfReplica(row, sections)}</p>
        </ActionDialog>
      ) : null}
    </Panel>
  );
}

function Summary({ sent, row }: { sent: SentReplica | undefined; row: VmRow }) {
  if (sent === undefined) return <Status tone="unknown">{texts.unknown}</Status>;
  if (sent.peer === undefined || sent.lossS === undefined)
    return <Status tone="warning">{texts.notReady}</Status>;
  return <Status tone={row.protected ? 'ok' : 'warning'}>{texts.on(sent.peer, sent.lossS)}</Status>;
}

function OldDisksOn({
  clusterId,
  uuid,
  section: { host, old },
  loss,
}: {
  clusterId: string;
  uuid: string;
  section: ReplicasSection;
  loss: string;
}) {
  const call = useCall();
  const sets = old.filter((each) => each.uuid === uuid && each.until > 0);
  const words = texts.old;
  if (sets.length === 0) return null;
  return (
    <div>
      {sets.map(({ until, files, keptBecause }) => (
        <p key={until}>
          {keptBecause === undefined
            ? words.kept(host, momentWord(until, 0))
            : words.keptLonger(host, keptBecause)}{' '}
          <span className="mm-code">{files.join(', ')}</span>
        </p>
      ))}
      <DialogButton text={words.button} variant="link" isInline>
        {(close) => (
          <ActionDialog
            title={words.title(host)}
            action={words.action}
            isDanger
            perform={() => call('replica.discard', { clusterId, node: host, uuid })}
            close={close}
          >
            <p>{loss}</p>
          </ActionDialog>
        )}
      </DialogButton>
    </div>
  );
}
