import { useEffect, useState } from 'react';
import type { CallOutput } from '../../../../contract/console-api/consoleApi.ts';
import type { Repository } from '../../../../health/site/backups.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';

export type StoredVm = CallOutput<'backups.stored'>['vms'][number] & { repository: string };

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
      const { vms } = await call('backups.stored', { clusterId, node, folder });
      return vms.map((vm) => ({ ...vm, repository: name }));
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
