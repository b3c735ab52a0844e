import { createHash } from 'node:crypto';
import type { ErrorInfo } from '../../../../src/contract/errors.ts';
import { isAlone } from '../../../../src/contract/host-api/manifest.ts';
import { aloneFiles, type HostResources } from '../hostFiles.ts';
import { hostConfigOf } from './existingCluster.ts';
import { hostNodes, isOutdated, whyRejected } from './hostNodes.ts';
import type { Probe } from './probe.ts';

/**
 * True if the host program on a host, or a file that belongs to it, is missing or has other content than ours, or if
 * its Node.js is unusable, or Minime's own and older than ours.
 */
export async function programDiffers(probe: Probe, resources: HostResources): Promise<boolean> {
  const files = isAlone(await hostConfigOf(probe)) ? aloneFiles(resources) : resources.files;
  // A file that is missing has no line.
  const { stdout } = await probe.exec('sha256sum', '--', ...files.map(({ path }) => path));
  const lines = new Set(stdout.split('\n'));
  const differs = files.some(
    ({ path, bytes }) => !lines.has(`${createHash('sha256').update(bytes).digest('hex')}  ${path}`),
  );
  if (differs) return true;
  const nodes = await hostNodes(probe);
  return !nodes.isUsed || isOutdated(nodes, resources.nodeArchives);
}

/** Undefined if the host program has a Node.js that it can run on. */
export async function nodeProblem(probe: Probe): Promise<ErrorInfo | undefined> {
  const nodes = await hostNodes(probe);
  if (nodes.isUsed) return undefined;
  return {
    kind: 'unsupported',
    host: probe.label,
    message: `The host program on ${probe.label} has no Node.js that it can run on.`,
    cause: nodes.good === undefined ? whyRejected(nodes) : 'The one that it used is gone, or does not work.',
    remedy:
      'Choose “Update host program”, or “Back up this host” if its set-up had failed. Minime then finds or installs one.',
  };
}
