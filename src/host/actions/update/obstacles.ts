import { turnOf, type UpdateRun, type UpdateStep, updateSteps } from '../../../contract/cluster/update.ts';
import type { ErrorInfo } from '../../../contract/errors.ts';
import { listed } from '../../../contract/listed.ts';
import { hourMs, minuteMs } from '../../../util/units.ts';
import type { EngineState } from '../../ports/clusterEngine.ts';

/* These functions decide whether a run may go on. They are pure. */

const isMember = ({ members }: EngineState, name: string): boolean =>
  members.some((member) => member.name === name && member.online && member.pacemaker?.state === 'online');

/** True if this host has the documents of the cluster. A Pacemaker that has just started has only its own old ones. */
export const isInCluster = (state: EngineState, self: string): boolean =>
  state.quorate && state.isHeld !== true && isMember(state, self);

const conflict = (message: string, cause: string, remedy: string): ErrorInfo => ({
  kind: 'conflict',
  message,
  cause,
  remedy,
});

/** Why no host may leave the cluster now. `except`: a host whose absence does not count. */
export function clusterObstacle(state: EngineState, except?: string): ErrorInfo | undefined {
  if (state.alone === true) return undefined;
  if (state.isHeld === true)
    return conflict(
      'High availability is paused.',
      'No VM can be migrated during a pause.',
      'Resume it: "vmcl ha resume".',
    );
  const absent = state.members.flatMap(({ name }) => (name === except || isMember(state, name) ? [] : name));
  if (!state.quorate || absent.length > 0)
    return conflict(
      absent.length === 0 ? 'The cluster has no quorum.' : `The cluster lacks ${listed(absent)}.`,
      'If a further host left, the others could lose their quorum, or have no room for a failover.',
      'Bring all hosts back, or remove those that are gone for good.',
    );
  if (state.witness?.votes === false)
    return conflict(
      `The witness ${state.witness.address} does not vote.`,
      'Without it, one host loses its quorum when the other leaves.',
      'Bring the witness back.',
    );
  if (state.inMaintenance === true)
    return conflict(
      'Pacemaker is in maintenance mode.',
      'It moves no quorum disk, and fences no host.',
      'Finish the change of the cluster that has set this mode.',
    );
  return undefined;
}

export const inMaintenance = (name: string): ErrorInfo => ({
  ...conflict(
    `${name} is in maintenance.`,
    'An update takes only one host out of service at a time.',
    `End the maintenance of ${name} once it is fit for VMs.`,
  ),
  host: name,
});

/** A server may test its memory for many minutes. */
const returnMs = 30 * minuteMs;

/** After this time without a word, the agent of the host is not at work. Its own limits are shorter. */
const silenceMs: Partial<Record<UpdateStep, number>> = {
  waiting: 5 * minuteMs,
  checking: 3 * hourMs,
  emptying: 13 * hourMs,
  installing: 4 * hourMs,
  rebooting: hourMs,
  proving: 2 * hourMs,
  filling: 13 * hourMs,
};

/** What a host has seen of the one that has the turn. */
export interface Observed {
  /** How long its entry has stayed the same. */
  unchangedMs: number;
  /** How long it has been no member. */
  absentMs: number;
}

/** Why a host that does not have the turn must stop the run. */
export function failureSeen(run: UpdateRun, state: EngineState, seen: Observed): ErrorInfo | undefined {
  const turn = turnOf(run);
  if (turn === undefined) return undefined;
  const { host, step } = turn;
  const mayBeAway = step === 'installing' || step === 'rebooting';
  const lost = state.members.find(({ name, online }) => !online && !(name === host && mayBeAway))?.name;
  if (lost !== undefined)
    return {
      kind: 'unreachable',
      host: lost,
      message: `${lost} has failed or left during the update.`,
      cause: 'With one host less, the cluster cannot spare another. Failover works as usual.',
      remedy: `Bring ${lost} back.`,
    };
  if (seen.absentMs > returnMs)
    return {
      kind: 'timeout',
      host,
      message: `${host} has not returned to the cluster within ${returnMs / minuteMs} minutes.`,
      cause: `It left ${step === 'rebooting' ? 'for its reboot' : 'during the installation'}.`,
      remedy: `Look at the screen of ${host}, and boot its former kernel if need be. If it is up, see "journalctl -u corosync -u pacemaker" there.`,
    };
  const limitMs = silenceMs[step] ?? hourMs;
  if (seen.unchangedMs <= limitMs) return undefined;
  return {
    kind: 'timeout',
    host,
    message: `${host} has reported no progress for ${limitMs / minuteMs} minutes.`,
    cause: `Its last step was “${updateSteps[step]}”.`,
    remedy: `Check "systemctl status minime-agent" on ${host}.`,
  };
}
