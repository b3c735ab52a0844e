import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import type { Delivery } from '../../../contract/cluster/notifications.ts';
import type { TestDelivery } from '../../../contract/console-api/calls/clusterCalls.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useAction } from '../../components/useAction.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.test;
const { columns } = words;

/** `why`: why no test can be sent now. Null if one can. */
export function TestPanel({ clusterId, why }: { clusterId: string; why: string | null }) {
  const call = useCall();
  const [hosts, setHosts] = useState<TestDelivery[] | null>(null);
  const { run, pending, error } = useAction(async () => {
    setHosts(null);
    setHosts((await call('notifications.test', { clusterId })).hosts);
  });
  return (
    <Panel
      title={words.title}
      summary={why ?? words.summary}
      actions={
        <Button
          variant="secondary"
          isDisabled={why !== null || pending}
          isLoading={pending}
          onClick={() => void run()}
        >
          {words.send}
        </Button>
      }
    >
      {error === null ? null : <ErrorNotice error={error} />}
      <div role="status">{pending ? words.sending : hosts === null ? null : <Results hosts={hosts} />}</div>
    </Panel>
  );
}

const Results = ({ hosts }: { hosts: TestDelivery[] }) => (
  <DataTable label={words.results} columns={[columns.host, columns.email, columns.webhook, columns.ping]}>
    {hosts.map(({ host, deliveries, error }) => (
      <Tr key={host}>
        <Td dataLabel={columns.host}>{host}</Td>
        {deliveries === undefined ? (
          <Td colSpan={3}>
            <Status tone="error">{error?.message ?? words.noResponse}</Status>
          </Td>
        ) : (
          <>
            <Td dataLabel={columns.email}>
              <Outcome delivery={deliveries.email} sent={words.mailAccepted} />
            </Td>
            <Td dataLabel={columns.webhook}>
              <Outcome delivery={deliveries.webhook} sent={words.accepted} />
            </Td>
            <Td dataLabel={columns.ping}>
              <Outcome delivery={deliveries.ping ?? { state: 'off' }} sent={words.accepted} />
            </Td>
          </>
        )}
      </Tr>
    ))}
  </DataTable>
);

function Outcome({ delivery, sent }: { delivery: Delivery; sent: string }) {
  switch (delivery.state) {
    case 'off':
      return <span className="mm-dim">{words.notSet}</span>;
    case 'sent':
      return <Status tone="ok">{sent}</Status>;
    case 'failed':
      return <Status tone="error">{delivery.reason}</Status>;
  }
}
