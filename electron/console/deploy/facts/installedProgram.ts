import { createHash } from 'node:crypto';
import type { HostResources } from '../hostFiles.ts';
import type { Probe } from './probe.ts';

/** True if the host program on a host, or a file that belongs to it, is missing or has other content than ours. */
export async function programDiffers(probe: Probe, { files }: HostResources): Promise<boolean> {
  // A file that is missing has no line.
  const { stdout } = await probe.exec('sha256sum', '--', ...files.map(({ path }) => path));
  const lines = new Set(stdout.split('\n'));
  return files.some(
    ({ path, bytes }) => !lines.has(`${createHash('sha256').update(bytes).digest('hex')}  ${path}`),
  );
}
