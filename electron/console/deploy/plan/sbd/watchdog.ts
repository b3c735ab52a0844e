import type { DeploymentSpec } from '../../../../../src/contract/deployment/deployment.ts';
import { usesSbd } from '../../../../../src/contract/deployment/deployment.ts';
import { testPath } from '../../facts/answers.ts';
import { SOFTDOG, WATCHDOG_DROP_IN } from '../../facts/watchdogs.ts';
import type { Inspection } from '../inspection.ts';
import { commandStep, type PlannedFile, type Step } from '../step.ts';

type Watched = Pick<Inspection, 'node' | 'watchdogs'>;

/** Milliseconds to wait for the device after loading its driver. */
const APPEARS_MS = 5_000;

/**
 * The driver of the chosen watchdog on this host. Null if the watchdog exists without our help, or none was
 * chosen.
 */
export function driverFor({ fencing }: DeploymentSpec, { watchdogs }: Watched): Driver | null {
  if (!usesSbd(fencing) || fencing.watchdog === 'none' || watchdogs.driver === null) return null;
  return { module: watchdogs.driver, device: fencing.watchdog.device };
}

interface Driver {
  module: string;
  device: string;
}

/**
 * A drop-in for SBD instead of a file in /etc/modules-load.d: there, systemd skips modules that the
 * distribution has blacklisted, and Ubuntu blacklists all watchdogs.
 */
export function watchdogFiles(spec: DeploymentSpec, host: Watched): PlannedFile[] {
  const driver = driverFor(spec, host);
  if (driver === null) return [];
  const content = [
    '# Written by Minime: this host has no watchdog without this driver.',
    '[Service]',
    `ExecStartPre=-/sbin/modprobe ${driver.module}`,
    '',
  ].join('\n');
  return [
    {
      title: `Have the watchdog driver ${driver.module} loaded at every boot`,
      path: WATCHDOG_DROP_IN,
      mode: '0644',
      bytes: Buffer.from(content),
      shown: content,
    },
  ];
}

export function watchdogSteps(spec: DeploymentSpec, host: Watched): Step[] {
  const driver = driverFor(spec, host);
  if (driver === null) return [];
  const { module, device } = driver;
  const next = module === SOFTDOG ? 'Choose another device, or none.' : `Deploy again to use ${SOFTDOG}.`;
  return [
    commandStep(host.node, 'engine', 'watchdog', `Load the watchdog driver ${module}`, {
      argv: ['modprobe', module],
      done: (probe) => testPath(probe, '-c', device),
      wait: {
        timeoutMs: APPEARS_MS,
        pending: () =>
          Promise.resolve(
            `${module} made no ${device}: the watchdog may be turned off in the firmware. ${next}`,
          ),
      },
    }),
  ];
}
