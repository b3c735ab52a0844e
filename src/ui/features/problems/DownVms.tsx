import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { Finding } from '../../../contract/finding.ts';
import { isTied } from '../../../contract/host-api/protection.ts';
import { selectBackups } from '../../../health/site/backups.ts';
import type { VmRow } from '../../../health/site/vms.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../components/useAction.ts';
import { routeHref } from '../../routes/routes.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { useClusterVms } from '../../store/useClusterVms.ts';
import { StartFromReplica } from '../replicas/StartFromReplica.tsx';
import { texts } from './texts.ts';

const words = texts.down;

interface DownVmsProps {
  clusterId: string;
  clusterKey: string;
  vms: NonNullable<Finding['down']>;
  /** False hides the buttons. An open dialog stays. */
  isOffered: boolean;
}

/**
 * For VMs that should run and are down: the admin starts them now, or leaves them off. The problem then
 * changes or goes away.
 */
export function DownVms({ isOffered, ...props }: DownVmsProps) {
  /** The VMs to choose from, as they were when the dialog was opened. */
  const [leaving, setLeaving] = useState<DownVmsProps['vms'] | null>(null);
  return (
    <>
      {isOffered ? <Decisions {...props} leaveOff={() => setLeaving(props.vms)} /> : null}
      {leaving === null ? null : (
        <LeaveOffDialog clusterId={props.clusterId} vms={leaving} close={() => setLeaving(null)} />
      )}
    </>
  );
}

interface DecisionsProps extends Omit<DownVmsProps, 'isOffered'> {
  leaveOff: () => void;
}

function Decisions({ clusterId, clusterKey, vms, leaveOff }: DecisionsProps) {
  const call = useCall();
  const uuids = vms.map(({ uuid }) => uuid);
  const [isRequested, setRequested] = useState(false);
  const start = useAction(async () => {
    await call('vm.decide', { clusterId, uuids, what: 'try-again' });
    setRequested(true);
  });
  return (
    <div className="mm-finding-action">
      <div className="mm-finding-buttons">
        <Button
          variant="primary"
          size="sm"
          isDisabled={start.pending}
          isLoading={start.pending}
          onClick={() => void start.run()}
        >
          {words.start(vms.length)}
        </Button>
        <Button variant="secondary" size="sm" onClick={leaveOff}>
          {words.leaveOff}
        </Button>
        <StartFromReplica clusterId={clusterId} clusterKey={clusterKey} uuids={uuids} />
        <RestoreLinks clusterKey={clusterKey} vms={vms} />
      </div>
      <p role="status" className="mm-dim">
        {isRequested && !start.pending && start.error === null ? words.requested : null}
      </p>
      {start.error === null ? null : <ErrorNotice error={start.error} />}
    </div>
  );
}

/** More links would hide the buttons. */
const mostLinks = 3;

/**
 * Only for VMs whose disk or definition is gone, or is in a host that is down. Any other VM would lose what it wrote
 * since its last backup, although it only waits for room, for example.
 */
function RestoreLinks({ clusterKey, vms }: Pick<DownVmsProps, 'clusterKey' | 'vms'>) {
  const backups = useConsole((state) => selectBackups(state)[clusterKey]);
  const { byUuid } = useClusterVms({ key: clusterKey });
  const isOnDeadHost = (row: VmRow | undefined): boolean =>
    row !== undefined &&
    row.left !== null &&
    (isTied(row.shown.vm.protection) || row.shown.vm.protection.replicated === true) &&
    row.shown.vm.disks.some(({ source, shared }) => source !== undefined && !shared);
  const newestFirst = [...(backups?.rows ?? []), ...(backups?.copies ?? [])].sort(
    (a, b) => (b.last?.at ?? 0) - (a.last?.at ?? 0),
  );
  const rows = vms
    .filter(({ uuid, isLost }) => isLost === true || isOnDeadHost(byUuid.get(uuid)))
    .flatMap((vm) => newestFirst.find(({ uuid, last }) => uuid === vm.uuid && last !== undefined) ?? []);
  return rows.slice(0, mostLinks).map(({ uuid, name, repository }) => (
    <a key={uuid} href={routeHref({ screen: 'restore-points', key: clusterKey, repository, uuid })}>
      {words.restore(name)}
    </a>
  ));
}

interface LeaveOffDialogProps extends Pick<DownVmsProps, 'clusterId' | 'vms'> {
  close: () => void;
}

function LeaveOffDialog({ clusterId, vms, close }: LeaveOffDialogProps) {
  const call = useCall();
  const [chosen, setChosen] = useState<ReadonlySet<string>>(
    () => new Set(vms.length === 1 ? vms.map(({ uuid }) => uuid) : []),
  );
  const choose = (uuid: string, on: boolean) => {
    const next = new Set(chosen);
    if (on) next.add(uuid);
    else next.delete(uuid);
    setChosen(next);
  };
  const [only] = vms;
  return (
    <ActionDialog
      title={vms.length === 1 && only !== undefined ? words.leaveOffTitle(only.name) : words.chooseTitle}
      action={words.leaveOffAction}
      isDisabled={chosen.size === 0}
      perform={() => call('vm.decide', { clusterId, uuids: [...chosen], what: 'leave-off' })}
      close={close}
    >
      <p>{words.leaveOffMeaning}</p>
      {vms.length === 1
        ? null
        : vms.map(({ uuid, name }) => (
            <Checkbox
              key={uuid}
              label={name}
              isChecked={chosen.has(uuid)}
              onChange={(on) => choose(uuid, on)}
            />
          ))}
    </ActionDialog>
  );
}
