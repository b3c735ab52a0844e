import type { Log } from '../../host.ts';
import type { BoardVm, Phase } from './board.ts';

/** What a survey can show of a VM that this failover has not started yet. */
const found = ['running', 'elsewhere', 'shut-down', 'planned'] as const;
/** A VM that runs nowhere gets a host, unless it has no definition that can be trusted. */
const freed = ['to-plan', 'refused'] as const;
/** The host that a VM ran on has failed too, and its quorum disk says anew where the VM stands. */
const readAgain = ['to-check', 'to-plan', 'refused', 'not-wanted', 'handed'] as const;

/** The only way to `starting` leads through `planned`, so no VM starts without a survey and a plan. */
const next: Readonly<Record<Phase, readonly Phase[]>> = {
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

/**
 * The one place where the phase of a VM changes. A transition that is not in the table is a defect. It is logged as one,
 * which fails every simulated disaster, and then made: to throw would stop the failover of all other VMs.
 */
export function setPhase(log: Log, vm: BoardVm, to: Phase, why: string): void {
  const { name, uuid, phase: from } = vm;
  if (from === to) return;
  const message = `${name}: ${from} -> ${to}: ${why}`;
  if (next[from].includes(to)) log.info({ uuid }, message);
  else log.error({ uuid, error: new Error(`A VM cannot go from ${from} to ${to}.`) }, message);
  Object.assign(vm, { phase: to });
}
