import type { DayRange, Logbook } from '../../contract/backups/logbook.ts';
import type { ErrorInfo } from '../../contract/errors.ts';
import { withMargin } from '../../health/logbook/days.ts';
import type { Cluster } from '../../health/site/clusters.ts';
import { useAnswer } from '../components/useAnswer.ts';
import { useCall, useConsole } from './ConsoleContext.tsx';

/** The logbook of these days. It is read again when a host has written to it, or when a host comes or goes. */
export function useLogbook(
  { id, hosts }: Cluster,
  range: DayRange,
): { logbook: Logbook | null; error: ErrorInfo | null; again: () => void } {
  const call = useCall();
  const versions = useConsole(({ sections }) =>
    hosts.map(({ host }) => (host?.freshness === 'live' ? sections.backups[host.id]?.loggedAt : '-')).join(),
  );
  const days = `${range.from} ${range.to}`;
  const read = async (clusterId: string): Promise<{ days: string; logbook: Logbook }> => ({
    days,
    logbook: await call('backups.logbook', { clusterId, ...withMargin(range) }),
  });
  const { answer, error, again } = useAnswer(
    () => (id === null ? undefined : read(id)),
    `${days} ${versions}`,
  );
  // The answer for other days would show these as missing.
  return { logbook: answer?.days === days ? answer.logbook : null, error, again };
}
