import { useEffect, useState } from 'react';
import type { CallInput } from '../../../../../contract/console-api/consoleApi.ts';
import { type ErrorInfo, toErrorInfo } from '../../../../../contract/errors.ts';
import { useCall } from '../../../../store/ConsoleContext.tsx';

/** Where the restore points of a VM are. */
export type PointsOfVm = Omit<CallInput<'backups.screen'>, 'point'>;

/** The screen at the end of a test boot, as a data URL. `delayMs`: how long to wait before asking the host. */
export function useScreen(
  { clusterId, node, folder, vm }: PointsOfVm,
  point: string,
  delayMs = 0,
): { picture: string | null; error: ErrorInfo | null } {
  const call = useCall();
  const [picture, setPicture] = useState<string | null>(null);
  const [error, setError] = useState<ErrorInfo | null>(null);
  useEffect(() => {
    let isCurrent = true;
    const timer = setTimeout(() => {
      call('backups.screen', { clusterId, node, folder, vm, point }).then(
        ({ png }) => {
          if (isCurrent) setPicture(`data:image/png;base64,${png}`);
        },
        (thrown: unknown) => {
          if (isCurrent) setError(toErrorInfo(thrown));
        },
      );
    }, delayMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [call, clusterId, node, folder, vm, point, delayMs]);
  return { picture, error };
}
