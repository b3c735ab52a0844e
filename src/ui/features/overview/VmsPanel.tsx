import { Td, Tr } from '@patternfly/react-table';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Status } from '../../components/status/Status.tsx';
import { routeHref } from '../../routes/routes.ts';
import { texts } from '../hosts/texts/index.ts';
import { useInventory, vmRoute } from '../vms/rows/inventory.ts';

const { title, columns, more } = texts.vms;
const mostShown = 12;

export function VmsPanel({ clusterKey }: { clusterKey: string }) {
  const rows = useInventory(clusterKey);
  return (
    <Panel title={title}>
      <DataTable label={title} columns={[columns.name, columns.state, columns.host]}>
        {rows.slice(0, mostShown).map((row) => (
          <Tr key={row.key}>
            <Td>
              <a href={routeHref(vmRoute(row))}>{row.name}</a>
            </Td>
            <Td>
              <Status tone={row.status.tone}>{row.status.word}</Status>
            </Td>
            <Td>{row.home}</Td>
          </Tr>
        ))}
      </DataTable>
      {rows.length > mostShown ? <p className="mm-dim">{more(rows.length - mostShown)}</p> : null}
    </Panel>
  );
}
