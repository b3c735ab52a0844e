import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { promisify } from 'node:util';

const PACK = `
mkdir -p "$1/bin" && cp -- "$2" "$1/bin/node" || exit
tar --create --use-compress-program='gzip -1' --remove-files --file="$1.tar.gz" "$1" && sha256sum "$1.tar.gz" >SHASUMS256.txt
`;

/**
 * Puts a Node into `folder`, packed and listed like a release, as an admin would. By default it is the one that runs the
 * tests, which then must not need libraries of its own, as a distribution's build does.
 */
export async function giveNode(
  folder: string,
  { program = process.execPath, version = process.versions.node } = {},
): Promise<void> {
  await mkdir(folder, { recursive: true });
  const name = `node-v${version}-linux-${process.arch}`;
  await promisify(execFile)('sh', ['-c', PACK, 'sh', name, program], { cwd: folder });
}
