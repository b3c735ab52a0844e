import { dirname } from 'node:path';
import type { BackupWorkParams } from '../../../contract/backups/backupWork.ts';
import { movedDiskOfTest } from '../../adapters/linux/self-test/linuxSelfTests.ts';
import { testDiskBytes, testVmOf } from '../../ports/selfTests.ts';
import { mkdir } from '../../util/files.ts';
import { hashesOf } from '../images/blocks.ts';
import { imageAt } from '../targets/replica/replicaFiles.ts';
import type { Replicating } from './ports.ts';

/* The receiver's part when another host's self-test moves its VM as if it had a replica here. */

/** Creates an empty image that stands for the replica, and puts an overlay on it. */
export async function placeTestDisk(
  { images, replication }: Replicating,
  { from }: BackupWorkParams<'place-test-disk'>,
): Promise<void> {
  const { path } = movedDiskOfTest(testVmOf(from));
  await mkdir(dirname(path), { recursive: true, mode: 0o711 });
  await images.create(imageAt(images, path), testDiskBytes);
  // This gives the file the owner and mode that QEMU needs. An empty definition selects the default user.
  await images.forVms?.handOver('<domain/>', path);
  await replication.addImageOverlay(path);
}

/**
 * Merges the overlay of the VM that has arrived, and forces the VM off. Returns the hashes of the blocks of
 * the merged image, in base64.
 */
export async function mergeTestDisk(
  { host, images, replication }: Replicating,
  { from }: BackupWorkParams<'merge-test-disk'>,
): Promise<string> {
  const vm = testVmOf(from);
  const disk = movedDiskOfTest(vm);
  await replication.mergeLive(vm.uuid, disk);
  await host.hypervisor.destroy(vm.uuid);
  const image = await images.open(imageAt(images, disk.path), 'r');
  try {
    return hashesOf(await image.read(0, testDiskBytes)).toString('base64');
  } finally {
    await image.close();
  }
}
