import type { Operation, OperationStep } from '../../../contract/console-api/operation.ts';
import type { Tone } from '../../components/status/Status.tsx';

export const stepTone: Record<OperationStep['state'], Tone> = {
  waiting: 'waiting',
  running: 'working',
  done: 'ok',
  unchanged: 'ok',
  failed: 'error',
  cancelled: 'refused',
  undone: 'info',
};

export const operationTone: Record<Operation['state'], Tone> = {
  running: 'working',
  cancelling: 'working',
  done: 'ok',
  failed: 'error',
  cancelled: 'refused',
};

export const isEnded = (operation: Operation) => !['running', 'cancelling'].includes(operation.state);

export interface HostProgress {
  /** Null for steps that concern the cluster as a whole. */
  host: string | null;
  steps: OperationStep[];
  /** Number of steps that are done, or had nothing to do. */
  settled: number;
  running: OperationStep[];
  failed: OperationStep[];
}

const settled: ReadonlySet<OperationStep['state']> = new Set(['done', 'unchanged']);

/**
 * Steps by host, in the order in which the hosts first appear. Steps that concern the whole cluster come
 * last.
 */
export function progressByHost(steps: OperationStep[]): HostProgress[] {
  const groups = new Map<string | null, OperationStep[]>();
  for (const step of steps) groups.set(step.host, [...(groups.get(step.host) ?? []), step]);
  return [...groups]
    .map(([host, own]) => ({
      host,
      steps: own,
      settled: own.filter((step) => settled.has(step.state)).length,
      running: own.filter((step) => step.state === 'running'),
      failed: own.filter((step) => step.state === 'failed'),
    }))
    .sort((a, b) => Number(a.host === null) - Number(b.host === null));
}

/** How many steps of an operation are done. */
export function overallProgress(operation: Operation): { settled: number; total: number } {
  return {
    settled: operation.steps.filter((step) => settled.has(step.state)).length,
    total: operation.steps.length,
  };
}

/** True between two parts of a running operation: all known steps are done, and the next ones are being planned. */
export function isPlanning(operation: Operation): boolean {
  const { settled: done, total } = overallProgress(operation);
  return !isEnded(operation) && done === total;
}
