import { randomBytes } from 'node:crypto';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Virsh } from '../../../linux/libvirt/virsh.ts';
import { withDocuments } from '../../../linux/libvirt/virshDocuments.ts';
import { checkpointXml, type VmDisk } from './jobXml.ts';

/** Each repository has its own sequence of points, so its own checkpoints. No name is ever reused. */
const prefixOf = (repositoryId: string): string => `minime-${repositoryId}-`;
export const newCheckpoint = (repositoryId: string): string =>
  `${prefixOf(repositoryId)}${randomBytes(4).toString('hex')}`;

/**
 * Removes all checkpoints of a repository except that of the last point, since each costs a bitmap that keeps
 * recording. The last one stays even if this backup does not use it: if this backup fails, the next one needs
 * it. If libvirt does not know it, it is defined again: after a migration the disks still have the bitmap,
 * but libvirt on this host has never heard of it.
 */
export async function tidyCheckpoints(
  virsh: Virsh,
  uuid: string,
  repositoryId: string,
  last: { name: string; disks: readonly VmDisk[] } | undefined,
): Promise<void> {
  const names = (await virsh.run(['checkpoint-list', uuid, '--name'])).split('\n').map((name) => name.trim());
  for (const name of names) {
    if (!name.startsWith(prefixOf(repositoryId)) || name === last?.name) continue;
    // If the bitmap is gone, for example after a crash of QEMU, libvirt can only remove its record of the
    // checkpoint.
    if (await accepts(virsh.run(['checkpoint-delete', uuid, name], 30_000))) continue;
    await accepts(virsh.run(['checkpoint-delete', uuid, name, '--metadata'], 30_000));
  }
  if (last === undefined || last.disks.length === 0 || names.includes(last.name)) return;
  const redefine = ['checkpoint-create', uuid, '--redefine', '--redefine-validate'];
  await accepts(withDocuments(virsh, redefine, [checkpointXml(last.name, last.disks, Date.now())]));
}

/** False if libvirt refuses. Whether that matters shows when the job begins. */
async function accepts(command: Promise<unknown>): Promise<boolean> {
  try {
    await command;
    return true;
  } catch (error) {
    if (error instanceof MinimeError && error.kind === 'tool-failed') return false;
    throw error;
  }
}
