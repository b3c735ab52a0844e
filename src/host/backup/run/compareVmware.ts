import type { WorkProgress } from '../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { makeCloneFolder } from '../../cluster/vmware-access/datastores.ts';
import { type DiskFile, diskFilesOf } from '../../cluster/vmware-access/diskFiles.ts';
import { lockOf, ownFolder } from '../../cluster/vmware-access/ownThings.ts';
import { type Reached, withHost } from '../../cluster/vmware-access/reach.ts';
import type { Host } from '../../host.ts';
import type { DiskReader } from '../../ports/vmware.ts';
import { blockBytes, blockCount } from '../images/blocks.ts';
import { isChanged, type JobTarget } from '../images/jobs/job.ts';
import { type TransferOptions, transfer } from '../images/jobs/transfer.ts';
import { HashList } from '../targets/repository/images/hashList.ts';
import type { Source } from '../targets/repository/images/readChecked.ts';
import { hashKindOf } from '../targets/repository/points/manifest.ts';
import { storedDisk } from '../targets/repository/points/points.ts';

/**
 * Compares every block of a VM that is off, and need not be registered, with a restore point. Resolves with the disks that
 * differ. It makes no new point, which would count as newer than those of the VM on KVM.
 */
export async function compareVmware(
  host: Host,
  { points, point, signal }: Source,
  old: { host: string; vmx: string },
  onProgress: (progress: WorkProgress) => void,
): Promise<{ target: string; bytes: number }[]> {
  const { vm, disks } = point.manifest;
  const total = disks.reduce((sum, { size }) => sum + size, 0);
  let read = 0;
  const onRead = (bytes: number): void => {
    read += bytes;
    onProgress({ share: read / total, read });
  };
  return await withHost(host, old.host, async (reached) => {
    const files = await diskFilesOf(reached, { uuid: vm.uuid, vmx: old.vmx });
    const different: { target: string; bytes: number }[] = [];
    for (const disk of disks) {
      const { target, size } = disk;
      const file = files.find((each) => each.target === target);
      if (file === undefined)
        throw new MinimeError({ kind: 'not-found', message: `${old.vmx} no longer has the disk ${target}.` });
      const stored = storedDisk(points, point, disk);
      const image = await point.repository.openDisk(stored);
      try {
        const list = await HashList.open(image, stored);
        const bytes = await withReader(
          reached,
          file,
          { id: `compare-${vm.uuid}`, size, signal },
          async (reader) =>
            reader.size === size
              ? await differentBytes(reader, list, { signal, onRead, hashKind: hashKindOf(disk) })
              : size,
        );
        if (bytes > 0) different.push({ target, bytes });
      } finally {
        await image.close();
      }
    }
    return different;
  });
}

async function differentBytes(
  reader: DiskReader,
  list: HashList,
  { hashKind, ...options }: TransferOptions & Pick<JobTarget, 'hashKind'>,
): Promise<number> {
  const { size } = reader;
  let different = 0;
  const to: JobTarget = {
    hashKind,
    // Jobs of consecutive blocks divide a page of hashes.
    known: async (blocks) => ({ hashes: Buffer.from(await list.at(blocks[0] ?? 0, blocks.length)) }),
    write: async ({ marks }) => {
      different += marks.filter(isChanged).length;
    },
  };
  const all = { first: 0, ranges: [{ start: 0, end: blockCount(size) }] };
  await transfer({ size, read: reader.read.bind(reader) }, to, [all], options);
  return different * blockBytes;
}

/** NFC reads only registered VMs. So a disk with snapshots is cloned first. */
async function withReader<T>(
  reached: Reached,
  { file, hasParent }: DiskFile,
  { id, size, signal }: { id: string; size: number; signal: AbortSignal },
  work: (reader: DiskReader) => Promise<T>,
): Promise<T> {
  const { host, vmware } = reached;
  const readFlat = async (path: string): Promise<T> => {
    const reader = await vmware.openFlatDisk(path);
    try {
      return await work(reader);
    } finally {
      await reader.close();
    }
  };
  if (!hasParent) return await readFlat(file);
  return await host.exclusively(lockOf(id), async () => {
    const datastore = await makeCloneFolder(reached, id, { name: file, least: size, most: size });
    const folder = ownFolder(reached, datastore, id);
    try {
      await vmware.cloneDisk(file, `${folder}/disk.vmdk`, { signal, onShare: () => undefined });
      return await readFlat(`${folder}/disk.vmdk`);
    } finally {
      await vmware
        .removeOwnFolder(folder)
        .catch((error: unknown) => host.log.warn({ error }, 'cannot remove a clone; the keeper retries'));
    }
  });
}
