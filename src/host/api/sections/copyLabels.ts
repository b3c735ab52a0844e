import type { Vm } from '../../../contract/host-api/hostState.ts';
import type { KeeperView, VmwareVmView } from '../../../contract/host-api/vmwareSection.ts';
import type { CopyEntry, CopyLabel } from '../../../contract/vm/copies.ts';
import { generationText } from '../../copies/words.ts';
import {
  type CopyRecord,
  headsOf,
  outdatedSince,
  standingOf,
  vmwareCopyId,
} from '../../store/register/entry.ts';

/** Marks the copies in a host's status that are not the VM. Pure. */

function labelOf(entry: CopyEntry | undefined, id: string): CopyLabel | undefined {
  if (entry === undefined) return undefined;
  const standing = standingOf(entry, id);
  if (standing === 'outdated') return { id, standing, outdatedAt: outdatedSince(entry, id) };
  return standing === 'disputed' ? { id, standing } : undefined;
}

/** No failover starts such a copy, wherever its disks are. */
export function labelledVm(record: CopyRecord, vm: Vm, id: string): Vm {
  const entry = record.get(vm.uuid);
  const copy = labelOf(entry, id);
  if (entry === undefined || copy === undefined) return vm;
  const reason = {
    id: `copy-${copy.standing}`,
    severity: 'error',
    title: copy.standing === 'outdated' ? 'This copy is outdated.' : 'Several copies were made the VM.',
    cause: headsOf(entry).map(generationText).join(' '),
  } as const;
  return { ...vm, copy, protection: { ...vm.protection, protected: false, findings: [reason] } };
}

export function labelledKeeper(record: CopyRecord, keeper: KeeperView): KeeperView {
  const labelled = (vm: VmwareVmView): VmwareVmView => {
    const copy = labelOf(record.get(vm.valid ? vm.uuid : (vm.lastUuid ?? '')), vmwareCopyId(vm.vmx));
    return copy === undefined ? vm : { ...vm, copy };
  };
  const hosts = keeper.hosts.map((view) =>
    view.state === undefined
      ? view
      : { ...view, state: { ...view.state, vms: view.state.vms.map(labelled) } },
  );
  return { ...keeper, hosts };
}
