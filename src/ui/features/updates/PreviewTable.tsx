import { Td, Tr } from '@patternfly/react-table';
import type { HostUpdatePreview } from '../../../contract/cluster/update.ts';
import { firstOf } from '../../../util/words.ts';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Status } from '../../components/status/Status.tsx';
import { texts } from './texts.ts';

const words = texts.preview;
const [hostColumn, updatesColumn, rebootColumn, vmsColumn] = words.columns;

interface PreviewTableProps {
  hosts: readonly HostUpdatePreview[];
  alwaysReboot?: boolean;
}

export function PreviewTable({ hosts, alwaysReboot = false }: PreviewTableProps) {
  return (
    <div className="mm-update-table">
      <DataTable
        label={words.table}
        columns={[
          [hostColumn, 15],
          [updatesColumn, 30],
          [rebootColumn, 15],
          [vmsColumn, 40],
        ]}
      >
        {hosts.map((host) => {
          // A host that could not be asked has an obstacle, and nothing else.
          const isUnknown = host.obstacles.length > 0 && host.count === 0 && host.vms.length === 0;
          const reboot = host.isSkipped
            ? words.skipped
            : alwaysReboot
              ? words.ordered
              : words.reboots[host.reboot];
          return (
            <Tr key={host.host}>
              <Td dataLabel={hostColumn}>
                {host.obstacles.length === 0 ? host.host : <Status tone="error">{host.host}</Status>}
              </Td>
              <Td dataLabel={updatesColumn}>
                {isUnknown ? words.unknown : <Packages host={host} />}
                {host.isUnproved ? <div className="mm-because">{words.unproved}</div> : null}
                {host.heldBack === undefined ? null : (
                  <div>
                    <Status tone="warning">{words.heldBack(firstOf(host.heldBack, 10))}</Status>
                  </div>
                )}
              </Td>
              <Td dataLabel={rebootColumn}>{isUnknown ? words.unknown : reboot}</Td>
              <Td dataLabel={vmsColumn}>{isUnknown ? words.unknown : <Vms host={host} />}</Td>
            </Tr>
          );
        })}
      </DataTable>
    </div>
  );
}

export function Packages({
  host: { count, packages },
}: {
  host: Pick<HostUpdatePreview, 'count' | 'packages'>;
}) {
  if (count === 0) return words.none;
  return (
    <details>
      <summary>{words.packages(count, packages.filter(({ security }) => security).length)}</summary>
      <ul className="mm-update-packages" tabIndex={0}>
        {packages.map(({ name, from, to, security }) => (
          <li key={`${name} ${to}`}>
            {name}{' '}
            <span className="mm-dim">
              {from === undefined ? to : `${from} → ${to}`}
              {security ? `, ${words.security}` : ''}
            </span>
          </li>
        ))}
        {count > packages.length ? <li>{words.more(count - packages.length)}</li> : null}
      </ul>
    </details>
  );
}

function Vms({ host: { isSkipped, vms } }: { host: HostUpdatePreview }) {
  if (vms.length === 0) return <span className="mm-dim">{isSkipped ? words.stay : words.noVms}</span>;
  const staying = vms.filter(({ to }) => to === undefined);
  const targets = [...new Set(vms.flatMap(({ to }) => to ?? []))].sort();
  const namesTo = (target: string): string =>
    vms.flatMap(({ name, to }) => (to === target ? name : [])).join(', ');
  return (
    <>
      {[...new Set(staying.map(({ reason }) => reason))].map((reason) => (
        <div key={reason ?? ''}>
          <Status tone="warning">
            {words.stops(staying.flatMap((vm) => (vm.reason === reason ? vm.name : [])).join(', '))}
          </Status>
          {reason === undefined ? null : <div className="mm-because">{reason}</div>}
        </div>
      ))}
      {targets.map((target) => (
        <div key={target}>
          <span className="mm-dim">{words.to(target)}</span> {namesTo(target)}
        </div>
      ))}
    </>
  );
}
