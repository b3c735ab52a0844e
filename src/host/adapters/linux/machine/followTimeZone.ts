import { watchFile } from 'node:fs';

/** Node reads the time zone only once, and the agent runs for months. A zone in `TZ` stays in force. */
export function followTimeZone(everyMs = 10_000): void {
  if (process.env.TZ !== undefined) return;
  watchFile('/etc/localtime', { persistent: false, interval: everyMs }, () => {
    // Makes Node ask the system again, even though the variable is not set.
    delete process.env.TZ;
  });
}
