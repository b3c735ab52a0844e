import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { type Cluster } from '../../../health/site/clusters.ts';
import { lacksReplica, type VmRow } from '../../../health/site/vms.ts';
import { Status } from '../../components/status/Status.tsx';
import { ReplicateDialog } from './ReplicateDialog.tsx';
import { texts } from './texts.ts';

/** Replicates those of these VMs that need it. */
export function ReplicaOffer({ cluster, rows }: { cluster: Cluster; rows: readonly VmRow[] }) {
  const [chosen, setChosen] = useState<VmRow[] | null>(null);
  const lacking = cluster.id === null ? [] : rows.filter(lacksReplica);
  return (
    <>
      {lacking.length === 0 ? null : (
        <div className="mm-bar">
          <Status tone="info">{texts.offer(lacking.map(({ name }) => name))}</Status>
          <Button variant="secondary" size="sm" onClick={() => setChosen(lacking)}>
            {texts.replicate}
          </Button>
        </div>
      )}
      {chosen === null ? null : (
        <ReplicateDialog cluster={cluster} rows={chosen} close={() => setChosen(null)} />
      )}
    </>
  );
}
