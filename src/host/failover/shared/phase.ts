import type { Log } from '../../host.ts';

/** For each phase, those that may follow it. */
export type Transitions<Phase extends string> = Readonly<Record<Phase, readonly Phase[]>>;

/**
 * The one place where the phase of a VM changes. A transition that is not in the table is a defect. It is logged as one,
 * which fails every simulated disaster, and then made: to throw would stop the failover of all other VMs.
 */
export function changePhase<Phase extends string>(
  transitions: Transitions<Phase>,
  log: Log,
  vm: { name: string; uuid: string; readonly phase: Phase },
  to: Phase,
  why: string,
): void {
  const { name, uuid, phase: from } = vm;
  if (from === to) return;
  const message = `${name}: ${from} -> ${to}: ${why}`;
  if (transitions[from].includes(to)) log.info({ uuid }, message);
  else log.error({ uuid, error: new Error(`A VM cannot go from ${from} to ${to}.`) }, message);
  Object.assign(vm, { phase: to });
}
