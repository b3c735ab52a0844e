import { hostDocuments } from '../../contract/cluster/documents.ts';
import type { Host } from '../host.ts';

interface World {
  engine: Pick<Host['engine'], 'createDocument' | 'documents' | 'removeDocument'>;
  log: Host['log'];
}

const nameOf = hostDocuments.alarm;

/**
 * Notes in the cluster that the admins were notified of VMs of `home` being down. Whichever host restarts
 * them can then report that too. Never rejects.
 */
export async function raiseAlarm({ engine, log }: World, home: string): Promise<void> {
  try {
    await engine.createDocument(nameOf(home), 'told');
  } catch (error) {
    log.warn({ error, home }, 'cannot record in the cluster which notifications were sent');
  }
}

/**
 * Call this when all VMs of `home` that should run do. True if the admins were notified that VMs are down,
 * and have not been notified since that they run. Never rejects.
 */
export async function endAlarm({ engine, log }: World, home: string): Promise<boolean> {
  try {
    const name = nameOf(home);
    if (!(await engine.documents(name)).has(name)) return false;
    await engine.removeDocument(name);
    return true;
  } catch (error) {
    log.warn({ error, home }, 'cannot read which notifications were sent');
    return false;
  }
}

/** The Linux and VMware hosts that have an alarm. */
export async function alarmedHosts({ engine }: Pick<World, 'engine'>): Promise<Set<string>> {
  const prefix = nameOf('');
  return new Set([...(await engine.documents(prefix)).keys()].map((name) => name.slice(prefix.length)));
}
