import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import type { SurveyedVm } from '../../../../contract/host-api/survey.ts';
import type { Moves } from '../../../cluster/run-files/moves.ts';
import type { Host } from '../../../host.ts';
import { lookMs, sectionOf } from './askHost.ts';

export const lookEveryMs = 2000;
/** An agent that has just restarted begins its moves within this time, and a busy host answers again. */
const graceMs = 90_000;

/** The VMs and the moves of one host. */
export interface Sighting {
  running: SurveyedVm[];
  moves: Moves | undefined;
}

export interface Waiting {
  /** By `clock.elapsed`. */
  deadline: number;
  onMoves: (moves: Moves) => void;
}

/** The survey names running VMs even if libvirt does not answer, so no host looks empty by mistake. */
export async function lookAt(host: Host, name: string): Promise<Sighting> {
  const { moves } = await sectionOf(host, name, 'failover');
  const { running } = await host.peers.call(name, 'survey', {}, { timeoutMs: lookMs });
  return { running, moves };
}

/**
 * Waits until the VMs that are to leave the host `name` have left it, or its agent has given them up. `before`: from
 * before they were asked to.
 */
export async function untilMoved(
  host: Host,
  name: string,
  before: Sighting,
  isToLeave: (uuid: string) => boolean,
  { deadline, onMoves }: Waiting,
): Promise<Sighting> {
  const { clock } = host;
  const earlier = before.moves?.endedAt === undefined ? undefined : before.moves.startedAt;
  for (let activeAt = clock.elapsed(); ;) {
    await clock.sleep(lookEveryMs);
    const isQuiet = clock.elapsed() - activeAt > graceMs;
    try {
      const { moves: latest } = await sectionOf(host, name, 'failover');
      const moves = latest?.startedAt === earlier ? undefined : latest;
      if (moves !== undefined) onMoves(moves);
      if (moves !== undefined && moves.endedAt === undefined) activeAt = clock.elapsed();
      else {
        const { running } = await host.peers.call(name, 'survey', {}, { timeoutMs: lookMs });
        const isGivenUp = (uuid: string): boolean =>
          moves?.vms.some((vm) => vm.uuid === uuid && vm.state !== 'moved') === true;
        if (isQuiet || running.every(({ uuid }) => !isToLeave(uuid) || isGivenUp(uuid)))
          return { running, moves };
      }
    } catch (error) {
      if (isQuiet || !isSilence(error)) throw error;
    }
    if (clock.elapsed() > deadline) throw stillMoving(name);
  }
}

export const isSilence = (error: unknown): boolean =>
  ['unreachable', 'timeout'].includes(toErrorInfo(error).kind);

const stillMoving = (name: string): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    host: name,
    message: `VMs are still being migrated from ${name}.`,
    remedy: 'The migrations continue. Run the command again to wait for them, or give it a longer --timeout.',
  });
