import { coalesce } from '../../util/queue.ts';
import type { Host } from '../host.ts';
import type { Watch } from '../ports/watch.ts';
import { mkdir, stat, watchFolder } from '../util/files.ts';

/** The alert agent of the cluster engine notes here that a host was lost, and then that it was fenced. */
const eventsFile = 'events.log';

/**
 * Prepares for a failover while the lost host is being fenced. That takes ten seconds or more, in which this host
 * would be idle. Afterwards the VMs wait for everything that takes long to start: the connections to the other
 * hosts, and the process that accesses the quorum disk.
 */
export async function watchLosses(host: Host): Promise<Watch> {
  const { log, paths } = host;
  const prepare = coalesce(async () => {
    const { members } = await host.engine.state();
    const lost = members.filter(({ online }) => !online);
    if (lost.length === 0) return;
    host.peers.warmUp().catch(() => undefined);
    // Any access starts the process, whether the disk is mounted here or not.
    for (const { name } of lost) await stat(host.quorumDisks.folderOf(name)).catch(() => undefined);
  });
  await mkdir(paths.state, { recursive: true, mode: 0o755 });
  return watchFolder(
    paths.state,
    (file) => {
      if (file !== eventsFile) return;
      prepare().catch((error: unknown) => log.info({ error }, 'cannot prepare for a failover'));
    },
    () => log.warn({ folder: paths.state }, 'cannot watch a folder any more'),
  );
}
