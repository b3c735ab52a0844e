import { MinimeError } from '../contract/errors.ts';
import { isNewEnough, OLDEST_NODE } from './findNode.ts';

/** The tools a repository needs, as found on a machine. Empty if missing. */
export interface Tools {
  home: string;
  /** Path of Node.js. */
  node: string;
  /** For example "v18.19.0". */
  version: string;
  images: string;
  servers: string;
}

export function readTools(lines: string): Tools {
  const [home = '', node = '', version = '', images = '', servers = ''] = lines.split('\n');
  return { home, node, version, images, servers };
}

/** Returns the path of Node.js. Throws `unsupported` with a list of everything that is missing. */
export function nodeOf(host: string, { node, version, images, servers }: Tools, isVault = false): string {
  const missing = [
    ...(node === '' ? ['Node.js'] : []),
    ...(!isVault && (images === '' || servers === '') ? ['qemu-img and qemu-nbd'] : []),
  ];
  if (missing.length > 0) {
    throw new MinimeError({
      kind: 'unsupported',
      host,
      message: `${host} has no ${missing.join(', and no ')}.`,
      cause: 'Restore points are written there by a program of Minime, as disk images of QEMU.',
      remedy: 'Install both there, then try again. Debian and Ubuntu: apt-get install nodejs qemu-utils',
    });
  }
  if (isNewEnough(version)) return node;
  throw new MinimeError({
    kind: 'unsupported',
    host,
    message: `The Node.js of ${host} is too old: ${version === '' ? 'it does not start' : version}.`,
    remedy: `Install version ${OLDEST_NODE} or newer there, e.g. in /opt/node with root as its owner. Then try again.`,
  });
}
