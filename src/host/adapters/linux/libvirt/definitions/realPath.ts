import { readlink } from 'node:fs/promises';
import { dirname } from 'node:path';
import { sharedFileSystems } from '../../../../../contract/host-api/sharedFileSystems.ts';
import type { VmSpec } from '../../../../ports/hypervisor.ts';
import type { Mount } from '../../../../ports/machine.ts';
import { mountOf, parseMountinfo } from '../../../../util/proc.ts';
import { readInMemory } from '../processes/processes.ts';

/** As many as the kernel follows. */
const mostLinks = 40;

/**
 * Follows symbolic links, but only on the local file systems of this host: network storage may never answer.
 * An automount that is idle counts as network storage.
 */
export async function realPath(path: string, mounts: readonly Mount[]): Promise<string> {
  let done = '';
  let links = 0;
  const rest = path.split('/');
  for (let name = rest.shift(); name !== undefined; name = rest.shift()) {
    if (name === '' || name === '.') continue;
    if (name === '..') {
      done = dirname(done || '/').replace(/^\/$/, '');
      continue;
    }
    const next = `${done}/${name}`;
    const { fsType = '' } = mountOf(next, mounts) ?? {};
    if (sharedFileSystems.has(fsType) || fsType === 'autofs') return [next, ...rest].join('/');
    const target = await readlink(next).catch(() => undefined);
    if (target === undefined) {
      done = next;
      continue;
    }
    links += 1;
    if (links > mostLinks) return path;
    if (target.startsWith('/')) done = '';
    rest.unshift(...target.split('/'));
  }
  return done || '/';
}

let known: { text: string; mounts: readonly Mount[] } = { text: '', mounts: [] };

/** What is mounted on this host now. Quick enough to ask for each disk of each VM. */
export function mountsNow(): readonly Mount[] {
  const text = readInMemory('/proc/self/mountinfo');
  if (text !== known.text) known = { text, mounts: parseMountinfo(text) };
  return known.mounts;
}

/** The mount that a path leads to. */
export async function mountAt(path: string, mounts = mountsNow()): Promise<Mount | undefined> {
  return mountOf(await realPath(path, mounts), mounts);
}

/** Notes where the files of disks really are, if links lead there. */
export async function withRealPaths(spec: VmSpec): Promise<VmSpec> {
  const mounts = mountsNow();
  const disks = await Promise.all(
    spec.disks.map(async (disk) => {
      if (disk.source?.kind !== 'file') return disk;
      const real = await realPath(disk.source.path, mounts);
      return real === disk.source.path ? disk : { ...disk, source: { ...disk.source, real } };
    }),
  );
  return { ...spec, disks };
}
