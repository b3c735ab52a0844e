import { isDiskPlace } from '../../../../../contract/backups/backupDisk.ts';
import { toErrorInfo } from '../../../../../contract/errors.ts';
import { openProcess } from '../../../../adapters/linux/ssh/ssh.ts';
import type { Clock } from '../../../../ports/clock.ts';
import { type Client, type Disk, serveClient } from '../../../images/nbd/server.ts';
import { findSource, missing } from '../../../targets/findPoints.ts';
import { folderHere, openForReading, type Storage } from '../../../targets/openRepository.ts';
import { failuresOf } from '../../../targets/remote/failures.ts';
import { openWithin } from '../../../targets/remote/openWithin.ts';
import { openRenewable } from '../../../targets/repository/images/renewable.ts';
import { signingKeys } from '../../../targets/repository/key.ts';
import { listId } from '../../../targets/repository/points/manifest.ts';
import { damaged, storedDisk } from '../../../targets/repository/points/points.ts';
import type { ReadableRepository } from '../../../targets/repository/repository.ts';
import { CheckedDisk } from './checkedDisk.ts';
import { readDiskName } from './diskName.ts';
import { SteadyReader } from './steadyReader.ts';

const patientMs = 20_000;
const retryMs = 2000;

/** Serves the disk of a restore point that a VM asks for by its name (`diskName.ts`), until QEMU closes it. */
export async function serveVm(storage: Storage, client: Client): Promise<void> {
  const { log } = storage.host;
  const gone = new AbortController();
  const onError = (error: unknown): void => log.error({ error }, 'cannot serve a restore point to a VM');
  try {
    const open = (name: string) => patiently(storage.host.clock, () => openForVm(storage, name, gone.signal));
    await serveClient(client, open, onError);
  } finally {
    gone.abort();
  }
}

/** A host that failed may have held the backup disk, and its VMs are restarted while the disk moves. */
async function patiently<T>(clock: Clock, work: () => Promise<T>): Promise<T> {
  for (const end = clock.elapsed() + patientMs; ; await clock.sleep(retryMs)) {
    try {
      return await work();
    } catch (error) {
      if (toErrorInfo(error).kind !== 'unreachable' || clock.elapsed() > end) throw error;
    }
  }
}

async function openForVm(storage: Storage, name: string, signal: AbortSignal): Promise<Disk> {
  const { clock, log } = storage.host;
  const { target, hashes, ...at } = readDiskName(name, await signingKeys(storage.host));
  const { points, point } = await findSource(storage, at, hashes !== undefined);
  const disk = point.manifest.disks.find((each) => each.target === target);
  if (disk === undefined) throw missing(`${at.point} with a disk ${target}`, undefined);
  // Every block is compared with that list, so the VM gets what the admin has trusted, or nothing.
  if (hashes !== undefined && listId(disk.hashes) !== hashes)
    throw damaged(at.point, `The disk ${target}`, 'it has changed since the VM was restored');
  // In format 1 that checksum is of the whole list, and does not vouch for what the manifest says of its used pages.
  const trusted =
    hashes === undefined || disk.hashes.kind !== undefined
      ? disk
      : { ...disk, hashes: { ...disk.hashes, used: undefined } };
  const stored = storedDisk(points, point, trusted);
  let reported = '';
  const onWait = (error: unknown): void => {
    const { message } = toErrorInfo(error);
    if (message !== reported) log.warn({ error }, `waiting for ${point.repository.name} to serve a VM`);
    reported = message;
  };
  const open = async () => openRenewable(await openApart(storage, at.folder), stored);
  const reader = await SteadyReader.open(open, { clock, signal, onWait });
  // Not awaited: storage that is dead must not keep this program from ending.
  signal.addEventListener('abort', () => void reader.close().catch(() => undefined), { once: true });
  if (point.repository.address !== undefined || hashes !== undefined) return new CheckedDisk(reader, stored);
  // A VM can get its own disks from a damaged point in a folder. `finishRestore` then notes the damage.
  return new CheckedDisk(reader, stored, (error) => log.error({ error }, 'served damaged data to a VM'));
}

/**
 * Opens a repository; one on a backup disk so that only other processes open its files. When the cluster unmounts
 * that disk, it ends all processes that have a file of it open. This one must stay, so that the VM only waits until another
 * host has the disk.
 */
async function openApart(storage: Storage, place: string): Promise<ReadableRepository> {
  const folder = isDiskPlace(place) ? await folderHere(storage.host, place) : undefined;
  if (folder === undefined) return await openForReading(storage, place);
  const transport = openProcess([process.execPath, process.argv[1] ?? '', 'backup', 'serve', folder]);
  return await openWithin(transport, { name: place, failures: failuresOf(place), onBroken: () => undefined });
}
