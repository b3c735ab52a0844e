import type { PlanStep } from '../../../../contract/deployment/deployment.ts';
import { count } from '../../../../util/words.ts';

export const deploy = {
  title: 'Deploy a cluster',
  startOver: 'Start over',
  start: 'Deploy now',
  checkOnly: 'Check only',
  review: 'Every file and command',
  back: 'Back',
  done: 'Done',
  cancel: 'Cancel',
  asking: 'Checking what the hosts have',
  /** The lines may lie below the edge of the window. */
  fixFirst: (lines: readonly string[]) => `First fix what is marked in red: ${lines.join(', ')}.`,
  acceptFirst: 'Accept the risk first.',
  confirmFirst: 'First confirm above what will be erased.',
  hostGone: 'A selected host is no longer in Minime. Deselect it.',
  hostRefused: (host: string, reason: string) => `${host} cannot take part: ${reason}.`,
  erase: (devices: number) => (devices === 1 ? 'Erase this device' : `Erase these ${devices} devices`),
  acceptRisk: 'I accept that anyone on the heartbeat network can take over the hosts',
};

/** The plan, step by step, before it is carried out. */
export const review = {
  title: 'Every file and command',
  intro: 'Everything Minime will do is listed here. Nothing has been changed yet.',
  planning: 'Checking the hosts and planning',
  planAgain: 'Plan again',
  nothingLeft: 'Nothing is left to do: all steps are done.',
  summary: (steps: number, hosts: number, done: number) =>
    `${count(steps, 'step')} on ${count(hosts, 'host')}. ${done} ${done === 1 ? 'is' : 'are'} already done.`,
  warnings: 'Before you deploy',
  steps: 'Steps',
  onHost: 'On host',
  hideDone: 'Hide completed steps',
  nothingLeftOn: (host: string) => `Nothing is left to do on ${host}.`,
  phases: {
    packages: 'Packages',
    files: 'Files',
    storage: 'Storage',
    engine: 'Cluster engine',
    configuration: 'Cluster configuration',
    program: 'Host program',
  } satisfies Record<PlanStep['phase'], string>,
  show: (step: string) => `Show ${step}`,
  hide: (step: string) => `Hide ${step}`,
  stepOn: (step: string, host: string) => `${step} on ${host}`,
  erases: 'erases',
  done: 'already done',
  command: 'command',
  newFile: 'new file',
  changedFile: 'changed file',
  commandOf: (step: string) => `Command: ${step}`,
  copyCommand: 'Copy command',
  mode: (mode: string) => `Mode ${mode}, owned by root.`,
  secret: 'The content is not shown: it is a secret or a program.',
  contentOf: (path: string) => `Content of ${path}`,
  copyContent: 'Copy content',
};

export const run = {
  title: 'Deploy',
  done: 'The cluster is deployed, and every host was verified.',
  underWay:
    'Deployment continues if you close this window. If you cancel, steps in progress are finished or rolled back.',
  gone: 'This deployment is not in the list any more',
  goneHint: 'It was dismissed, or Minime was restarted. Run it again: completed steps are skipped.',
  progress: 'Progress',
  phases: {
    check: 'Check',
    install: 'Install',
    prepare: 'Prepare files and disks',
    start: 'Start the cluster',
    verify: 'Verify',
  },
  settingsKept: 'Your settings are kept',
  settingsKeptHint: 'Fix the problem and run it again. Completed steps are skipped.',
  again: 'Run again',
  changeSettings: 'Change settings',
  waiting: 'Waiting for the hosts to report their cluster',
  running: (cluster: string) => `${cluster} is running`,
  open: (cluster: string) => `Open ${cluster}`,
  testFencing: 'Test fencing',
  whyTest: 'Only a test proves that fencing works, and failover depends on it.',
};
