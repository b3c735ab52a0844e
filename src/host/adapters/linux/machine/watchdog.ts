import type { Runner } from '../../../ports/runner.ts';

/**
 * Reports to systemd at intervals that this process is alive. If the reports stop, systemd kills and restarts
 * it (`WatchdogSec`). The unit needs `NotifyAccess=all`, since the launcher sends them.
 */
export function feedWatchdog(runner: Runner): void {
  const limitMs = Number(process.env.WATCHDOG_USEC ?? 0) / 1000;
  if (limitMs === 0) return;
  const feed = (): void => void runner.run(['systemd-notify', 'WATCHDOG=1']).catch(() => undefined);
  setInterval(feed, limitMs / 3).unref();
}
