import type { Log } from '../../../host.ts';
import { changePhase, type Transitions } from '../../shared/phase.ts';
import type { Phase, RoundVm } from './roundVm.ts';

/*
 * This file says which phase of a VM may follow which. `Phase` in roundVm.ts says what the phases mean.
 */

/** The phases to which a survey can lead for a VM that this failover has not started yet. */
const found = ['running', 'elsewhere', 'shut-down', 'planned'] as const;
/**
 * The phases of a VM that was found to run nowhere: it gets a host, unless it has no definition that can be
 * trusted.
 */
const freed = ['to-plan', 'refused'] as const;
/**
 * The phases that a VM can return to if the host that it ran on has failed too. The VM's phase is then read
 * anew from that host's quorum disk.
 */
const readAgain = ['to-check', 'to-plan', 'refused', 'not-wanted', 'handed'] as const;

/**
 * The phases that may follow each phase. The only way to `starting` leads through `planned`, so no VM
 * starts without a survey and a plan.
 */
const next: Transitions<Phase> = {
  'to-check': [...found, ...freed, 'down'],
  'to-plan': [...found, 'to-check', 'down'],
  planned: ['starting', ...found, ...freed, 'to-check', 'down'],
  starting: ['running', 'planned', ...freed, 'to-check', 'down'],
  running: readAgain,
  elsewhere: readAgain,
  handed: readAgain,
  'shut-down': freed,
  down: [...found, 'to-plan', 'to-check', 'not-wanted'],
  refused: ['to-plan', 'to-check', 'not-wanted'],
  'not-wanted': ['to-plan', 'to-check', 'down'],
};

/** Changes the VM's phase and logs why. A change that `next` lacks is made too, but logged as an error. */
export const setPhase = (log: Log, vm: RoundVm, to: Phase, why: string): void =>
  changePhase(next, log, vm, to, why);
