import { MinimeError } from '../../../../contract/errors.ts';
import { lacksKvm } from '../../../adapters/linux/machine/kvm.ts';
import type { Machine } from '../../../ports/machine.ts';
import type { Runner } from '../../../ports/runner.ts';
import { serveDisk } from '../../images/nbd/server.ts';
import { type Served, serveImage } from '../../images/qemuImage.ts';
import { openRenewable } from '../../targets/repository/images/renewable.ts';
import { storedDisk } from '../../targets/repository/points/points.ts';
import type { ReadableRepository, StoredDisk } from '../../targets/repository/repository.ts';
import { explainError } from '../../targets/repository/trouble.ts';
import { CheckedDisk } from '../kvm/served/checkedDisk.ts';
import { GuestFiles } from './guestFiles.ts';
import { Guestfish } from './guestfish.ts';
import { launch } from './launch.ts';
import type { OpenPointFiles } from './pointFiles.ts';
import { findVolumes } from './volumes.ts';

/** The appliance needs 1.3 GB; the rest stays free for the VMs. */
const neededMemory = 2 * 2 ** 30;
/** Our own connection, which keeps the server alive, and those of libguestfs. */
const connections = 8;

/**
 * Opens the disks of a restore point in libguestfs. Whatever a guest has written may be hostile, so only the
 * appliance reads it, a virtual machine without a network. It gets the disks over NBD, from servers that open
 * only the files that the manifest names.
 */
export const openGuestFiles =
  (runner: Runner, machine: Pick<Machine, 'memory'>): OpenPointFiles =>
  async ({ points, point, signal }) => {
    const { free } = await machine.memory();
    if (free < neededMemory) throw shortOfMemory(free);
    const served: Pick<Served, 'socket' | 'close'>[] = [];
    const release = async (): Promise<void> => {
      await Promise.all(served.map(({ close }) => close()));
    };
    let guestfish: Guestfish | undefined;
    const onError = (error: unknown): void => guestfish?.noteDiskError(explainError(error, point.repository));
    const prepare = async (): Promise<Guestfish> => {
      guestfish = await Guestfish.start(runner);
      for (const [index, { socket }] of served.entries()) {
        // A GPT counts in sectors. libguestfs knows only these two sizes.
        const sectors = point.manifest.disks[index]?.sectorBytes === 4096 ? ['blocksize:4096'] : [];
        const server = ['protocol:nbd', `server:unix:${socket}`, ...sectors];
        await guestfish.run(['add-drive', '', 'readonly:true', 'format:raw', ...server]);
      }
      return guestfish;
    };
    try {
      for (const disk of point.manifest.disks) {
        served.push(await showDisk(runner, point.repository, storedDisk(points, point, disk), onError));
      }
      guestfish = await launch(prepare, { mayUseKvm: !(await lacksKvm(runner)), signal });
      const targets = point.manifest.disks.map(({ target }) => target);
      return new GuestFiles(
        guestfish,
        await findVolumes(guestfish, targets, point.manifest.leftOut),
        release,
      );
    } catch (error) {
      await guestfish?.close();
      await release();
      throw error;
    }
  };

/**
 * Serves a disk on a socket. QEMU cannot open files on another machine, so for those this program itself is
 * the server.
 */
async function showDisk(
  runner: Runner,
  repository: ReadableRepository,
  disk: StoredDisk,
  onError: (error: unknown) => void,
): Promise<Pick<Served, 'socket' | 'close'>> {
  if (disk.image.backing !== undefined || !repository.isHere) {
    // Only its hashes tell whether a merge has moved what is read.
    const reader = await openRenewable(repository, disk);
    const checked = new CheckedDisk(reader, disk);
    return await serveDisk(
      {
        size: disk.size,
        read: (offset, length) => checked.read(offset, length),
        close: () => reader.close(),
      },
      onError,
    );
  }
  // QEMU's lock keeps merges away from this file.
  return await serveImage(runner, disk.image, 'r', ['--read-only', `--shared=${connections}`]);
}

const shortOfMemory = (free: number): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `This host has only ${Math.floor(free / 2 ** 20)} MiB of memory free, too little to look into a restore point.`,
    cause: 'The small virtual machine that reads its file systems needs 1.3 GB.',
    remedy: 'Try again when the host is less busy, or migrate a VM away.',
  });
