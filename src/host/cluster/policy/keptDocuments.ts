import { join } from 'node:path';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { documentsFolder } from '../../../contract/hostPaths.ts';
import { createDocumentIn, documentsIn } from '../../adapters/linux/alone/aloneEngine.ts';
import type { Host } from '../../host.ts';
import { rm } from '../../util/files.ts';

/* Jobs, priorities and notifications follow a host that grows into a cluster, and the last host of one that shrinks. */

/** These are about hosts, fencing and failovers of one cluster. */
const staysBehind = /^(disk|alarm|drill|maintenance|fence|question|failover|update)-/;

/**
 * Gives the cluster what this host kept while it was alone. If cut short, the next call does the rest. Never rejects.
 * `keep`: for callers that also run while the agent is stopped, as when the cluster shrinks.
 */
export async function bringDocuments(host: Host, { keep = false } = {}): Promise<void> {
  const folder = join(host.paths.state, documentsFolder);
  try {
    const kept = await documentsIn(folder);
    if (kept.size === 0 || isAlone(await host.config())) return;
    // Without quorum, the CIB of other hosts may yet replace this one.
    const state = await host.engine.state({ fresh: true });
    if (!state.quorate) return;
    for (const [name, text] of kept)
      if (!staysBehind.test(name)) await host.engine.createDocument(name, text);
    // The cluster may be shrinking to this host, whose agent Pacemaker has just started once more.
    if (!keep && state.inMaintenance !== true) await rm(folder, { recursive: true, force: true });
  } catch (error) {
    host.log.warn({ error }, 'cannot give the cluster the settings that this host had alone; retrying later');
  }
}

/** Saves the documents of the cluster for when this host is alone. Its agent must be stopped. */
export async function keepDocuments(host: Host): Promise<void> {
  for (const [name, text] of await host.engine.documents('')) {
    if (!staysBehind.test(name)) await createDocumentIn(join(host.paths.state, documentsFolder), name, text);
  }
}
