import { realpath, statfs } from 'node:fs/promises';
import { z } from 'zod';
import { withTimeout } from '../../../../util/time.ts';
import type { Disk } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { findVolume } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import type { Host } from '../../../host.ts';
import type { FileState } from '../../../ports/diskFiles.ts';
import type { Runner } from '../../../ports/runner.ts';
import { parseJson } from '../../../util/json.ts';
import { openRegular } from '../../../util/unfollowing.ts';
import { diskStamp } from '../diskStamp.ts';
import { diskGraph } from './diskGraph.ts';

const answerMs = 20_000;
/** A longer chain is most likely a loop. */
const mostLayers = 200;

/** What `diskGraph` makes. */
interface BlockNode {
  driver?: string | undefined;
  filename?: string;
  image?: BlockNode;
  file?: BlockNode;
  'data-file'?: BlockNode;
  backing?: BlockNode | null;
}

const headerSchema = z.object({
  'backing-filename': z.string().optional(),
  'full-backing-filename': z.string().default(''),
  'backing-filename-format': z.string().optional(),
  'format-specific': z.object({ data: z.object({ 'data-file': z.string().optional() }) }),
});

/** The `diskStamp` of a disk whose VM is off. Never rejects: without a stamp the disk is read, which reports what is wrong. */
export async function stoppedStamp(
  { host, runner, virsh }: { host: Host; runner: Runner; virsh: Virsh },
  disk: Disk,
): Promise<string | undefined> {
  // It is read without a lock, so another host may have writes that its file does not show yet.
  if (disk.isShareable) return undefined;
  try {
    const layout = await diskGraph(disk, {
      volume: (source) => findVolume(virsh, source),
      secret: async () => '',
    });
    const files = await withTimeout(filesOf(runner, layout), answerMs, {
      message: 'Its storage does not answer.',
    });
    const { bootId } = await host.machine.identity();
    return await diskStamp(host.clock, { bootId, files }, layout);
  } catch {
    return undefined;
  }
}

/** Rejects unless all data of this node is known to lie in ordinary files. */
async function filesOf(runner: Runner, node: BlockNode, layers = 0): Promise<FileState[]> {
  const { driver = '', filename = '', image, file = image } = node;
  // Any other name is an address, or depends on the folder in which QEMU runs.
  if (driver === 'file' && filename.startsWith('/')) return [await stateOf(filename)];
  if (file === undefined || !['blkdebug', 'raw', 'luks', 'qcow2'].includes(driver) || layers > mostLayers)
    throw new Error(`the files of a ${driver} node are not known`);
  const files = await filesOf(runner, file, layers);
  if (driver !== 'qcow2') return files;
  const { backing, 'data-file': data } = { ...(await namedInHeader(runner, file)), ...node };
  for (const other of [data, backing]) if (other) files.push(...(await filesOf(runner, other, layers + 1)));
  return files;
}

/** What QEMU opens beside a qcow2 image, unless the definition says otherwise. */
async function namedInHeader(runner: Runner, file: BlockNode): Promise<BlockNode> {
  const image = file.filename ?? `json:${JSON.stringify({ file })}`;
  const info = ['qemu-img', 'info', '--force-share', '--output=json', '-f', 'qcow2', image];
  const header = headerSchema.parse(parseJson((await runner.run(info)).stdout));
  const data = header['format-specific'].data['data-file'];
  const backing = {
    driver: header['backing-filename-format'],
    file: { driver: 'file', filename: header['full-backing-filename'] },
  };
  return {
    backing: header['backing-filename'] === undefined ? null : backing,
    ...(data === undefined ? {} : { 'data-file': { driver: 'file', filename: data } }),
  };
}

/** Opens the file first: only then does NFS ask its server for changes by other hosts. */
async function stateOf(named: string): Promise<FileState> {
  const path = await realpath(named);
  const file = await openRegular(path, 'r');
  try {
    const { ino, size, mtimeNs, ctimeNs } = await file.stat({ bigint: true });
    const identity = [path, ino, size, mtimeNs].join(' ');
    return { fileSystem: (await statfs(path)).type, identity, changedNs: String(ctimeNs) };
  } finally {
    await file.close();
  }
}
