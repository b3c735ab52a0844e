import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { type Finding } from '../finding.ts';
import { isOff, type Pause, type VmState } from './vm.ts';

/** Power actions that an admin can apply to a VM on its current host. */
export const powerActions = ['start', 'shut-down', 'reboot', 'pause', 'resume', 'force-off'] as const;
export type PowerAction = (typeof powerActions)[number];

export const actionWords: Readonly<Record<PowerAction, string>> = {
  start: 'Start',
  'shut-down': 'Shut down',
  reboot: 'Reboot',
  pause: 'Pause',
  resume: 'Resume',
  'force-off': 'Force off',
};

interface PowerState {
  state: VmState;
  pause?: Pause | undefined;
}

/**
 * Returns the actions that are useful for a VM.
 *
 * | state | actions | because |
 * |---|---|---|
 * | running | shut down, reboot, pause, force off | |
 * | paused | resume, force off | a paused guest does not notice a request |
 * | paused briefly by the hypervisor | force off | it resumes by itself |
 * | shutting down, suspended | force off | |
 * | shut off, crashed | start | |
 * | unknown | none | it may run |
 */
export function actionsFor({ state, pause }: PowerState): readonly PowerAction[] {
  switch (state) {
    case 'running':
      return ['shut-down', 'reboot', 'pause', 'force-off'];
    case 'paused':
      return pause?.reason === 'busy' ? ['force-off'] : ['resume', 'force-off'];
    case 'shutting-down':
    case 'suspended':
      return ['force-off'];
    case 'shut-off':
    case 'crashed':
      return ['start'];
    case 'unknown':
      return [];
  }
}

/**
 * True if the VM already is in the state that the action leads to: the request was repeated, or another admin
 * was faster.
 */
export function isDone(action: PowerAction, { state, pause }: PowerState): boolean {
  switch (action) {
    case 'start':
    case 'resume':
      return state === 'running';
    case 'pause':
      return state === 'paused' && pause?.reason === 'admin';
    case 'shut-down':
    case 'force-off':
      return isOff(state);
    case 'reboot':
      return false;
  }
}

/** The result of an action for one VM. `problem` is absent if it succeeded. */
export const vmResultSchema = z.object({
  uuid: z.string(),
  problem: errorInfoSchema.optional(),
  /** Set if the VM was in that state already. Absent up to 0.4.1. */
  wasDone: z.literal(true).optional(),
  /** Set if the VM was started or stopped, but a failover would not know that. */
  unsaved: errorInfoSchema.optional(),
});
export type VmResult = z.infer<typeof vmResultSchema>;

/** Of an active VM: true if it would not hear a shutdown, or be gone after it. */
export const cannotRestart = (vm: PowerState & { protection: { findings: readonly Finding[] } }): boolean =>
  !actionsFor(vm).includes('shut-down') || vm.protection.findings.some(({ id }) => id === 'vm-transient');
