import { useConsole } from './ConsoleContext.tsx';
import { type OtherCopy, selectOtherCopies } from './selectors/copies.ts';

export const useOtherCopies = (clusterKey: string | null, uuid: string): readonly OtherCopy[] =>
  useConsole((state) => selectOtherCopies(state)[clusterKey ?? '']?.get(uuid)) ?? [];

export function useOutdatedCopies(clusterKey: string | null): OtherCopy[] {
  const byUuid = useConsole((state) => selectOtherCopies(state)[clusterKey ?? '']);
  return [...(byUuid?.values() ?? [])].flat().filter(({ standing }) => standing === 'outdated');
}
