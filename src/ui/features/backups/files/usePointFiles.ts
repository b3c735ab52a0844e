import { useCallback, useEffect, useState } from 'react';
import type { FilePlace, Listing, Volume } from '../../../../contract/backups/pointFiles.ts';
import type { CallInput } from '../../../../contract/console-api/consoleApi.ts';
import { type ErrorInfo, toErrorInfo } from '../../../../contract/errors.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';

export type PointToOpen = Omit<CallInput<'files.open'>, 'id'>;

interface Answer<T> {
  value: T | null;
  error: ErrorInfo | null;
}

/** `randomUUID` exists only in a secure context. */
const newId = (): string => crypto.getRandomValues(new Uint32Array(4)).join('-');

const waiting = { value: null, error: null };

/** Keeps a restore point open while the component is mounted. Calls to the core refer to it by `id`. */
export function usePointFiles({ clusterId, node, folder, vm, point }: PointToOpen): Answer<{
  id: string;
  volumes: Volume[];
}> & { again: () => void } {
  const call = useCall();
  const [tries, setTries] = useState(0);
  const [answer, setAnswer] = useState<Answer<{ id: string; volumes: Volume[] }>>(waiting);
  useEffect(() => {
    const id = newId();
    let isCurrent = true;
    call('files.open', { id, clusterId, node, folder, vm, point }).then(
      ({ volumes }) => {
        if (isCurrent) setAnswer({ value: { id, volumes }, error: null });
      },
      (thrown: unknown) => {
        if (isCurrent) setAnswer({ value: null, error: toErrorInfo(thrown) });
      },
    );
    return () => {
      isCurrent = false;
      // The component is gone, so no one would see the error.
      call('files.close', { id }).catch(() => undefined);
    };
  }, [call, clusterId, node, folder, vm, point, tries]);
  const again = useCallback(() => {
    setAnswer(waiting);
    setTries((before) => before + 1);
  }, []);
  return { ...answer, again };
}

/**
 * Lists a folder of an open restore point. `place` must stay the same object while the component is mounted.
 */
export function useListing(id: string, place: FilePlace): Answer<Listing> {
  const call = useCall();
  const { answer: value, error } = useAnswer(() => call('files.list', { id, ...place }), id);
  return { value, error };
}
