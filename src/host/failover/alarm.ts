import { hostDocuments } from '../../contract/cluster/documents.ts';
import type { FailoverWorld } from './model/deps.ts';

type World = Pick<FailoverWorld, 'engine' | 'log'>;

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
