import { isOnKvm } from '../../../contract/host-api/kvmMove.ts';
import type { VmwareVmView } from '../../../contract/host-api/vmwareSection.ts';
import type { Host } from '../../host.ts';
import { readVmwareStatus } from '../run-files/vmwareStatus.ts';
import { kvmMoves } from './settings.ts';

export interface KeptVm extends VmwareVmView {
  /** Name of its VMware host. */
  host: string;
  /** True while a move to KVM makes its last backups. */
  isSwitching: boolean;
}

/**
 * The VMware VMs that this host looks after, as the keeper last saw them, each UUID once. Asks no VMware host. Those of a
 * silent host are among them, so that their backups fail aloud. `preferred`: by UUID, if several VMs have it.
 */
export async function keptVms(
  host: Host,
  preferred: Readonly<Record<string, { vmx: string }>> = {},
): Promise<KeptVm[]> {
  const { keeper } = await readVmwareStatus(host);
  if (keeper === undefined) return [];
  const moves = new Map((await kvmMoves.read(host.engine)).moves.map((move) => [move.uuid, move]));
  const ranked = keeper.hosts.flatMap(({ name, state, silent }) =>
    (state?.vms ?? []).flatMap((vm) => {
      const move = moves.get(vm.uuid);
      if (!vm.valid || vm.uuid === '' || vm.outdated === true || (move !== undefined && isOnKvm(move)))
        return [];
      const rank =
        (preferred[vm.uuid]?.vmx === vm.vmx ? 4 : 0) +
        (silent === undefined ? 2 : 0) +
        (vm.power === 'on' ? 1 : 0);
      return { rank, vm: { ...vm, host: name, isSwitching: move?.phase === 'switching' } };
    }),
  );
  return [
    ...new Map(ranked.sort((one, other) => one.rank - other.rank).map(({ vm }) => [vm.uuid, vm])).values(),
  ];
}
