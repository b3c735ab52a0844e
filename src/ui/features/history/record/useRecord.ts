import { useCallback, useEffect, useState } from 'react';
import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import { type ErrorInfo, toErrorInfo } from '../../../../contract/errors.ts';
import type { Failover } from '../../../../health/site/failovers.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';

/**
 * While a failover is in progress, its record is read again this long after each answer, since hosts push
 * only a summary.
 */
const REFRESH_MS = 2_000;

export interface LoadedRecord {
  record: FailoverRecord | null;
  error: ErrorInfo | null;
  load: () => void;
}

/**
 * The record of a failover. Reads it again whenever its summary changes, and regularly while the failover is
 * in progress.
 */
export function useRecord(clusterId: string, id: string, summary: Failover | null): LoadedRecord {
  const call = useCall();
  const [record, setRecord] = useState<FailoverRecord | null>(null);
  const [error, setError] = useState<ErrorInfo | null>(null);
  const [round, setRound] = useState(0);
  const load = useCallback(() => setRound((before) => before + 1), []);
  const isRunning = summary?.state === 'running';
  const stage = summary === null ? '' : `${summary.state} ${JSON.stringify(summary.counts)}`;
  useEffect(() => {
    let isOutdated = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const read = async () => {
      try {
        const answer = await call('history.get', { clusterId, id });
        if (isOutdated) return;
        setRecord(answer.record);
        setError(null);
      } catch (thrown) {
        if (isOutdated) return;
        setError(toErrorInfo(thrown));
      }
      if (isRunning) timer = setTimeout(load, REFRESH_MS);
    };
    void read();
    return () => {
      isOutdated = true;
      clearTimeout(timer);
    };
    // `stage` is a dependency because the record changes with it.
  }, [call, clusterId, id, load, isRunning, stage, round]);
  return { record, error, load };
}
