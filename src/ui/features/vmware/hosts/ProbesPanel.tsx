import { Td, Tr } from '@patternfly/react-table';
import { type EsxiHost } from '../../../../health/site/vmware.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { StatusIcon } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { probe, hosts as words } from '../texts/hosts.ts';
import { probeStatus } from './esxiStatus.ts';
import { ProbeDialog } from './ProbeDialog.tsx';

const { columns } = words;

export const ProbesPanel = ({ clusterId, hosts }: { clusterId: string; hosts: readonly EsxiHost[] }) => (
  <Panel title={words.title}>
    <DataTable label={words.title} rows={hosts.length} columns={Object.values(columns)}>
      {hosts.map((host) => {
        const { tone, word } = probeStatus(host);
        return (
          <Tr key={host.name}>
            <Td dataLabel={columns.host}>{host.name}</Td>
            <Td dataLabel={columns.probe}>
              <StatusIcon tone={tone} />{' '}
              <DialogButton text={word} variant="link" isInline aria-label={probe.label(host.name, word)}>
                {(close) => <ProbeDialog clusterId={clusterId} host={host} close={close} />}
              </DialogButton>
            </Td>
            <Td dataLabel={columns.copied}>
              {host.copiedAt === undefined ? words.notYet : <Age at={host.copiedAt} />}
            </Td>
          </Tr>
        );
      })}
    </DataTable>
  </Panel>
);
