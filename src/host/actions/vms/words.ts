import type { PowerAction } from '../../../contract/vm/vmPower.ts';

/** Completes "web was …". */
export const doneWords: Readonly<Record<PowerAction, string>> = {
  start: 'started',
  'shut-down': 'shut down',
  reboot: 'rebooted',
  pause: 'paused',
  resume: 'resumed',
  'force-off': 'forced off',
};
