import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';

/** The backup waits for this, but only until its VM has a point of format 2. */
const answerMs = 5000;

/**
 * True if every host of the cluster can read a manifest of format 2: any of them may have to restore the VM, or make its
 * next backup. A host that does not answer may be of an earlier release.
 */
export async function allHostsKnowFormat2(host: Host): Promise<boolean> {
  const self = await nodeNameOf(host);
  const others = ((await clusterHosts(host))?.hosts ?? []).filter((other) => other !== self);
  const knows = (other: string): Promise<boolean> =>
    host.peers.call(other, 'points.formats', {}, { timeoutMs: answerMs }).then(
      ({ manifest }) => manifest >= 2,
      () => false,
    );
  return (await Promise.all(others.map(knows))).every(Boolean);
}
