import type { Operation, OperationStep } from '../../../contract/console-api/operation.ts';

const states: Record<Operation['state'], string> = {
  running: 'Running',
  cancelling: 'Cancelling',
  done: 'Done',
  failed: 'Failed',
  cancelled: 'Cancelled',
};

const stepStates: Record<OperationStep['state'], string> = {
  waiting: 'waiting',
  running: 'running',
  done: 'done',
  unchanged: 'already done',
  failed: 'failed',
  cancelled: 'cancelled',
  undone: 'rolled back',
};

/** The screen Activity. */
const activity = {
  title: 'Activity',
  none: 'No activity yet',
  noneBody:
    'Deployments, checks and syncs appear here while they run and after they end. They continue when you close this window.',
  table: 'Operations',
  operation: 'Operation',
  state: 'State',
  started: 'Started',
  took: 'Took',
  actions: 'Actions',
  dismiss: 'Dismiss',
  dismissOf: (operation: string) => `Dismiss ${operation}`,
};

const progress = {
  cluster: 'Cluster',
  of: (host: string) => `Progress on ${host}`,
  failed: 'Failed',
  done: 'Done',
  steps: (settled: number, all: number) => `${settled} of ${all}`,
  stoppedAt: (settled: number, all: number) => `Stopped at ${settled} of ${all}`,
  allSteps: (steps: number) => (steps === 1 ? '1 step' : `All ${steps} steps`),
};

export const texts = {
  states,
  stepStates,
  activity,
  progress,
  passed: (checks: number) => `Checks passed (${checks})`,
  settled: (settled: number, all: number) => `${settled} of ${all} steps`,
  took: (span: string) => `took ${span}`,
  soFar: (span: string) => `${span} so far`,
  cancel: 'Cancel',
};
