import { MinimeError } from '../../../contract/errors.ts';
import type { Runner } from '../../ports/runner.ts';
import { openRegular } from '../../util/unfollowing.ts';
import { checkedGraph, HandedFiles, unfitHeader } from './checkedFiles.ts';
import type { DiskImage } from './image.ts';
import { readAll } from './rawImage.ts';

/** `qemu-img check` ends with these if an image is good, or only wastes space, as after a power cut. */
const harmless: readonly (number | null)[] = [0, 3];

/**
 * True if a VM could be given this image: it names no other file, is encrypted as wanted, and its tables are consistent.
 * Says nothing about its data. Rejects with `conflict` if another program writes to it.
 */
export async function isSoundImage(runner: Runner, image: DiskImage): Promise<boolean> {
  if (image.format === 'raw') return true;
  const file = await openRegular(image.path, 'r');
  const head = Buffer.alloc(21 * 512);
  try {
    await readAll(file, 0, head);
  } finally {
    await file.close();
  }
  if (!(image.format === 'vmdk' ? isLoneVmdk(head) : isLoneQcow2(head, image.secret !== undefined)))
    return false;
  const handed = new HandedFiles();
  try {
    const graph = `json:${JSON.stringify(await checkedGraph(image, 'r', handed))}`;
    const argv = ['qemu-img', 'check', '-q', ...handed.options, graph];
    const { code, stderr } = await runner.follow(argv, () => undefined, handed.descriptors).ended;
    if (/Failed to (get|lock).*(lock|byte)/s.test(stderr))
      throw new MinimeError({
        kind: 'conflict',
        message: `Another program is writing ${image.path}.`,
        remedy: 'Wait until that restore has ended, or cancel it.',
      });
    return harmless.includes(code);
  } finally {
    await handed.close();
  }
}

/** True if the image has no backing file and no snapshots. Source: docs/interop/qcow2.txt of QEMU. */
const isLoneQcow2 = (head: Buffer, isEncrypted: boolean): boolean =>
  unfitHeader(head, isEncrypted) === undefined &&
  head.readBigUInt64BE(8) === 0n &&
  head.readUInt32BE(32) === (isEncrypted ? 2 : 0) &&
  head.readUInt32BE(60) === 0;

/** With a capacity of zero, QEMU would open the files that the descriptor names. It has 20 sectors after the first. */
const isLoneVmdk = (head: Buffer): boolean =>
  head.toString('latin1', 0, 4) === 'KDMV' &&
  head.readBigUInt64LE(12) !== 0n &&
  head.readBigUInt64LE(28) === 1n &&
  head.includes('createType="monolithicSparse"') &&
  !head.includes('parentFileNameHint');
