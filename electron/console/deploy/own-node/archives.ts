import { join } from 'node:path';
import { compareVersions } from '../../../../src/contract/version.ts';
import { localFiles } from '../../../../src/files/localFiles.ts';
import { isNewEnough } from '../../../../src/provision/findNode.ts';

/** The checksums are those of the files `node-vVERSION-linux-ARCH.tar.gz` in the SHASUMS256.txt of that release. */
export const pinnedNode = {
  version: '24.19.0',
  x64: 'f625d97cd707df4ff96254916fbc5ff014f09c09effe5a1e0ca8f6d41a8789d4',
  arm64: 'd28c8a5bf0a808f0ed434a1dce8c54ae98f0371c0bd86ac58abc613f73e6643f',
};

type Arch = 'x64' | 'arm64';

/** Node's name for the output of `uname -m`. Undefined if Minime has no Node for it. */
export const archOf = (machine: string): Arch | undefined =>
  machine === 'x86_64' ? 'x64' : machine === 'aarch64' ? 'arm64' : undefined;

/** A release of Node.js that a host can get as Minime's own. */
export interface NodeArchive {
  version: string;
  sha256: string;
  /** The folder in the archive. */
  name: string;
  /** On the console's computer. */
  file: string;
  /** Where the file comes from if it is not there. Absent if the admin has chosen the version. */
  url?: string;
}

export type NodeArchives = Record<Arch, NodeArchive>;

export function archiveFor(machine: string, archives: NodeArchives | undefined): NodeArchive | undefined {
  const arch = archOf(machine);
  return arch === undefined ? undefined : archives?.[arch];
}

const SUMS = 'SHASUMS256.txt';

/**
 * The pinned release, unless the admin has put another into `folder` with its list of checksums: a fix in Node must not
 * have to wait for a release of Minime. No list changes the checksums of the pinned release.
 */
export async function readNodeArchives(folder: string): Promise<NodeArchives> {
  const files = await localFiles.readdir(folder).catch((error: NodeJS.ErrnoException): string[] => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  const sums = files.includes(SUMS) ? await localFiles.readFile(join(folder, SUMS), 'utf8') : '';
  const listed = [...sums.matchAll(/^([\da-f]{64}) [ *](node-v(\d+\.\d+\.\d+)-linux-\w+)\.tar\.gz$/gm)]
    .map(([, sha256 = '', name = '', version = '']) => ({ sha256, name, version }))
    .filter(({ name, version }) => files.includes(`${name}.tar.gz`) && isNewEnough(version))
    .toSorted((a, b) => compareVersions(b.version, a.version));
  const archiveOf = (arch: Arch): NodeArchive => {
    const { version, [arch]: sha256 } = pinnedNode;
    const name = `node-v${version}-linux-${arch}`;
    const pinned = { version, sha256, name, url: `https://nodejs.org/dist/v${version}/${name}.tar.gz` };
    const given = listed.find((one) => one.name.endsWith(`-${arch}`));
    const chosen = given === undefined || given.version === version ? pinned : given;
    return { ...chosen, file: join(folder, `${chosen.name}.tar.gz`) };
  };
  return { x64: archiveOf('x64'), arm64: archiveOf('arm64') };
}
