import type { SyncReport } from '../../contract/host-api/hostState.ts';
import { tendMoves } from '../actions/migration/automatic.ts';
import { bringDocuments } from '../cluster/policy/keptDocuments.ts';
import { noteRealFencing } from '../cluster/policy/notes.ts';
import { policyForFailover } from '../cluster/policy/policyInForce.ts';
import type { Host } from '../host.ts';
import { syncRoutine } from '../protection/sync/routine.ts';
import { downButWanted } from '../wanted/wantedDown.ts';

/**
 * Runs on a timer and after every change of a VM. Syncs, starts VMs that should run and do not, finishes
 * interrupted moves and brings VMs home if the policy says so. Also notes that fencing works once a host has
 * really been fenced. Rejects like `syncRoutine`.
 */
export async function regularSync(host: Host): Promise<SyncReport> {
  await bringDocuments(host);
  const report = await syncRoutine(host);
  try {
    if (await isAnyToStart(host)) await host.agent.startOwnVms();
  } catch (error) {
    host.log.warn({ error }, 'cannot check for VMs that should be running');
  }
  await noteRealFencing(host).catch((error: unknown) =>
    host.log.warn({ error }, 'cannot record the successful fencing'),
  );
  await tendMoves(host).catch((error: unknown) => host.log.warn({ error }, 'cannot bring VMs home'));
  return report;
}

/** True if a VM is down and the policy lets us restart it. */
async function isAnyToStart(host: Host): Promise<boolean> {
  const down = await downButWanted(host);
  if (down.length === 0) return false;
  const { policy } = await policyForFailover(host);
  return down.some(({ uuid }) => policy.rules.vms[uuid]?.restart !== 'leave-down');
}
