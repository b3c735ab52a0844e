import { dirname, resolve } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { DiskLayer, VmContent } from '../../../../ports/hypervisor.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { parseDomain } from '../definitions/domainXml.ts';
import { asQemu } from '../processes/asQemu.ts';

/** The name of the backing file is in the first part of a qcow2 image, after a header of variable length. */
const headerBytes = 4096;
/** Precedes what head(1) prints of each file. */
const title = /\n?==> (.*?) <==\n/sy;
/** If the storage does not answer in this time, the VM could not start either. */
const timeoutMs = 20_000;

/**
 * Finds qcow2 images that have one of the VM's disks as backing file and were written to after it. A layer
 * that was merged back is older than the disk. Searches only the folder of the disk, where libvirt creates
 * layers by default. Another process reads them, because the storage may hang: one for all, since the disk of each
 * VM that runs is newer.
 */
export async function layersAbove(runner: Pick<Runner, 'run'>, { xml }: VmContent): Promise<DiskLayer[]> {
  const found: DiskLayer[] = [];
  for (const { device, source } of parseDomain(xml).disks) {
    if (device !== 'disk' || source?.kind !== 'file') continue;
    const { path: disk } = source;
    for (const [above, header] of await newerFiles(runner, disk)) {
      const backing = backingFile(header);
      if (backing !== undefined && resolve(dirname(above), backing) === disk) found.push({ disk, above });
    }
  }
  return found;
}

/** The first bytes of the files beside `disk` that were written after it. Rejects with `storage` if reading fails. */
async function newerFiles(runner: Pick<Runner, 'run'>, disk: string): Promise<Map<string, Buffer>> {
  const folder = dirname(disk);
  const images = [
    'find',
    '-H',
    folder,
    '-maxdepth',
    '1',
    '-ignore_readdir_race',
    '-type',
    'f',
    // Such a name would end its own title early, and its content could then hide the next file.
    ...['!', '-name', '* <==\n*'],
    '-size',
    '+8k',
    '-newer',
    disk,
  ];
  const read = ['-exec', 'head', '--verbose', `--bytes=${headerBytes}`, '{}', '+'];
  const options = { timeoutMs, isBinary: true };
  const first = await runner.run([...images, ...read], options);
  if (first.code === 0) return new Map(headersIn(first.stdout));
  // On many NFS exports, only the user of QEMU may read images. A file that it may not read is no layer of its VM.
  const second = await runner.run(await asQemu([...images, '-readable', ...read]), options);
  // If the disk is missing or out of reach, libvirt gives the better reason.
  const reach = await asQemu(['sh', '-c', 'test -e "$1" && test -r "$2"', 'sh', disk, folder]);
  if (second.code === 0 || (await runner.run(reach, options)).code !== 0)
    return new Map([...headersIn(first.stdout), ...headersIn(second.stdout)]);
  throw new MinimeError({
    kind: 'storage',
    message: `Minime cannot check whether ${disk} has a newer snapshot: a file beside it cannot be read.`,
    cause: second.stderr.trim().slice(0, 500),
    remedy: 'Check the storage. If only that file is damaged, move it to another folder.',
  });
}

/** The first bytes of each file, by path. */
function* headersIn(output: string): Generator<[string, Buffer]> {
  for (let at = 0; at >= 0;) {
    title.lastIndex = at;
    const name = title.exec(output)?.[1];
    if (name === undefined) {
      // A file has become shorter since it was found, or has a strange name.
      at = output.indexOf('\n==> ', at + 1);
      continue;
    }
    at = title.lastIndex + headerBytes;
    yield [
      Buffer.from(name, 'latin1').toString('utf8'),
      Buffer.from(output.slice(title.lastIndex, at), 'latin1'),
    ];
  }
}

/**
 * The backing file from the header of a qcow2 image (docs/interop/qcow2.txt in QEMU). Undefined if there is
 * none, or if it is not a qcow2 image.
 */
export function backingFile(header: Buffer): string | undefined {
  if (header.length < 20 || header.toString('latin1', 0, 4) !== 'QFI\xfb') return undefined;
  const [offset, size] = [Number(header.readBigUInt64BE(8)), header.readUInt32BE(16)];
  if (offset === 0 || size === 0 || offset + size > header.length) return undefined;
  return header.toString('utf8', offset, offset + size);
}
