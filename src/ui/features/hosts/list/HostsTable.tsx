import { Label } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useShallow } from 'zustand/react/shallow';
import { type HostGlance } from '../../../../contract/console-api/hostGlance.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { formatBytes } from '../../../../util/words.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { HostName } from '../../../components/HostName.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Meter } from '../../../components/Meter.tsx';
import { StaleBadge } from '../../../components/status/StaleBadge.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { type ConsoleState } from '../../../store/state.ts';
import { EmbeddedLabel } from '../../embedded/EmbeddedLabel.tsx';
import { AddHostDialog } from '../../host-connection/AddHostDialog.tsx';
import { VmwareHostMenu } from '../../vmware/hosts/VmwareHostMenu.tsx';
import { HostMenu } from '../actions/HostMenu.tsx';
import { MaintenanceLabel } from '../MaintenanceLabel.tsx';
import { texts } from '../texts/index.ts';
import { useGlance } from '../useGlance.ts';
import { type HostFigures, type InventoryHost } from './inventoryHost.ts';

const words = texts.list;
const { columns } = words;

interface HostsTableProps {
  label: string;
  rows: InventoryHost[];
  /** Null if the hosts are not in a cluster. */
  cluster: Cluster | null;
  /** For half the width of the screen. */
  isBrief?: boolean;
}

export function HostsTable({ label, rows, cluster, isBrief = false }: HostsTableProps) {
  const more = isBrief
    ? [columns.briefVms]
    : ([
        columns.vms,
        columns.platform,
        columns.system,
        columns.booted,
        [columns.actions, 'actions'],
      ] as const);
  return (
    <DataTable
      label={label}
      rows={isBrief ? rows.length : 0}
      columns={[columns.host, columns.state, columns.cpu, columns.memory, ...more]}
    >
      {rows.map((row) => (
        <HostRow key={row.key} row={row} cluster={cluster} isBrief={isBrief} />
      ))}
    </DataTable>
  );
}

const figuresOf = ({ vms, ...figures }: HostGlance): HostFigures => ({
  ...figures,
  running: vms?.filter(({ isRunning }) => isRunning).length,
  defined: vms?.length,
  hypervisor: vms === null ? words.noHypervisor('libvirt') : undefined,
});

function HostRow({
  row,
  cluster,
  isBrief,
}: {
  row: InventoryHost;
  cluster: Cluster | null;
  isBrief: boolean;
}) {
  const { name, address, href, status, staleSince, labels, linux, vmware } = row;
  const reported = useConsole(useShallow((state: ConsoleState) => row.figures(state.sections)));
  const { glance } = useGlance(linux);
  const {
    cpuPercent,
    memoryFree = 0,
    memoryTotal,
    running,
    defined,
    system,
    hypervisor,
    bootedAt,
  } = glance === undefined ? reported : figuresOf(glance);
  return (
    <Tr className={staleSince === undefined ? '' : 'mm-stale'}>
      <Td dataLabel={columns.host} modifier="breakWord">
        <a href={href}>
          <HostName name={name} width={isBrief ? 'half' : 'full'} />
        </a>
        {labels
          .filter((text) => !isBrief || text === words.coordinator)
          .map((text) => (
            <Label key={text} isCompact className="mm-after">
              {text}
            </Label>
          ))}{' '}
        {linux?.embedded && !isBrief ? <EmbeddedLabel /> : null}
        {isBrief || address === name ? null : <div className="mm-dim mm-address">{address}</div>}
      </Td>
      <Td dataLabel={columns.state}>
        <Status tone={status.tone}>{status.word}</Status>
        <div>{linux && <MaintenanceLabel clusterKey={cluster?.key ?? null} name={name} />}</div>
        {staleSince === undefined ? null : <StaleBadge since={staleSince} />}
      </Td>
      <Td dataLabel={columns.cpu}>
        {cpuPercent === undefined ? '–' : <Meter value={cpuPercent} label={words.cpuOf(name)} />}
      </Td>
      <Td dataLabel={columns.memory}>
        {memoryTotal ? (
          <Meter
            value={100 - (100 * memoryFree) / memoryTotal}
            label={words.memoryOf(name)}
            text={words.free(formatBytes(memoryFree))}
            warnAt={92}
          />
        ) : (
          '–'
        )}
      </Td>
      <Td dataLabel={isBrief ? columns.briefVms : columns.vms}>
        {running ?? '–'}
        {isBrief || running === undefined ? null : (
          <span className="mm-dim"> {words.ofAll(defined ?? 0)}</span>
        )}
      </Td>
      {isBrief ? null : (
        <>
          <Td dataLabel={columns.platform}>{row.platform}</Td>
          <Td dataLabel={columns.system}>
            {system}
            <div className="mm-dim">{linux === null ? words.notInConsole : hypervisor}</div>
          </Td>
          <Td dataLabel={columns.booted}>{bootedAt === undefined ? null : <Age at={bootedAt} />}</Td>
          <Td isActionCell>
            {linux && <HostMenu host={linux} cluster={cluster} />}
            {vmware && cluster && <VmwareHostMenu host={vmware} cluster={cluster} />}
            <DialogButton text={words.connectTo(name)} variant="link" isOffered={linux === null}>
              {(close) => <AddHostDialog suggestedAddress={name} close={close} />}
            </DialogButton>
          </Td>
        </>
      )}
    </Tr>
  );
}
