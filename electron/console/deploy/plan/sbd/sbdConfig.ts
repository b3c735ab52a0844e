import { type SbdChoice } from '../../../../../src/contract/deployment/deployment.ts';
import type { SbdTiming } from '../../cib/cib.ts';
import { readTimeoutS } from './sbdTimes.ts';

/**
 * Environment file of sbd.service.
 *
 * `SBD_DELAY_START`: after being fenced, a host may boot faster than its peers consider the fencing complete.
 * It must not rejoin before that. `-n`: by default, SBD uses the kernel's host name as the node name.
 */
export function formatSbdConfig(
  fencing: SbdChoice,
  timing: SbdTiming,
  names: { nodeName: string; hostname: string },
): string {
  const watchdog = fencing.watchdog === 'none' ? null : fencing.watchdog.device;
  const readS = readTimeoutS(timing.watchdogS);
  const options = [
    // Runs without a watchdog. For test machines only.
    ...(watchdog === null ? ['-W'] : []),
    ...(readS === undefined ? [] : ['-I', String(readS)]),
    ...(names.hostname === names.nodeName ? [] : ['-n', names.nodeName]),
  ];
  const lines = [
    '# Written by Minime.',
    ...(fencing.method === 'sbd-disk' ? [`SBD_DEVICE="${fencing.devices.join(';')}"`] : []),
    'SBD_PACEMAKER=yes',
    'SBD_STARTMODE=always',
    'SBD_DELAY_START=yes',
    `SBD_WATCHDOG_DEV=${watchdog ?? '/dev/null'}`,
    `SBD_WATCHDOG_TIMEOUT=${timing.watchdogS}`,
    'SBD_TIMEOUT_ACTION=flush,reboot',
    'SBD_MOVE_TO_ROOT_CGROUP=auto',
    'SBD_SYNC_RESOURCE_STARTUP=yes',
    `SBD_OPTS="${options.join(' ')}"`,
  ];
  return `${lines.join('\n')}\n`;
}
