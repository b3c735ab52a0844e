import type { Repository } from '../../../../health/site/backups.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { type StoredVm, storedVms } from '../recovery/proposal.ts';

/** All VMs with restore points in the repositories, and the repositories that could not be read. */
export function useStored(clusterId: string, all: readonly Repository[]): [StoredVm[], Repository[]] {
  const call = useCall();
  const places = all.map(({ name, folder, through }) => ({ name, folder, node: through?.name }));
  const read = async ({ name, folder, node }: (typeof places)[number]) =>
    node ? storedVms(await call('backups.stored', { clusterId, folder, node }), name) : null;
  const readAll = () => Promise.all(places.map((place) => read(place).catch(() => null)));
  const { answer } = useAnswer(readAll, JSON.stringify([clusterId, places]));
  return [answer?.flatMap((vms) => vms ?? []) ?? [], all.filter((_, index) => answer?.[index] === null)];
}
