import type { CallOutput } from '../../../../contract/console-api/consoleApi.ts';
import { type ErrorInfo } from '../../../../contract/errors.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';

type Points = CallOutput<'backups.points'>;

interface Asked {
  clusterId: string;
  /** Null if no host has the repository now. */
  node: string | null;
  folder: string;
  vm: string;
}

/** The restore points of a VM. Reads them again whenever `version` changes. */
export function usePoints(
  { clusterId, node, folder, vm }: Asked,
  version: string,
): { points: Points | null; error: ErrorInfo | null; again: () => void } {
  const call = useCall();
  const { answer, ...rest } = useAnswer(
    () => (node === null ? undefined : call('backups.points', { clusterId, node, folder, vm })),
    [clusterId, node, folder, vm, version].join(),
  );
  return { points: answer, ...rest };
}
