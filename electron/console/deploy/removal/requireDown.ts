import { MinimeError } from '../../../../src/contract/errors.ts';
import { findAll } from '../../../../src/util/xml.ts';
import type { Node } from '../context.ts';
import { probeOf } from '../facts/probe.ts';
import { monitor } from '../plan/engine/engine.ts';

/**
 * Throws `conflict` unless the cluster considers the host down. `leader` is asked. `mustBeFenced`: false if it is
 * enough that the cluster has lost the host.
 */
export async function requireDown(
  leader: Node,
  nodeName: string,
  signal: AbortSignal,
  mustBeFenced = true,
): Promise<void> {
  const view = await monitor(probeOf(leader.remote, signal));
  const node =
    view === null
      ? undefined
      : findAll(
          view,
          (one) => one.tag === 'node' && one.attributes['name'] === nodeName && 'online' in one.attributes,
        )[0];
  if (
    view !== null &&
    (node === undefined ||
      (node.attributes['online'] === 'false' && (!mustBeFenced || node.attributes['unclean'] === 'false')))
  ) {
    return;
  }
  throw new MinimeError({
    kind: 'conflict',
    host: nodeName,
    message: `${nodeName} cannot be reached, but the cluster does not know it to be down.`,
    cause: node === undefined ? 'Pacemaker does not answer.' : 'It is a member, or was not fenced.',
    remedy: `Connect to it. If it is dead, wait until it is fenced, or switch it off and confirm that: “vmcl confirm-off ${nodeName}” on ${leader.name}. Then try again.`,
  });
}
