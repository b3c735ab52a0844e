import { goingOnAlone, goingOnWithoutPartner } from '../../../contract/cluster/lastVote.ts';
import { ConfirmByTyping } from '../../components/dialogs/ConfirmByTyping.tsx';
import { useCall } from '../../store/ConsoleContext.tsx';
import { KvmLosses } from './KvmLosses.tsx';
import { ReplicaLosses } from './ReplicaLosses.tsx';
import { confirmOff as words } from './texts.ts';

interface ConfirmOffDialogProps {
  clusterId: string;
  host: string;
  /** True if no VM of the cluster starts until this host is back or confirmed to be off. */
  blocksAllVms: boolean;
  isEsxi?: boolean;
  /** Set if the hosts that are left have no quorum: the other hosts that are still to be confirmed. */
  alsoMissing?: readonly string[];
  close: () => void;
}

/**
 * The admin confirms that a host is off, because the cluster could not fence it. The most dangerous action in
 * this console.
 */
export function ConfirmOffDialog({
  clusterId,
  host,
  blocksAllVms: isAwaited,
  isEsxi = false,
  alsoMissing,
  close,
}: ConfirmOffDialogProps) {
  const call = useCall();
  const hasMore = alsoMissing !== undefined && alsoMissing.length > 0;
  const usually = isEsxi ? words.esxi(host) : isAwaited ? words.allStart(host) : words.elsewhere(host);
  const effect = hasMore ? words.thenConfirm(alsoMissing) : alsoMissing ? words.lastToConfirm(host) : usually;
  return (
    <ConfirmByTyping
      title={words.title(host)}
      expected={host}
      expectedIs={words.expected}
      action={
        hasMore
          ? words.onlyConfirm(host)
          : isAwaited || alsoMissing
            ? words.startAll(host)
            : words.startElsewhere(host)
      }
      perform={() =>
        call(isEsxi ? 'vmware.confirmOff' : 'failover.confirmFenced', {
          clusterId,
          target: host,
          confirm: host,
        })
      }
      close={close}
    >
      <p>
        {effect} <strong>{words.danger(host)}</strong>
      </p>
      {alsoMissing === undefined ? null : <p>{goingOnAlone}</p>}
      {isAwaited ? <p>{goingOnWithoutPartner}</p> : null}
      {isEsxi ? <KvmLosses clusterId={clusterId} host={host} /> : null}
      <ReplicaLosses clusterId={clusterId} host={host} />
      <ul className="mm-certain">
        {words.makeSure.map((text) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
    </ConfirmByTyping>
  );
}
