import { type ErrorInfo, MinimeError } from '../../../contract/errors.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { restartOrder } from '../../../planner/restartOrder.ts';
import { hourMs, minuteMs } from '../../../util/units.ts';
import { firstOf } from '../../../util/words.ts';
import { readMaintenance } from '../../cluster/policy/notes.ts';
import { policyOf, readPolicy } from '../../cluster/policy/policy.ts';
import { holdOff, remember } from '../../cluster/policy/updateTurn.ts';
import { readRequests } from '../../cluster/run-files/moveRequests.ts';
import { readMoves } from '../../cluster/run-files/moves.ts';
import { readTrials } from '../../cluster/run-files/trials.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { leaveOff } from '../../protection/sync/run-record/changeWanted.ts';
import { beginMaintenance } from '../migration/calls.ts';
import { powerVms } from '../vms/power.ts';
import { backupUnderWay } from './backupWork.ts';
import { clusterObstacle, inMaintenance } from './obstacles.ts';
import { activeVms, packagesOf, previewHost, unagreedStop } from './preview.ts';
import { untilBack } from './rejoining.ts';
import { storageObstacle } from './storage.ts';
import type { Turn } from './turn.ts';

/* These are the steps before the installation. If one fails, the host returns to service. */

/** Large and busy VMs take hours to migrate. */
export const movesMs = 12 * hourMs;
/** Within this time, a lock is given up, and the load of the last migrations has passed. */
export const settleMs = 5 * minuteMs;
/** Windows may install its own updates while it shuts down. */
const guestMs = 15 * minuteMs;

export async function check(turn: Turn): Promise<void> {
  const { host, self, run } = turn;
  await untilBack(turn);
  const packages = await packagesOf(host);
  // What the mirror cannot deliver must show before any VM has moved.
  await turn.until(settleMs, () => packages.refresh({ download: true }).then(() => undefined), 10_000);
  const preview = () => previewHost(host, { alwaysReboot: run.alwaysReboot, refresh: false });
  let found = await preview();
  if (found.isSkipped) return await turn.advance(turn.entry.isOut === true ? 'filling' : 'skipped');
  await turn.until(hourMs, () => backupUnderWay(turn));
  const obstacle = async (): Promise<ErrorInfo | undefined> => {
    const other = Object.keys(await readMaintenance(host))
      .filter((name) => run.hosts.some((each) => each.host === name))
      .find((name) => name !== self || turn.entry.isOut !== true);
    if (other !== undefined) return inMaintenance(other);
    const ofCluster =
      clusterObstacle(await host.engine.state({ fresh: true })) ?? (await storageObstacle(turn));
    if (ofCluster !== undefined) return ofCluster;
    found = await preview();
    return found.obstacles[0] ?? unagreedStop(found.vms, run.mayStop);
  };
  await turn.until(settleMs, obstacle, 10_000);
  const passed = (await readTrials(host)).flatMap((trial) =>
    trial.obstacles.length === 0 ? trial.definition : [],
  );
  await remember(host, { run: run.id, passed });
  const ranHere = [...new Set([...(turn.entry.ranHere ?? []), ...found.vms.map(({ uuid }) => uuid)])];
  await turn.advance('emptying', { packages: found.count, isOut: true, ranHere });
}

export async function empty(turn: Turn): Promise<void> {
  const { host, self, run } = turn;
  await untilBack(turn);
  if (!isAlone(await host.config())) {
    await beginMaintenance(host, run.by);
    await turn.until(movesMs, async () => {
      if (!(await readRequests(host)).some(({ kind }) => kind === 'evacuate')) return undefined;
      const message = `VMs are being migrated from ${self}.`;
      return { kind: 'timeout', message, remedy: `See the moves on the page of ${self}.` };
    });
  }
  const left = await activeVms(host);
  const moves = (await readMoves(host))?.vms ?? [];
  const reasonOf = (uuid: string) => moves.find((vm) => vm.uuid === uuid)?.reason;
  const stays = left.map(({ uuid, name }) => ({ uuid, name, reason: reasonOf(uuid) }));
  const refusal = unagreedStop(stays, run.mayStop);
  if (refusal !== undefined) throw new MinimeError(refusal);
  if (left.length > 0) await turn.until(hourMs, () => backupUnderWay(turn));
  await shutDownInTiers(turn, left);
  await turn.advance('installing');
}

export async function shutDownInTiers(turn: Turn, vms: readonly VmRecord[]): Promise<void> {
  for (const tier of (await inTiers(turn.host, vms)).reverse()) await shutDown(turn, tier);
}

/** The tier that starts first comes first. */
export async function inTiers(host: Host, vms: readonly VmRecord[]): Promise<VmRecord[][]> {
  const ordered = restartOrder(policyOf(await readPolicy(host)), vms);
  const tiers = [...new Set(ordered.map(({ tier }) => tier))];
  return tiers.map((each) => ordered.flatMap(({ vm, tier }) => (tier === each ? vm : [])));
}

/** No guest is ever forced off. */
async function shutDown(turn: Turn, vms: readonly VmRecord[]): Promise<void> {
  const { host, run, signal } = turn;
  const uuids = vms.map(({ uuid }) => uuid);
  // The record must have them first: whatever happens next, they are started again.
  await turn.note({
    stoppedVms: [...new Set([...(turn.entry.stoppedVms ?? []), ...vms.map(({ name }) => name)])],
  });
  await holdOff(host, (before) => [...before, ...uuids]);
  const results = await powerVms(host, { uuids, action: 'shut-down', by: run.by }, signal);
  if (results.every(({ problem }) => problem === undefined)) return;
  await turn.until(guestMs, async () => {
    const names = (await activeVms(host)).flatMap(({ uuid, name }) => (uuids.includes(uuid) ? name : []));
    if (names.length === 0) return undefined;
    return {
      kind: 'timeout',
      message: `Still not shut down: ${firstOf(names, 5)}.`,
      cause: results.find(({ problem }) => problem !== undefined)?.problem?.message,
      remedy: 'Shut the guest down from within. If it goes off by itself now, you must start it again.',
    };
  });
  await leaveOff(host, uuids);
}
