import { MinimeError } from '../../../contract/errors.ts';
import type { EngineState } from '../../ports/clusterEngine.ts';

/** Throws `invalid-input` if there is no such host in the cluster. */
export function memberCalled(name: string, members: EngineState['members']): EngineState['members'][number] {
  const member = members.find((one) => one.name === name);
  if (member !== undefined) return member;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `There is no host ${name} in this cluster.`,
    remedy: `Its hosts are ${members.map((one) => one.name).join(', ')}.`,
  });
}

/**
 * Returns the name of this host. Throws `conflict` if this host has no quorum, or if `target` is offline or
 * is this host itself. Throws `invalid-input` if `target` is not in the cluster.
 */
export function requireTarget(target: string, { engine, quorate, members, localNode }: EngineState): string {
  if (engine !== 'running' || !quorate || localNode === undefined) {
    throw new MinimeError({
      kind: 'conflict',
      message: 'This host is not in the part of the cluster that has quorum.',
      remedy: 'Bring back hosts or the links to them.',
    });
  }
  if (!memberCalled(target, members).online) {
    throw new MinimeError({
      kind: 'conflict',
      host: target,
      message: `${target} is already down, so this would not be a drill.`,
      remedy: 'Look at its failover in the history.',
    });
  }
  if (target === localNode) {
    throw new MinimeError({
      kind: 'conflict',
      host: target,
      message: `${target} cannot rehearse its own failure.`,
      remedy: 'Ask another host of the cluster.',
    });
  }
  return localNode;
}
