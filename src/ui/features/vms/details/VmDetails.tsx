import { storageAt } from '../../../../contract/host-api/storage.ts';
import { wouldRestart } from '../../../../health/restart/restart.ts';
import { isOnSingleHost, type VmInstance, VmRow } from '../../../../health/site/vms.ts';
import { type EsxiVm } from '../../../../health/site/vmware.ts';
import { formatBytes } from '../../../../util/words.ts';
import { FindingList } from '../../../components/findings/FindingLine.tsx';
import { Pair } from '../../../components/layout/Pair.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age, Since } from '../../../components/time/Age.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { useOtherCopies } from '../../../store/useOtherCopies.ts';
import { CopyLines } from '../../copies/OtherCopies.tsx';
import { ActionButtons } from '../actions/ActionButtons.tsx';
import { VmHardware } from '../hardware/VmHardware.tsx';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/page.ts';
import { texts as states } from '../texts/states.ts';
import { startsBy, syncTone } from '../vmWords.ts';
import { VmTrials } from './VmTrials.tsx';

const words = texts.details;

/** `isOnPage`: the page of the VM has panels for some of this. */
export function VmDetails({ row, isOnPage = false }: { row: ShownVm; isOnPage?: boolean }) {
  const copies = useOtherCopies(row.clusterKey, row.uuid);
  return (
    <div className="mm-vm-details">
      <ActionButtons row={row} />
      {row.findings.length === 0 ? null : <FindingList findings={row.findings} />}
      <CopyLines copies={copies} hasButtons />
      <dl className="mm-pairs">
        {row.kvm && <KvmPairs row={row.kvm} withoutTrials={isOnPage} restarts={wouldRestart(row.restart)} />}
        {row.vmware && <VmwarePairs vm={row.vmware} />}
        <dt>{words.uuid}</dt>
        <dd className="mm-code">{row.uuid}</dd>
      </dl>
    </div>
  );
}

const VmwarePairs = ({ vm: { host, vmx, size, slots = [], networks } }: { vm: EsxiVm }) => (
  <>
    <Pair name={words.definedOn}>
      {host.name}: <span className="mm-code">{vmx}</span>
    </Pair>
    <Pair name={words.disks}>{[formatBytes(size), ...slots].join(', ')}</Pair>
    <Pair name={words.networks}>{networks.join(', ') || words.noDisks}</Pair>
  </>
);

function KvmPairs({
  row,
  withoutTrials,
  restarts,
}: {
  row: VmRow;
  withoutTrials: boolean;
  restarts: boolean;
}) {
  const { host, vm } = row.shown;
  const storage = useConsole((state) => state.sections.vms[host.id]?.storage);
  const freeAt = (source: string | undefined): string => {
    if (source === undefined || host.freshness !== 'live') return '';
    const space = storageAt(source, storage ?? [])?.space;
    return space ? words.free(formatBytes(space.free)) : '';
  };
  return (
    <>
      {withoutTrials || vm.copy !== undefined || row.tried.length + row.untried.length === 0 ? null : (
        <Pair name={words.trials}>
          <VmTrials row={row} restarts={restarts} />
        </Pair>
      )}
      {isOnSingleHost(row) ? null : (
        <Pair name={words.definition}>
          <Status tone={syncTone[row.sync]}>{states.definitionMeanings[row.sync]}</Status>
          {row.savedAt === null ? null : (
            <div className="mm-dim">
              <Age at={row.savedAt} prefix={words.saved} />
            </div>
          )}
        </Pair>
      )}
      <Pair name={words.disks}>
        {vm.disks.length === 0 ? words.noDisks : null}
        {vm.disks.map((disk) => (
          <div key={disk.target}>
            {disk.target}: <span className="mm-code">{disk.source ?? words.noMedium}</span>{' '}
            {disk.source === undefined ? '' : disk.shared ? words.shared : words.local}
            {freeAt(disk.source)}
          </div>
        ))}
      </Pair>
      <VmHardware row={row} />
      {vm.stateSince === undefined || host.freshness !== 'live' ? null : (
        <Pair name={words.state}>
          {states.states[vm.state]} <Since at={vm.stateSince} />
        </Pair>
      )}
      {isOnSingleHost(row) ? null : (
        <Pair name={words.home}>
          {row.home}
          {row.awaySince === null ? null : (
            <span className="mm-dim">
              {' '}
              (<Age at={row.awaySince} prefix={words.movedAway} />)
            </span>
          )}
        </Pair>
      )}
      <Pair name={words.afterBoot}>{startsBy(vm)}</Pair>
      <Pair name={words.definedOn}>
        {row.left === null
          ? row.instances.map(instanceText).join(', ')
          : words.onQuorumDisk(row.left.home, row.left.holder.name)}
      </Pair>
    </>
  );
}

const instanceText = ({ host, vm: { state } }: VmInstance): string =>
  words.onHost(host.name, host.freshness === 'live' ? states.states[state] : states.was(state));
