import { Td, Tr } from '@patternfly/react-table';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Status } from '../../components/status/Status.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useInventory, vmRoute } from '../vms/rows/inventory.ts';
import { texts } from './texts/index.ts';

const { title, columns, more } = texts.vms;

export function VmsPanel({ clusterKey, vmwareHost }: { clusterKey: string; vmwareHost?: string }) {
  const rows = useInventory(clusterKey).filter(
    ({ vmware }) => !vmwareHost || vmware?.host.name === vmwareHost,
  );
  const mostShown = vmwareHost ? 50 : 12;
  return (
    <Panel title={title}>
      <DataTable
        label={title}
        columns={[columns.name, columns.state, vmwareHost ? columns.protection : columns.host]}
      >
        {rows.slice(0, mostShown).map((row) => (
          <Tr key={row.key}>
            <Td>
              <a href={routeHref(vmRoute(row))}>{row.name}</a>
            </Td>
            <Td>
              <Status tone={row.status.tone}>{row.status.word}</Status>
            </Td>
            <Td>
              {vmwareHost ? <Status tone={row.protection.tone}>{row.protection.word}</Status> : row.home}
            </Td>
          </Tr>
        ))}
      </DataTable>
      {rows.length > mostShown ? <p className="mm-dim">{more(rows.length - mostShown)}</p> : null}
    </Panel>
  );
}
