import { randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import pLimit from 'p-limit';
import { z } from 'zod';
import { MinimeError } from '../../../../contract/errors.ts';
import { MiB } from '../../../../util/units.ts';
import { ddbUuid } from '../../../../vmware/diskIdentity.ts';
import type { Area, DiskReader, DiskWriter } from '../../../ports/vmware.ts';
import { openVmdk } from '../vmdk/openVmdk.ts';
import { SourceFile } from '../vmdk/sourceFile.ts';
import type { RunsIn } from '../vmdk/sparseExtent.ts';
import { append, mustLieWithin } from '../wire/areas.ts';
import { failure, garbled } from '../wire/failures.ts';
import { queuedReads } from '../wire/queuedReads.ts';
import { type Files, transferMs } from './files.ts';
import type { Remote } from './remote.ts';

/** Where in the result, how many bytes, from which file, and where in that. Without a file: zeros. */
type Piece = [at: number, length: number, path: string | null, offset: number];

const hashBytes = 32;
/** Each call is a thread on the other machine, and its time limit includes the calls before it on the channel. */
const callsAtOnce = 8;
/** The tables of so much of a disk are read at once. */
const windowBytes = 256 * MiB;

/** With `blockBytes`, the hashes of the bytes. */
async function assemble(
  remote: Remote,
  path: string,
  length: number,
  pieces: Piece[],
  blockBytes = 0,
): Promise<Buffer> {
  const most = blockBytes === 0 ? length : Math.ceil(length / blockBytes) * hashBytes;
  const bytes = await remote.bytes('assemble', [length, pieces, blockBytes], { what: `read ${path}`, most });
  if (bytes.length === most) return bytes;
  throw garbled(remote.name, `It sent ${bytes.length} bytes of ${path} instead of ${most}.`);
}

export async function remoteFile(remote: Remote, path: string): Promise<SourceFile> {
  const size = await remote.value(z.number(), 'size', [path], { what: `read ${path}` });
  const read = async (into: Buffer, at: number, length: number, position: number) => ({
    bytesRead: (await assemble(remote, path, length, [[0, length, path, position]])).copy(into, at),
  });
  return new SourceFile({ read }, path, size);
}

/** In whole MiB, which keeps the list short. */
async function allocatedIn(runsIn: RunsIn, size: number): Promise<Area[]> {
  const areas: Area[] = [];
  for (let from = 0; from < size; from += windowBytes) {
    const runs = await runsIn(from, Math.min(size, from + windowBytes));
    for (const { start, end } of runs.sort((one, other) => one.start - other.start)) {
      const first = start - (start % MiB);
      append(areas, { start: first, length: Math.min(size, Math.ceil(end / MiB) * MiB) - first });
    }
  }
  return areas;
}

/** The tables of the disk and its parents are read here. The other machine puts the data together, and hashes it. */
export async function openDisk(remote: Remote, descriptor: string): Promise<DiskReader> {
  const open = (written: string, by?: SourceFile): Promise<SourceFile> =>
    remoteFile(remote, posix.resolve(posix.dirname(by?.name ?? descriptor), written));
  const { size, runsIn } = await openVmdk(await open(descriptor), open);
  const reads = queuedReads(descriptor, callsAtOnce);
  const fetch = async (offset: number, length: number, blockBytes?: number): Promise<Buffer> => {
    mustLieWithin(size, offset, length);
    const pieces = (await runsIn(offset, offset + length)).map((run): Piece => {
      if (run.kind === 'packed')
        throw failure(
          'unsupported',
          `${descriptor} is compressed.`,
          'Convert it with vmware-vdiskmanager -r.',
        );
      const [path, at] = run.kind === 'plain' ? [run.file.name, run.offset] : [null, 0];
      return [run.start - offset, run.end - run.start, path, at];
    });
    return await assemble(remote, descriptor, length, pieces, blockBytes);
  };
  return {
    size,
    read: (offset, length, into) => reads.add(() => fetch(offset, length), into),
    hashes: (offset, length, blockBytes) => reads.add(() => fetch(offset, length, blockBytes)),
    allocated: () => allocatedIn(runsIn, size),
    close: async () => reads.close(),
  };
}

const descriptorText = (extent: string, sectors: number): string => `# Disk DescriptorFile
version=1
encoding="UTF-8"
CID=${randomBytes(4).toString('hex')}
parentCID=ffffffff
createType="monolithicFlat"

# Extent description
RW ${sectors} FLAT "${extent}" 0

ddb.adapterType = "lsilogic"
ddb.geometry.cylinders = "${Math.max(1, Math.floor(sectors / 255 / 63))}"
ddb.geometry.heads = "255"
ddb.geometry.sectors = "63"
ddb.uuid = "${ddbUuid(`6000C29${randomBytes(13).toString('hex').slice(1)}`)}"
ddb.virtualHWVersion = "13"
`;

/** One file with holes, and its descriptor. */
export async function createDisk(
  remote: Remote,
  files: Files,
  descriptor: string,
  size: number,
): Promise<DiskWriter> {
  if (!Number.isSafeInteger(size) || size <= 0 || size % 512 !== 0)
    throw new MinimeError({ kind: 'invalid-input', message: `A disk cannot have ${size} bytes.` });
  const path = descriptor.replace(/(\.vmdk)?$/, '-flat.vmdk');
  await files.create(descriptor, 0);
  await files.create(path, size);
  await files.writeFile(descriptor, Buffer.from(descriptorText(posix.basename(path), size / 512)));
  const inTurn = pLimit(callsAtOnce);
  // After one failure the disk is incomplete, so the writes that wait need not try.
  let failed: Error | undefined;
  const put = async (offset: number, data: Buffer, flush: boolean): Promise<void> => {
    mustLieWithin(size, offset, data.length);
    await inTurn(async () => {
      if (failed !== undefined) throw failed;
      await remote
        .bytes('put', [path, offset, flush], { what: `write ${path}`, data, timeoutMs: transferMs })
        .catch((error: Error) => {
          failed ??= error;
          throw error;
        });
    });
  };
  return { write: (offset, bytes) => put(offset, bytes, false), close: () => put(0, Buffer.alloc(0), true) };
}
