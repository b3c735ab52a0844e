import { type DeploymentSpec, usesSbd } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { testPath } from '../facts/answers.ts';
import type { Probe } from '../facts/probe.ts';
import { describeWatchdog, SOFTDOG, type WatchdogDescription } from '../facts/watchdogs.ts';
import type { Inspection } from '../plan/inspection.ts';
import { sbdTimes } from '../plan/sbd/sbdTimes.ts';
import { bad, doubtful, good } from './findings.ts';

/**
 * Checks that the chosen watchdog exists, or will once deployment has loaded its driver, and that it accepts
 * the timeout that SBD will set.
 */
export async function checkWatchdog(
  probe: Probe,
  inspection: Pick<Inspection, 'node' | 'watchdogs' | 'devices'>,
  spec: DeploymentSpec,
): Promise<Finding[]> {
  const { node, watchdogs } = inspection;
  const { fencing } = spec;
  const host = node.name;
  if (!usesSbd(fencing)) return [];
  if (fencing.watchdog === 'none') {
    return [
      doubtful('no-watchdog', `${host} has no watchdog (test machines only).`, {
        host,
        cause: 'If a host hangs so badly that SBD stops, nothing resets it.',
        remedy: 'Use machines with a watchdog for anything that matters.',
      }),
    ];
  }
  const { device } = fencing.watchdog;
  const { devices, driver } = watchdogs;
  const isMade = devices.length === 0 && driver !== null && /^\/dev\/watchdog0?$/.test(device);
  if (!isMade && !(await testPath(probe, '-c', device))) {
    return [
      bad('watchdog-missing', `${host} has no watchdog ${device}.`, {
        host,
        subject: device,
        cause:
          devices.length > 0 ? `It has ${devices.join(', ')}.` : 'Its kernel has no driver that makes one.',
        remedy: 'Choose a device that every host has.',
      }),
    ];
  }
  const manager = await probe.output('systemctl', 'show', '--property=RuntimeWatchdogUSec', '--value');
  if (!['', '0', 'infinity'].includes(manager.trim())) {
    return [
      bad('watchdog-taken', `systemd uses the watchdog of ${host} itself.`, {
        host,
        subject: device,
        cause: `RuntimeWatchdogSec is set to ${manager.trim()}; only one program can use the device.`,
        remedy: 'Take RuntimeWatchdogSec out of /etc/systemd/system.conf and reboot.',
      }),
    ];
  }
  const description = await describeWatchdog(probe, device);
  const timeoutFinding = judgeTimeout({ host, device }, description, sbdTimes(spec, [inspection]).watchdogS);
  if (timeoutFinding !== undefined) return [timeoutFinding];
  // The driver that deployment loads need not be the one behind a device that exists already.
  const isSoftware = description.identity === undefined ? driver === SOFTDOG : description.isSoftware;
  if (isSoftware) {
    const title = `${host} has only the watchdog of its own kernel (${SOFTDOG}).`;
    const cause =
      'No hardware watchdog was found. This one resets a host that hangs, unless its kernel does.';
    return [{ id: 'software-watchdog', severity: 'info', host, title, cause }];
  }
  const title = `${host} has the watchdog ${device}${kindOf(description, driver)}`;
  return [good('watchdog', title, { host, subject: device })];
}

function kindOf({ identity }: WatchdogDescription, driver: string | null): string {
  if (identity !== undefined) return ` (${identity}).`;
  return driver === null ? '. The kernel does not say what kind it is.' : `, with the driver ${driver}.`;
}

/** SBD does not start if the kernel refuses its timeout. Pure. */
function judgeTimeout(
  { host, device }: { host: string; device: string },
  { identity = 'unnamed', shortestS, longestS }: WatchdogDescription,
  watchdogS: number,
): Finding | undefined {
  const subject = device;
  const watchdog = `The watchdog ${device} of ${host} (${identity})`;
  if (shortestS !== undefined && watchdogS < shortestS)
    return bad('watchdog-timeout-too-short', `${watchdog} accepts no timeout under ${shortestS} s.`, {
      host,
      subject,
      cause: `SBD would ask for ${watchdogS} s, and not start.`,
      remedy: `Choose another watchdog, such as /dev/watchdog1, or set the watchdog timeout to ${shortestS} s, which delays each failover by twice that.`,
    });
  // The kernel ignores this limit for some drivers, and does not show for which.
  if (longestS !== undefined && watchdogS > longestS)
    return doubtful('watchdog-timeout-too-long', `${watchdog} may accept no timeout over ${longestS} s.`, {
      host,
      subject,
      cause: `SBD would ask for ${watchdogS} s, and does not start if the kernel refuses that.`,
      remedy: `Set the watchdog timeout to ${longestS} s or less, or choose another watchdog.`,
    });
  return undefined;
}
