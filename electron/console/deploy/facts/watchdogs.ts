import { withoutLineBreak } from '../../../../src/provision/namesInLines.ts';
import type { Probe } from './probe.ts';

/** Drop-in that loads the driver of a watchdog whenever SBD starts. */
export const WATCHDOG_DROP_IN = '/etc/systemd/system/sbd.service.d/minime.conf';

/** The kernel's software watchdog: better than none, worse than hardware. */
export const SOFTDOG = 'softdog';

export interface Watchdogs {
  /** Watchdog devices that exist now. */
  devices: string[];
  /**
   * The kernel module that provides the watchdog, if deployment must load it or has done so before. Null if
   * none is needed or none is available.
   */
  driver: string | null;
}

export async function watchdogsOf(probe: Probe): Promise<Watchdogs> {
  const [devices, installed] = await Promise.all([watchdogDevices(probe), installedDriver(probe)]);
  if (devices.length > 0) {
    // A softdog that an admin has loaded is no hardware either, and may be gone after the next boot.
    const isSoftware = installed === null && (await describeWatchdog(probe, '/dev/watchdog')).isSoftware;
    return { devices, driver: isSoftware ? SOFTDOG : installed };
  }
  // No device exists, so a driver installed earlier does not work here: look for another one.
  return { devices, driver: bestDriver((await probe.exec('sh', '-c', FIND_DRIVERS)).stdout) };
}

/** What the kernel says about a watchdog. It says nothing about a device of an old kind of driver. */
export interface WatchdogDescription {
  /** The name that the driver gives itself. */
  identity: string | undefined;
  isSoftware: boolean;
  /** The shortest and the longest timeout that the driver states, in seconds. */
  shortestS: number | undefined;
  longestS: number | undefined;
}

/**
 * Prints three lines from sysfs, each empty if the kernel lacks it. The device itself is not opened, since
 * that would arm it. `/dev/watchdog` is a second name of `watchdog0`.
 */
const DESCRIBE = `name=$(basename "$(readlink -f "$1")")
[ "$name" = watchdog ] && name=watchdog0
for fact in identity min_timeout max_timeout; do
  echo "$(head -c 64 "/sys/class/watchdog/$name/$fact" 2>/dev/null)"
done`;

/** Older kernels state no limits. Intel's management engine is a common device with a high one (`mei_wdt.c`). */
const knownShortestS = new Map([['iamt_wdt', 120]]);

export async function describeWatchdog(probe: Probe, device: string): Promise<WatchdogDescription> {
  const { stdout } = await probe.exec('sh', '-c', DESCRIBE, 'minime-watchdog', device);
  const [identity = '', shortest, longest] = stdout.split('\n');
  // A limit of 0 means that the driver has none.
  const seconds = (text: string | undefined): number | undefined => Number(text) || undefined;
  return {
    identity: identity === '' ? undefined : identity,
    isSoftware: identity === 'Software Watchdog',
    shortestS: seconds(shortest) ?? knownShortestS.get(identity),
    longestS: seconds(longest),
  };
}

async function watchdogDevices(probe: Probe): Promise<string[]> {
  const found = await probe.output(
    'find',
    '/dev',
    '-ignore_readdir_race',
    '-maxdepth',
    '1',
    '-name',
    'watchdog*',
    ...withoutLineBreak,
    '-type',
    'c',
  );
  return found
    .split('\n')
    .filter((line) => line !== '')
    .toSorted();
}

/** The module that an earlier deployment configured to load whenever SBD starts. */
export async function installedDriver(probe: Probe): Promise<string | null> {
  const text = (await probe.text(WATCHDOG_DROP_IN)) ?? '';
  return /^ExecStartPre=-\/sbin\/modprobe ([\w-]+)$/m.exec(text)?.[1] ?? null;
}

/**
 * Lists the module files of the drivers that match a device of this machine, using the aliases of devices and
 * modules. Loads nothing. Skips modules that are loaded already, since they have found no watchdog. A
 * container cannot load any.
 */
const FIND_DRIVERS = `exec 2>/dev/null
systemd-detect-virt --quiet --container && exit
read -r disabled </proc/sys/kernel/modules_disabled && [ "$disabled" = 0 ] || exit
{
  cat /sys/bus/*/devices/*/modalias | sort --unique | xargs --no-run-if-empty --delimiter='\\n' modprobe --all --resolve-alias
  [ -e /sys/bus/platform/devices/ipmi_bmc.0 ] && echo ipmi_watchdog
  echo ${SOFTDOG}
} | while read -r module; do
  [ -e "/sys/module/$module" ] || echo "$module"
done | xargs modinfo --field filename`;

/**
 * Drivers for the watchdog that the firmware or the manufacturer designates come first, then those of
 * chipsets.
 */
const preferred = ['wdat_wdt', 'hpwdt', 'iTCO_wdt', 'sp5100_tco', 'i6300esb', 'ipmi_watchdog'];

/**
 * The best of the listed modules. Hardware watchdogs come before the kernel's own. Null if none of them
 * drives a watchdog.
 */
export function bestDriver(files: string): string | null {
  const drivers = [
    ...files.matchAll(/\/(?:drivers\/watchdog\/(?<one>[\w-]+)|char\/ipmi\/(?<other>ipmi_watchdog))\.ko/g),
  ].map(({ groups }) => (groups?.['one'] ?? groups?.['other'] ?? '').replaceAll('-', '_'));
  const rank = (name: string) => {
    if (name === SOFTDOG) return preferred.length + 1;
    return preferred.includes(name) ? preferred.indexOf(name) : preferred.length;
  };
  return drivers.toSorted((a, b) => rank(a) - rank(b))[0] ?? null;
}
