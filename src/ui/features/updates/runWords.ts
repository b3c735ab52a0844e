import { isOpenRun, turnOf, type UpdateRun } from '../../../contract/cluster/update.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { texts } from './texts.ts';

const tones: Record<UpdateRun['state'], Tone> = {
  running: 'working',
  stopped: 'error',
  done: 'ok',
  closed: 'warning',
};

export const runStatus = (run: UpdateRun): { tone: Tone; word: string } => ({
  tone: tones[run.state],
  word: run.state === 'running' && run.isCancelled ? texts.run.cancelling : texts.run.states[run.state],
});

export function finishedHosts(run: UpdateRun): number {
  const turn = turnOf(run);
  return turn === undefined ? run.hosts.length : run.hosts.indexOf(turn);
}

/** For this long after its end, a run stays at the top of the screen. */
const recentMs = 3_600_000;

export const isCurrent = (run: UpdateRun, now: number): boolean =>
  isOpenRun(run) || now - (run.endedAt ?? run.startedAt) < recentMs;
