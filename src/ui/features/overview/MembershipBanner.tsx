import { Alert, Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { Cluster } from '../../../health/site/clusters.ts';
import { selectKnownHosts, selectMembershipDoubts } from '../../../health/site/membership.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { ConfirmMembersDialog } from './ConfirmMembersDialog.tsx';
import { texts } from './texts.ts';

const words = texts.membership;

/**
 * Why Minime cannot change this cluster at the moment. If the admin can resolve this by confirming the hosts,
 * offers that.
 */
export function MembershipBanner({ cluster }: { cluster: Cluster }) {
  const doubts = useConsole(selectMembershipDoubts)[cluster.key] ?? [];
  const known = useConsole(selectKnownHosts);
  const [confirming, setConfirming] = useState(false);
  if (doubts.length === 0) return null;
  const toConfirm = new Set(doubts.flatMap(({ confirmable, hostIds }) => (confirmable ? hostIds : [])));
  const disputed = doubts.some(({ confirmable }) => !confirmable);
  return (
    <>
      <Alert
        variant={disputed ? 'danger' : 'warning'}
        isInline
        component="h2"
        title={disputed ? words.disputed(cluster.name) : words.unconfirmed(cluster.name)}
        actionLinks={
          disputed || toConfirm.size === 0 ? undefined : (
            <Button variant="secondary" size="sm" onClick={() => setConfirming(true)}>
              {words.review}
            </Button>
          )
        }
      >
        {disputed ? words.disputedWhy : words.unconfirmedWhy}
      </Alert>
      {confirming ? (
        <ConfirmMembersDialog
          clusterName={cluster.name}
          hosts={known.filter(({ entry }) => toConfirm.has(entry.id))}
          close={() => setConfirming(false)}
        />
      ) : null}
    </>
  );
}
