import { join, resolve } from 'node:path';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import type { Host } from '../../../../host.ts';
import type { ServedImage } from '../../../images/image.ts';
import type { Images } from '../../../images/images.ts';
import { NbdClient } from '../../../images/nbd/client.ts';
import { signingKeys } from '../../../targets/repository/key.ts';
import { listId, type ManifestDisk } from '../../../targets/repository/points/manifest.ts';
import { imageOf, type Point, placeOfPoint, readPoint } from '../../../targets/repository/points/points.ts';
import { isLost } from '../../../targets/repository/trouble.ts';
import { nameOfDisk } from './diskName.ts';
import { isMissing, notServed } from './socketUnit.ts';

/** Created by `minime-restore-points.socket`, which starts `vmcl backup serve-vm` for each connection. */
const socketName = 'restore-points.sock';
const sectorBytes = 512;

/**
 * What a VM reads a disk of a restore point from: the disk as this host serves it. QEMU never gets the files, not
 * even those in a folder of this host: its user cannot enter the repository, and libvirt would make that user their
 * owner. Changes nothing.
 */
export async function imageBelow(
  host: Host,
  { points, point }: { points: readonly Point[]; point: Point },
  disk: ManifestDisk,
): Promise<ServedImage> {
  // Throws if a point that it builds on is missing.
  imageOf(points, point, disk);
  const { repository, manifest } = point;
  const keys = await signingKeys(host);
  // An admin may have chosen to trust a point of another cluster.
  const isOurs = await readPoint(repository, placeOfPoint(point), keys).then(
    () => true,
    (error: unknown) => (isLost(error) ? Promise.reject(error) : false),
  );
  const name = nameOfDisk(
    {
      folder: repository.address ?? resolve(repository.folder),
      vm: manifest.vm.uuid,
      point: manifest.name,
      target: disk.target,
      ...(isOurs ? {} : { hashes: listId(disk.hashes) }),
    },
    keys,
  );
  return { socket: join(host.paths.run, socketName), name };
}

/** Makes this host serve these disks to the VM with this definition, and reads from each as QEMU will. */
export async function mustBeServed(
  images: Images,
  xml: string,
  disks: readonly ServedImage[],
): Promise<void> {
  const [first] = disks;
  if (first === undefined) return;
  if (images.mustServe !== undefined) {
    for (const disk of disks) await images.mustServe(disk);
    return;
  }
  await images.forVms?.serve(xml, first.socket);
  if (await isMissing(first.socket)) throw notServed(`${first.socket} is missing.`);
  for (const disk of disks) {
    try {
      const client = await NbdClient.open({ ...disk, what: 'the restore point' });
      try {
        await client.read(0, Math.min(sectorBytes, client.size));
      } finally {
        await client.close();
      }
    } catch (error) {
      throw notReadable(error);
    }
  }
}

function notReadable(error: unknown): MinimeError {
  const { kind, message, cause = '' } = toErrorInfo(error);
  return new MinimeError({
    kind,
    message: 'A VM on this host could not read that restore point.',
    cause: `${message} ${cause}`.trim(),
    remedy: 'Nothing was changed. "journalctl -t minime-restore-points" has the reason.',
  });
}
