import type { ErrorInfo } from '../../../../contract/errors.ts';
import type { TrackingPlace, VmSnapshot } from '../../../../contract/vm/vmSnapshot.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';

export interface SnapshotPlace {
  clusterId: string;
  /** The host that has the VM. */
  node: string;
  uuid: string;
}

/**
 * The snapshots of a VM, oldest first. Null until they are known. Reads them again whenever this console has
 * changed them.
 */
export function useSnapshots(place: SnapshotPlace): {
  snapshots: VmSnapshot[] | null;
  trackedIn: TrackingPlace[];
  error: ErrorInfo | null;
  /** True while a change is in progress. */
  isBusy: boolean;
} {
  const call = useCall();
  const isBusy = useConsole((state) => state.operations).some(
    ({ kind, steps, endedAt }) =>
      kind === 'vm-snapshot' && endedAt === undefined && steps.some(({ id }) => id === place.uuid),
  );
  const about = [place.clusterId, place.node, place.uuid, isBusy].join(' ');
  const { answer, error } = useAnswer(() => call('vm.snapshots', place), about);
  return { snapshots: answer?.snapshots ?? null, trackedIn: answer?.trackedIn ?? [], error, isBusy };
}
