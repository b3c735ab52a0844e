import { refusedInPause } from '../../../contract/cluster/pause.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { MigrationTarget } from '../../../contract/vm/vmMigration.ts';
import type { Host } from '../../host.ts';
import { decideMoves } from '../migration/decide.ts';
import { moveContextOf } from '../migration/surroundings.ts';

/** For each other host of the cluster: which of these VMs cannot be migrated there now, and why. */
export async function migrationTargets(host: Host, uuids: readonly string[]): Promise<MigrationTarget[]> {
  if ((await host.engine.state()).isHeld === true) throw new MinimeError(refusedInPause);
  const [around, { members }] = await Promise.all([moveContextOf(host), host.engine.state()]);
  const candidates = around.vms
    .filter(({ uuid }) => uuids.includes(uuid))
    .map((vm) => around.candidateOf(vm));
  return members
    .filter(({ name }) => name !== around.self)
    .map(({ name: to, online }) => {
      if (!online) return { host: to, refused: uuids.map((uuid) => ({ uuid, reason: `${to} is offline` })) };
      // Judged together, since each VM takes memory from the next.
      const wanted = candidates.map((vm) => ({ ...vm, to, chosen: true as const }));
      const decisions = decideMoves({ ...around, candidates: wanted, inTransit: [] });
      return {
        host: to,
        refused: decisions.flatMap((one) => ('stays' in one ? [{ uuid: one.uuid, reason: one.stays }] : [])),
      };
    });
}
