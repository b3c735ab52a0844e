import type { Cluster } from '../../../health/site/clusters.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { ConfirmOffDialog } from './ConfirmOffDialog.tsx';
import { confirmOff as words } from './texts.ts';

interface ConfirmOffButtonProps {
  clusterId: string;
  host: string;
  alsoMissing?: readonly string[];
}

export const ConfirmOffButton = (props: ConfirmOffButtonProps) => (
  <DialogButton text={words.open(props.host)} variant="danger" size="sm">
    {(close) => <ConfirmOffDialog {...props} blocksAllVms={false} close={close} />}
  </DialogButton>
);

/** For a side of three or more hosts without quorum, which goes on once all missing hosts are confirmed off. */
export function ConfirmMissing({ cluster: { hosts }, clusterId }: { cluster: Cluster; clusterId: string }) {
  const missing = hosts.filter(({ member }) => member?.online === false);
  const answering = missing.filter(({ host }) => host?.freshness === 'live').map(({ name }) => name);
  if (answering.length > 0) return <p>{words.answering(answering)}</p>;
  // The core sends each confirmation to the host that has most of them.
  const [confirmed = []] = hosts
    .map(({ host, view }) => (host?.freshness === 'live' ? (view?.confirmedOff ?? []) : []))
    .sort((a, b) => b.length - a.length);
  const names = missing.map(({ name }) => name);
  const unconfirmed = names.filter((name) => !confirmed.includes(name));
  // If the last unconfirmed host has returned instead, one more confirmation lets this side go on.
  const left = unconfirmed.length > 0 ? unconfirmed : names.slice(0, 1);
  if (left.length === 0) return null;
  return (
    <>
      <p>
        {words.toConfirm(
          left,
          names.filter((name) => !left.includes(name)),
        )}
      </p>
      <div className="mm-finding-buttons">
        {left.map((host) => (
          <ConfirmOffButton
            key={host}
            clusterId={clusterId}
            host={host}
            alsoMissing={left.filter((other) => other !== host)}
          />
        ))}
      </div>
    </>
  );
}
