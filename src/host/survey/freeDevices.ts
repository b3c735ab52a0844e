import type { SurveyedTrial } from '../../contract/vm/trial.ts';

/**
 * Returns the trials with the devices that this host has free now, since trials may be a quarter of an hour old.
 * `started`: VMs that count as starting but have their devices already. The planner subtracts those again, so
 * they are added here. Pure.
 */
export function withFreeDevices(
  trials: readonly SurveyedTrial[],
  free: ReadonlyMap<string, number>,
  started: ReadonlySet<string>,
): SurveyedTrial[] {
  const taken = new Map<string, number>();
  for (const { uuid, devices = [] } of trials) {
    if (!started.has(uuid)) continue;
    for (const { type, needed } of devices) taken.set(type, (taken.get(type) ?? 0) + needed);
  }
  return trials.map((trial) =>
    trial.devices === undefined
      ? trial
      : {
          ...trial,
          devices: trial.devices.map((device) => {
            const now = free.get(device.type);
            return now === undefined ? device : { ...device, free: now + (taken.get(device.type) ?? 0) };
          }),
        },
  );
}
