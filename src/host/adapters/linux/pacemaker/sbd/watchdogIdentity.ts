import { readFile, realpath } from 'node:fs/promises';
import path from 'node:path';

/**
 * The name that the watchdog's driver gives itself. Drivers outside the kernel's watchdog framework report
 * none: they are for hardware.
 */
export async function watchdogIdentity(
  device: string,
  drivers = '/sys/class/watchdog',
): Promise<string | undefined> {
  const name = path.basename(await realpath(device).catch(() => device));
  // /dev/watchdog is the same device as /dev/watchdog0.
  const file = path.join(drivers, name === 'watchdog' ? 'watchdog0' : name, 'identity');
  const identity = await readFile(file, 'utf8').catch(() => '');
  return identity.trim() || undefined;
}
