import { Td, Tr } from '@patternfly/react-table';
import type { ReactNode } from 'react';
import { inSentences } from '../../../../contract/finding.ts';
import type { VmwareAction } from '../../../../contract/host-api/vmwareCalls.ts';
import type { BackupRow } from '../../../../health/site/backups.ts';
import type { EsxiVm } from '../../../../health/site/vmware.ts';
import { formatBytes } from '../../../../util/words.ts';
import { ActionMenu, type ActionMenuItem } from '../../../components/ActionMenu.tsx';
import { findingTone, severityWord } from '../../../components/findings/findings.ts';
import { HostName } from '../../../components/HostName.tsx';
import { Status, StatusIcon, type Tone } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { routeHref } from '../../../routes/routes.ts';
import type { OtherCopy } from '../../../store/selectors/copies.ts';
import { backupWord } from '../../backups/backupWords.ts';
import { useCopyItems } from '../../copies/CopyActions.tsx';
import { copyStatus } from '../../copies/copyStatus.ts';
import { CopyAge } from '../../copies/OtherCopies.tsx';
import { texts as copyWords } from '../../copies/texts.ts';
import { toKvm as kvmWords, replica as replicaWords } from '../texts/failover.ts';
import { screen } from '../texts/hosts.ts';
import { vms as words } from '../texts/vms.ts';
import { restartsForTracking } from './ConfirmActionDialog.tsx';

const { columns } = words;

interface EsxiVmRowProps {
  clusterKey: string;
  vm: EsxiVm;
  /** Set if it is not the VM, or not the only one. */
  copy: OtherCopy | undefined;
  backup: BackupRow | undefined;
  working: VmwareAction | undefined;
  whyNotMovable: string | undefined;
  act: (action: VmwareAction) => void;
  move: () => void;
  /** Null while no host is protected. */
  failover: ReactNode;
  toKvm: () => void;
  /** Undefined if it can have no replica, or needs none. */
  replicate: (() => void) | undefined;
}

export function EsxiVmRow(props: EsxiVmRowProps) {
  const { clusterKey, vm, copy, backup, working, whyNotMovable, act, move, failover, toKvm, replicate } =
    props;
  const { name, host, valid, vcpus, memory, size, findings } = vm;
  const { tone, word } = copy === undefined ? powerOf(vm, working) : copyStatus(copy, copy.isOn && host.live);
  const ofCopy = useCopyItems(copy);
  const item = (label: string, onClick: () => void, whyNot?: string): ActionMenuItem => ({
    ...{ label, onClick },
    ...(whyNot === undefined ? {} : { isDisabled: true, description: whyNot }),
  });
  const items = actionsOf(vm).map((action) => {
    const shutsDown = action === 'shut-down' || (action === 'track-changes' && restartsForTracking(vm));
    const whyNot = shutsDown && !vm.hasTools ? words.needsTools : undefined;
    return { ...item(words.actions[action], () => act(action), whyNot), isDanger: action === 'force-off' };
  });
  // Also while its host is down, when it is needed most.
  const ofFailover = host.known.protected && vm.replica === undefined ? [item(kvmWords.open, toKvm)] : [];
  if (replicate !== undefined) ofFailover.push(item(replicaWords.open, replicate));
  const ofVm = host.live ? [...items, item(screen.move, move, whyNotMovable), ...ofFailover] : ofFailover;
  return (
    <Tr className={host.live ? '' : 'mm-stale'}>
      <Td dataLabel={columns.name} modifier="breakWord">
        {name}
        {findings.map((finding) => (
          <div key={`${finding.id} ${finding.title}`} className="mm-because">
            <StatusIcon tone={findingTone[finding.severity]} label={severityWord[finding.severity]} />{' '}
            {inSentences(finding)}
          </div>
        ))}
      </Td>
      <Td dataLabel={columns.power}>
        <Status tone={tone}>{word}</Status>
        <CopyAge copy={copy} />
      </Td>
      <Td dataLabel={columns.host}>
        <HostName name={host.name} />
      </Td>
      <Td dataLabel={columns.size}>
        {valid ? words.size(vcpus, formatBytes(memory), formatBytes(size)) : ''}
      </Td>
      <Td dataLabel={columns.backup}>
        {backup === undefined || copy !== undefined ? (
          <Status tone="off">{copy === undefined ? words.noJob : copyWords.notBackedUp}</Status>
        ) : (
          <LastBackup clusterKey={clusterKey} row={backup} />
        )}
      </Td>
      {failover === null ? null : (
        <Td dataLabel={columns.failover} modifier="breakWord">
          {copy === undefined ? failover : null}
        </Td>
      )}
      <Td dataLabel={columns.actions} modifier="fitContent">
        <ActionMenu
          label={words.actionsOf(name)}
          size="sm"
          isDisabled={copy === undefined ? !valid || ofVm.length === 0 : ofCopy.length === 0}
          items={copy === undefined ? ofVm : ofCopy}
        />
      </Td>
    </Tr>
  );
}

function actionsOf({ host, power, tracksChanges }: EsxiVm): VmwareAction[] {
  const ofPower: Record<EsxiVm['power'], VmwareAction[]> = {
    on: ['shut-down', 'force-off'],
    off: ['start'],
    suspended: ['start'],
  };
  return tracksChanges || power === 'suspended' || host.known.workstation !== undefined
    ? ofPower[power]
    : [...ofPower[power], 'track-changes'];
}

function powerOf(
  { host, valid, power }: EsxiVm,
  working: VmwareAction | undefined,
): { tone: Tone; word: string } {
  if (!valid) return { tone: 'warning', word: words.invalid };
  if (!host.live) return { tone: 'unknown', word: words.was(words.power[power]) };
  if (working !== undefined) return { tone: 'working', word: words.working[working] };
  return { tone: power === 'on' ? 'ok' : 'off', word: words.power[power] };
}

function LastBackup({ clusterKey: key, row }: { clusterKey: string; row: BackupRow }) {
  const { tone, word } = backupWord(row, undefined, useNow());
  return (
    <a href={routeHref({ screen: 'restore-points', key, uuid: row.uuid, repository: row.repository })}>
      <Status tone={tone}>{word}</Status>
    </a>
  );
}
