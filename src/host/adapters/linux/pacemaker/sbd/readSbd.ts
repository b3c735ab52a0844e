import type { EngineTiming, Fencing } from '../../../../../contract/cluster/clusterState.ts';
import type { EngineTools, PoisonPillDisk } from '../engineTools.ts';
import { watchdogIdentity } from './watchdogIdentity.ts';

export interface SbdAnswer {
  devices: PoisonPillDisk[];
  watchdog: Fencing['watchdog'];
  times: Pick<EngineTiming, 'watchdogS' | 'msgwaitS'>;
}

/**
 * Times come from the poison-pill disk, which all hosts follow. Without such a disk they come from this
 * host's configuration.
 */
export async function readSbd(
  tools: EngineTools,
  timesOf: EngineTools['poisonPillTimes'],
): Promise<SbdAnswer> {
  const config = await tools.sbdConfig();
  if (config === undefined) return { devices: [], watchdog: {}, times: {} };
  const { watchdogDevice: device } = config;
  const [identity, ...devices] = await Promise.all([
    device === undefined ? undefined : watchdogIdentity(device),
    ...config.devices.map((path) => tools.poisonPillDisk(path)),
  ]);
  const readable = devices.find((device) => device.readable);
  const configured = config.watchdogTimeoutS === undefined ? {} : { watchdogS: config.watchdogTimeoutS };
  const times =
    config.devices.length === 0 ? configured : readable === undefined ? {} : await timesOf(readable.path);
  return {
    devices,
    watchdog: {
      ...(device === undefined ? {} : { device }),
      ...(identity === undefined ? {} : { identity }),
      ...(identity === 'Software Watchdog' ? { softdog: true } : {}),
      ...(times.watchdogS === undefined ? {} : { timeoutS: times.watchdogS }),
    },
    times,
  };
}
