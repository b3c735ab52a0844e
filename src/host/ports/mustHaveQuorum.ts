import { MinimeError } from '../../contract/errors.ts';
import { type ClusterEngine, type EngineState } from './clusterEngine.ts';

/** `what` completes "it cannot …". */
export async function mustHaveQuorum(
  { engine }: { engine: ClusterEngine },
  what: string,
): Promise<EngineState> {
  const state = await engine.state();
  if (state.engine === 'running' && state.quorate) return state;
  if (state.isHeld === true)
    throw new MinimeError({
      kind: 'conflict',
      message: `High availability is paused, so this host cannot ${what}.`,
      remedy: 'Resume it on the Overview, or with "vmcl ha resume".',
    });
  throw new MinimeError({
    kind: 'conflict',
    message: `This host has no quorum, so it cannot ${what}.`,
    remedy: 'Ask a host of the part of the cluster that has quorum.',
  });
}
