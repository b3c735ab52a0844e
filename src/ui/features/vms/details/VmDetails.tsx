import { storageAt } from '../../../../contract/host-api/storage.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import { formatBytes } from '../../../../util/words.ts';
import { FindingList } from '../../../components/findings/FindingLine.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age, Since } from '../../../components/time/Age.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { useOtherCopies } from '../../../store/useOtherCopies.ts';
import { CopyLines } from '../../copies/OtherCopies.tsx';
import { ActionButtons } from '../actions/ActionButtons.tsx';
import { VmHardware } from '../hardware/VmHardware.tsx';
import { texts } from '../texts/page.ts';
import { texts as states } from '../texts/states.ts';
import { isOnSingleHost, protectionStatus, startsBy, syncTone } from '../vmWords.ts';
import { VmBackups } from './VmBackups.tsx';
import { VmTrials } from './VmTrials.tsx';

const words = texts.details;

interface VmDetailsProps {
  row: VmRow;
  /** True on the page of the VM, which has a panel for them. */
  withoutTrials?: boolean;
}

export function VmDetails({ row, withoutTrials = false }: VmDetailsProps) {
  const { host, vm } = row.shown;
  const storage = useConsole((state) => state.sections.vms[host.id]?.storage);
  const copies = useOtherCopies(row.clusterKey, row.uuid);
  const freeAt = (source: string | undefined): string => {
    if (source === undefined || host.freshness !== 'live') return '';
    const space = storageAt(source, storage ?? [])?.space;
    return space ? words.free(formatBytes(space.free)) : '';
  };
  return (
    <div className="mm-vm-details">
      <ActionButtons row={row} />
      {row.findings.length === 0 ? (
        <Status tone={protectionStatus(row).tone}>
          {isOnSingleHost(row) ? states.alone : words.portable}
        </Status>
      ) : (
        <FindingList findings={row.findings} />
      )}
      <CopyLines copies={copies} hasButtons />
      <dl className="mm-pairs">
        {withoutTrials || vm.copy !== undefined || row.tried.length + row.untried.length === 0 ? null : (
          <>
            <dt>{words.trials}</dt>
            <dd>
              <VmTrials row={row} />
            </dd>
          </>
        )}
        <VmBackups row={row} />
        {isOnSingleHost(row) ? null : (
          <>
            <dt>{words.definition}</dt>
            <dd>
              <Status tone={syncTone[row.sync]}>{states.definitionMeanings[row.sync]}</Status>
              {row.savedAt === null ? null : (
                <div className="mm-dim">
                  <Age at={row.savedAt} prefix={words.saved} />
                </div>
              )}
            </dd>
          </>
        )}
        <dt>{words.disks}</dt>
        <dd>
          {vm.disks.length === 0 ? words.noDisks : null}
          {vm.disks.map((disk) => (
            <div key={disk.target}>
              {disk.target}: <span className="mm-code">{disk.source ?? words.noMedium}</span>{' '}
              {disk.source === undefined ? '' : disk.shared ? words.shared : words.local}
              {freeAt(disk.source)}
            </div>
          ))}
        </dd>
        <VmHardware row={row} />
        {vm.stateSince === undefined ? null : (
          <>
            <dt>{words.state}</dt>
            <dd>
              {states.states[vm.state]} <Since at={vm.stateSince} />
            </dd>
          </>
        )}
        <dt>{words.home}</dt>
        <dd>
          {row.home}
          {row.awaySince === null ? null : (
            <span className="mm-dim">
              {' '}
              (<Age at={row.awaySince} prefix={words.movedAway} />)
            </span>
          )}
        </dd>
        <dt>{words.afterBoot}</dt>
        <dd>{startsBy(vm)}</dd>
        <dt>{words.definedOn}</dt>
        <dd>
          {row.left === null
            ? row.instances
                .map(({ host, vm: instance }) => words.onHost(host.name, states.states[instance.state]))
                .join(', ')
            : words.onQuorumDisk(row.left.home, row.left.holder.name)}
        </dd>
        <dt>{words.uuid}</dt>
        <dd className="mm-code">{row.uuid}</dd>
      </dl>
    </div>
  );
}
