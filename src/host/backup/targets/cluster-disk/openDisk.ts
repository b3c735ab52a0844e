import {
  type BackupDisk,
  formatDiskPlace,
  serveDiskCommand,
} from '../../../../contract/backups/backupDisk.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { openBulk } from '../../../adapters/linux/bulk/openBulk.ts';
import { bulkRoutes } from '../../../adapters/linux/bulk/rule.ts';
import { type OpenTransport, openProcess } from '../../../adapters/linux/ssh/ssh.ts';
import type { Host } from '../../../host.ts';
import type { Images } from '../../images/images.ts';
import type { Failures } from '../remote/failures.ts';
import { keepOpen } from '../remote/keepOpen.ts';
import { openWithin } from '../remote/openWithin.ts';
import type { Repository } from '../repository/repository.ts';
import { holdsBackupDisk } from './holdsDisk.ts';
import { openHeld } from './openHeld.ts';

/**
 * Opens repositories on disks of the cluster by the name of the disk: locally, or through the host that holds
 * the disk.
 */
export function openDisks(
  host: Host,
  images: Images,
  open: OpenTransport = openProcess,
): (name: string) => Promise<Repository> {
  const reach = keepOpen<string>(
    (name, onBroken) => connect(host, name, { open, onBroken }),
    (name) => name,
  );
  return async (name) =>
    (await holdsBackupDisk(host, name))
      ? { ...(await openHeld(host, images, name)), name: formatDiskPlace(name) }
      : await reach(name);
}

async function connect(
  host: Host,
  name: string,
  { open, onBroken }: { open: OpenTransport; onBroken: () => void },
): Promise<Repository> {
  const holder = await holderOf(host, name);
  const failures = failuresWith(name, holder);
  let failed: unknown = failures.refusal('');
  for (const way of bulkRoutes(await host.config(), holder)) {
    const transport = openBulk(open, way, serveDiskCommand(name));
    try {
      const options = { name: formatDiskPlace(name), failures, onBroken };
      return await openWithin(transport, options);
    } catch (error) {
      // Another heartbeat network may work.
      failed = error;
    }
  }
  throw failed;
}

/** Name of the other host that has the disk mounted, according to the cluster engine. */
async function holderOf(host: Host, name: string): Promise<string> {
  const { engine, localNode, backupDisks } = await host.engine.state();
  if (engine !== 'running') throw engineDown(name);
  const disk = backupDisks.find((each) => each.name === name);
  if (disk === undefined) throw unknownDisk(name);
  if (disk.on === null || disk.on === localNode) throw notHeld(disk);
  return disk.on;
}

const patience = 'Backups that are due are tried again.';

/** Errors in the connection between this host and the one that holds a backup disk. */
const failuresWith = (disk: string, holder: string): Failures => ({
  lost: (said) =>
    new MinimeError({
      kind: 'unreachable',
      message: `The connection to ${holder}, which holds the backup disk ${disk}, is lost.`,
      cause: said === '' ? `${holder} failed, or the disk is moving to another host.` : said,
      remedy: patience,
    }),
  refusal: (said) =>
    new MinimeError({
      kind: 'unreachable',
      message: `${holder} does not give access to the backup disk ${disk}.`,
      ...(said === '' ? {} : { cause: said }),
      remedy: `Check the heartbeat networks, and minime-dispatch.service on ${holder}. ${patience}`,
    }),
  otherProgram: () =>
    new MinimeError({
      kind: 'protocol-mismatch',
      message: `${holder}, which holds the backup disk ${disk}, has another version of Minime than this host.`,
      remedy: 'Update the host program of all hosts from the console.',
    }),
});

const unknownDisk = (disk: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `This cluster has no backup disk ${disk}.`,
    remedy: 'Add it in Minime: Backups, Add repository, Disk or LUN.',
  });

const engineDown = (disk: string): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: `This host does not know which host holds the backup disk ${disk}.`,
    cause: 'Its cluster engine is not running.',
    remedy: 'Start it: systemctl start pacemaker',
  });

const notHeld = ({ name, failure }: BackupDisk): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: `No host holds the backup disk ${name} at the moment.`,
    cause: failure,
    remedy: `If a host has just failed, another one takes the disk over. ${patience}`,
  });
