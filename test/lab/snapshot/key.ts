import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { inputsHash } from '../../../scripts/build/stamp.ts';
import { root } from '../../../scripts/build/targets.ts';
import type { Image } from '../image/image.ts';

/** What a deployment puts on hosts, and how the lab makes hosts and their disks. */
const inputs = [
  ...['out/host/vmcl.cjs', 'out/web/server.js'],
  ...['resources/host', 'test/lab/snapshot', 'test/support/labConsole.ts', 'test/support/openLab.ts'],
  ...['disks', 'names', 'network', 'machine/rootfs'].map((file) => `test/lab/${file}.ts`),
];

/** Names the snapshot of so many deployed hosts. Changes with everything that such hosts depend on. Needs a current build. */
export async function deployedKey(image: Image, hosts: number): Promise<string> {
  // An image can be built again with newer packages.
  const { birthtimeMs } = await stat(image.root);
  const hash = createHash('sha256').update(`${hosts} ${birthtimeMs} ${await inputsHash(root, { inputs })}`);
  return `${image.key}.deployed-${hash.digest('hex').slice(0, 12)}`;
}
