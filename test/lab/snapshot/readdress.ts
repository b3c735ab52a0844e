import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { networkPrefix, networks } from '../names.ts';

/** The files in which a deployment writes addresses. The lab writes /etc/hosts itself. */
const files = [
  '/etc/corosync/corosync.conf',
  hostPaths.hostConfig,
  `${hostPaths.config}/deployment.json`,
  `${hostPaths.dispatch}/authorized_keys`,
];

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/**
 * Moves a deployed host from the networks of one slot to those of another one, so that several labs can run from the
 * same kept hosts. `root` is its file system. Its manifest gets the new checksums: no file counts as changed.
 */
export async function readdress(root: string, from: number, to: number): Promise<void> {
  let manifest = await readFile(`${root}${hostPaths.manifest}`, 'utf8');
  for (const file of files) {
    const before = await readFile(`${root}${file}`, 'utf8');
    const after = networks.reduce(
      (text, network) =>
        text.replaceAll(`${networkPrefix(from, network)}.`, `${networkPrefix(to, network)}.`),
      before,
    );
    if (after === before) throw new Error(`${file} has no address of the kept lab`);
    await writeFile(`${root}${file}`, after);
    manifest = manifest.replaceAll(sha256(before), sha256(after));
  }
  await writeFile(`${root}${hostPaths.manifest}`, manifest);
}
