import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';

/** The resources that hold quorum disks and look after their VMs, as deployment names them. */
const ourResource = /^(quorum-disk|vmcl-agent)-(.+)$/;

/**
 * If storage stalls, stopping a quorum disk fails, and the engine then leaves that disk alone for good,
 * because this host may still write to it. Once nothing here uses the disk any more, we tell the engine to
 * continue. If a disk cannot be released yet, the next sync tries again.
 */
export async function releaseBlockedDisks(host: Host): Promise<void> {
  if ((await blocked(host)).size === 0) return;
  // The engine may have mounted a disk again since its last known state.
  for (const resource of await blocked(host, { fresh: true })) {
    const [, kind, home] = ourResource.exec(resource) ?? [];
    if (home === undefined) continue;
    try {
      if (kind === 'quorum-disk') await host.quorumDisks.unmount(home);
      await host.engine.retryStop(resource);
      host.log.warn({ resource }, 'finished a failed stop; the cluster continues with this quorum disk');
    } catch (error) {
      if (!(error instanceof MinimeError)) throw error;
      host.log.warn({ error, resource }, 'cannot release a blocked quorum disk yet');
    }
  }
}

/** Resources that could not be stopped here. */
async function blocked(host: Host, options?: { fresh: boolean }): Promise<Set<string>> {
  const { failures, localNode } = await host.engine.state(options);
  const stops = failures.filter(({ operation, node }) => operation === 'stop' && node === localNode);
  return new Set(stops.map(({ resource }) => resource));
}
