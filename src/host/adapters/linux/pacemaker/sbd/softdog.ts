import { readFile, realpath } from 'node:fs/promises';
import path from 'node:path';

/**
 * True if the watchdog is only the kernel's software watchdog, according to the identity that its driver
 * reports. Drivers outside the kernel's watchdog framework report none: they are for hardware.
 */
export async function isSoftdog(device: string, drivers = '/sys/class/watchdog'): Promise<boolean> {
  const name = path.basename(await realpath(device).catch(() => device));
  // /dev/watchdog is the same device as /dev/watchdog0.
  const file = path.join(drivers, name === 'watchdog' ? 'watchdog0' : name, 'identity');
  const identity = await readFile(file, 'utf8').catch(() => '');
  return identity.trim() === 'Software Watchdog';
}
