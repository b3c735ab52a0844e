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
  close,
}: ConfirmOffDialogProps) {
  const call = useCall();
  return (
    <ConfirmByTyping
      title={words.title(host)}
      expected={host}
      expectedIs={words.expected}
      action={isAwaited ? words.startAll(host) : words.startElsewhere(host)}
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
        {isEsxi ? words.esxi(host) : isAwaited ? words.allStart(host) : words.elsewhere(host)}{' '}
        <strong>{words.danger(host)}</strong>
      </p>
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
