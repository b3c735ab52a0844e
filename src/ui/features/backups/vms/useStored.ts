import type { Repository } from '../../../../health/site/backups.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { type StoredVm, storedVms } from '../recovery/proposal.ts';

export type { StoredVm };

/**
 * All VMs with restore points in the repositories. Skips repositories that cannot be read: their own panel
 * shows the reason.
 */
export function useStored(clusterId: string, repositories: readonly Repository[]): readonly StoredVm[] {
  const call = useCall();
  const usable = repositories.flatMap(({ name, folder, through }) =>
    through === null ? [] : [{ name, folder, node: through.name }],
  );
  const read = ({ name, ...where }: (typeof usable)[number]): Promise<StoredVm[]> =>
    call('backups.stored', { clusterId, ...where }).then(
      (survey) => storedVms(survey, name),
      () => [],
    );
  return (
    useAnswer(() => Promise.all(usable.map(read)), JSON.stringify([clusterId, usable])).answer?.flat() ?? []
  );
}
