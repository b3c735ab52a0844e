import { basename } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { blockBytes } from '../../images/blocks.ts';
import { bitmapOf } from './jobXml.ts';
import type { Monitor, QemuNode } from './monitor.ts';

/*
 * Bitmaps in the memory of QEMU, for disks whose image cannot or must not store one. libvirt knows nothing of
 * them. Such a bitmap ends with the process, and with the node that it belongs to. So if it is still there, it
 * has seen every write since it was added.
 */

/** The name differs from that of the checkpoint, so that libvirt never takes the bitmap for one of its own. */
export const inMemory = (checkpoint: string): string => `${checkpoint}-memory`;

/** The name under which `exportChanges` serves a disk. No target has a hyphen. */
export const secondExportOf = (target: string): string => `${target}-changes`;

export const isRecording = (node: QemuNode, bitmap: string): boolean =>
  node['dirty-bitmaps'].some(
    ({ name, recording, inconsistent }) => name === bitmap && recording && !inconsistent,
  );

const adding = (node: string, name: string, more = {}): [string, object] => [
  'block-dirty-bitmap-add',
  { node, name, granularity: blockBytes, ...more },
];

const merging = (node: string, target: string, from: { node: string; name: string }): [string, object] => [
  'block-dirty-bitmap-merge',
  { node, target, bitmaps: [from] },
];

export const addBitmap = (monitor: Monitor, node: QemuNode, checkpoint: string): Promise<void> =>
  monitor.together(adding(node['node-name'], inMemory(checkpoint)));

/** Continues in memory what the bitmap in an image has recorded. That one can be removed afterwards. */
export function copyToMemory(monitor: Monitor, { 'node-name': node }: QemuNode, name: string): Promise<void> {
  return monitor.together(adding(node, inMemory(name)), merging(node, inMemory(name), { node, name }));
}

interface Changes {
  target: string;
  /** The node that has the bitmap of `checkpoint`. */
  node: QemuNode;
  checkpoint: string;
  /** Path of the disk's scratch file in the backup job. */
  scratch: string;
}

/**
 * Serves a disk of the present backup job a second time, with a copy of its bitmap. The bitmap itself records
 * on, so a backup that fails loses nothing. The export uses the job's socket and opens no file, so it needs no
 * rule of AppArmor or SELinux. Export and copy end with the job. `nodes`: as they are during the job.
 */
export async function exportChanges(
  monitor: Monitor,
  nodes: readonly QemuNode[],
  { target, node, checkpoint, scratch }: Changes,
): Promise<void> {
  // QEMU describes a node in JSON if it has another backing file than its header names.
  const name = basename(scratch);
  const [found, ...more] = nodes.filter(
    ({ drv, file }) => drv === 'qcow2' && (file.endsWith(`/${name}`) || file.includes(`/${name}"`)),
  );
  if (found === undefined || more.length > 0)
    throw new MinimeError({ kind: 'tool-failed', message: 'QEMU does not show its scratch file' });
  const [served, copy] = [found['node-name'], bitmapOf(target)];
  await monitor.together(
    adding(served, copy, { disabled: true }),
    merging(served, copy, { node: node['node-name'], name: inMemory(checkpoint) }),
  );
  await monitor.run('block-export-add', {
    type: 'nbd',
    id: `minime-${served}`,
    'node-name': served,
    name: secondExportOf(target),
    bitmaps: [copy],
  });
}

/** Removes those whose name begins with `prefix`, except that of `kept`, also from disks that are left out now. */
export async function removeBitmaps(monitor: Monitor, prefix: string, kept: string | null): Promise<void> {
  const isUnwanted = (name: string): boolean =>
    name.startsWith(prefix) && name.endsWith(inMemory('')) && (kept === null || name !== inMemory(kept));
  const commands = (await monitor.nodes()).flatMap(({ 'node-name': node, 'dirty-bitmaps': bitmaps }) =>
    bitmaps
      .filter(({ name }) => isUnwanted(name))
      .map(({ name }): [string, object] => ['block-dirty-bitmap-remove', { node, name }]),
  );
  if (commands.length > 0) await monitor.together(...commands);
}
