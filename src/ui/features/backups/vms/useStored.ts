import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Repository } from '../../../../health/site/backups.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { type StoredVm, storedVms } from '../recovery/proposal.ts';

/**
 * All VMs with restore points in the repositories; the repositories that could not be read, with the reason; and a
 * function that reads them again.
 */
export function useStored(clusterId: string, all: readonly Repository[]): [StoredVm[], string[], () => void] {
  const call = useCall();
  const places = all.map(({ name, folder, through }) => ({ name, folder, node: through?.name }));
  const read = async ({ name, folder, node }: (typeof places)[number]) =>
    node ? storedVms(await call('backups.stored', { clusterId, folder, node }), name) : name;
  const readAll = () =>
    places.map((at) => read(at).catch((why) => `${at.name} (${toErrorInfo(why).message})`));
  const { answer, again } = useAnswer(() => Promise.all(readAll()), JSON.stringify([clusterId, places]));
  const found = answer?.flat() ?? [];
  // The last answer stays while the next is awaited, and a repository may have become available since.
  const isBack = (text: string) => places.some(({ name, node }) => name === text && node !== undefined);
  const unread = found.filter((text) => typeof text === 'string').filter((text) => !isBack(text));
  return [found.filter((vm) => typeof vm !== 'string'), unread, again];
}
