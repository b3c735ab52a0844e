import { useEffect, useState } from 'react';
import type { Repository } from '../../../../health/site/backups.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { type StoredVm, storedVms } from '../recovery/proposal.ts';

export type { StoredVm };

/**
 * All VMs with restore points in the repositories. Skips repositories that cannot be read: their own panel
 * shows the reason.
 */
export function useStored(clusterId: string, repositories: readonly Repository[]): readonly StoredVm[] {
  const call = useCall();
  const [stored, setStored] = useState<readonly StoredVm[]>([]);
  const usable = repositories.flatMap(({ name, folder, through }) =>
    through === null ? [] : [{ name, folder, node: through.name }],
  );
  const asked = JSON.stringify(usable);
  useEffect(() => {
    let isCurrent = true;
    const wanted = JSON.parse(asked) as typeof usable;
    const answers = wanted.map(async ({ name, folder, node }) => {
      const survey = await call('backups.stored', { clusterId, node, folder });
      return storedVms(survey, name);
    });
    void Promise.allSettled(answers).then((settled) => {
      if (isCurrent) setStored(settled.flatMap((each) => (each.status === 'fulfilled' ? each.value : [])));
    });
    return () => {
      isCurrent = false;
    };
  }, [call, clusterId, asked]);
  return stored;
}
