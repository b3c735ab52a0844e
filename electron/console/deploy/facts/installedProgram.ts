import { createHash } from 'node:crypto';
import { isAlone } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { aloneFiles, type HostResources } from '../hostFiles.ts';
import { testPath } from './answers.ts';
import { hostConfigOf } from './existingCluster.ts';
import { hostNodes, isOutdated } from './hostNodes.ts';
import type { Probe } from './probe.ts';

/**
 * True if the host program on a host, or a file that belongs to it, is missing or has other content than ours, or if
 * Minime's own Node.js there is older than ours.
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
  const mayHaveOwnNode = await testPath(probe, '-e', hostPaths.node);
  return mayHaveOwnNode && isOutdated(await hostNodes(probe), resources.nodeArchives);
}
