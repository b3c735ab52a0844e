import { useState } from 'react';
import { identityChanges, identityOf, type KnownHost } from '../../../contract/console-api/membership.ts';
import { selectKnownHosts } from '../../../health/site/membership.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { Pair } from '../../components/layout/Pair.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.membership;

interface ConfirmMembersDialogProps {
  clusterName: string;
  hosts: KnownHost[];
  close: () => void;
}

/** Shows what hosts report about themselves beside what was confirmed before, for the admin to compare. */
export function ConfirmMembersDialog({ clusterName, hosts, close }: ConfirmMembersDialogProps) {
  const call = useCall();
  const known = useConsole(selectKnownHosts);
  // Only what the admin has compared is confirmed, also if other hosts report something meanwhile.
  const [members] = useState(() =>
    hosts.flatMap((host) => {
      const identity = identityOf(host);
      return identity === null ? [] : [{ host, hostId: host.entry.id, identity }];
    }),
  );
  return (
    <ActionDialog
      title={words.confirmTitle(clusterName)}
      action={words.confirm(members.length)}
      perform={() =>
        call('hosts.confirmMembers', {
          members: members.map(({ hostId, identity }) => ({ hostId, identity })),
        })
      }
      close={close}
    >
      <p>{words.confirmWhy}</p>
      {members.map(({ host, hostId, identity }) => (
        <section key={hostId} aria-label={identity.nodeName}>
          <h2 className="mm-subhead">{words.host(identity.nodeName, host.entry.address)}</h2>
          <dl className="mm-pairs">
            <dt>{words.machineId}</dt>
            <dd className="mm-code">{identity.machineId}</dd>
            <dt>{words.hostKey}</dt>
            <dd className="mm-code">{identity.hostKey ?? words.hostKeyUnknown}</dd>
            <Pair name={words.clusterKey}>
              <Proof host={known.find(({ entry }) => entry.id === hostId) ?? host} />
            </Pair>
          </dl>
          {host.entry.pinned === undefined
            ? null
            : identityChanges(host.entry.pinned, identity).map((change) => (
                <Status key={change} tone="warning">
                  {change}
                </Status>
              ))}
        </section>
      ))}
    </ActionDialog>
  );
}

function Proof({ host }: { host: KnownHost }) {
  const { proof } = host.connection;
  if (proof === undefined) return <Status tone="unknown">{words.notChecked}</Status>;
  return proof.genuine ? (
    <Status tone="ok">{words.proven(proof.by)}</Status>
  ) : (
    <Status tone="error">{words.notProven(proof.by)}</Status>
  );
}
