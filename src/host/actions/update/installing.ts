import { type ErrorInfo, MinimeError } from '../../../contract/errors.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { hourMs, minuteMs } from '../../../util/units.ts';
import { count, firstOf } from '../../../util/words.ts';
import type { Installation, Packages } from '../../ports/packages.ts';
import { backupUnderWay } from './backupWork.ts';
import { settleMs, shutDownInTiers } from './emptying.ts';
import { clusterObstacle, isInCluster } from './obstacles.ts';
import { activeVms, packagesOf } from './preview.ts';
import { untilBack } from './rejoining.ts';
import { storageObstacle } from './storage.ts';
import { type Turn, TurnOver } from './turn.ts';

const installMs = 2 * hourMs;
/** A shutdown ends the agent within seconds. */
const rebootMs = 5 * minuteMs;

/** The installation has failed before it changed anything, so the host can return to service. */
export class NothingInstalled extends MinimeError {}

/** The last look before the engine may restart, or the host goes down. */
async function untilSafeToLeave(turn: Turn): Promise<void> {
  const { host, self } = turn;
  await turn.until(hourMs, () => backupUnderWay(turn));
  await turn.until(settleMs, () => storageObstacle(turn), 10_000);
  await turn.until(settleMs, async () => {
    const state = await host.engine.state({ fresh: true });
    if (isInCluster(state, self) || state.isHeld === true) return clusterObstacle(state);
    // An engine that an earlier installation has left stopped takes no vote away. The others judge the cluster.
    if (state.engine !== 'running' || state.quorate) return undefined;
    return clusterObstacle(state);
  });
  if (turn.entry.isRepeated === true) {
    // While the run was stopped, an admin or libvirt's autostart may have started them. A broken libvirt lists none.
    const active = await activeVms(host).catch(() => []);
    await shutDownInTiers(
      turn,
      active.filter(({ uuid }) => turn.run.mayStop.includes(uuid)),
    );
  }
  const running = await host.hypervisor.processes();
  if (running.length === 0) return;
  const names = (await host.hypervisor.vms().catch(() => [])).filter(({ uuid }) => running.includes(uuid));
  // A trial start or a self-test has a process too, and is no VM of the list.
  if (names.length === 0 && (await host.hypervisor.version().catch(() => undefined)) !== undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${self} runs ${firstOf(names.length > 0 ? names.map(({ name }) => name) : running, 5)} again.`,
    cause: 'A host installs and reboots only while no VM runs there.',
    remedy: isAlone(await host.config())
      ? 'Shut these VMs down.'
      : `Migrate these VMs or shut them down, and keep ${self} in maintenance.`,
  });
}

export async function install(turn: Turn): Promise<void> {
  const { host, self, run } = turn;
  const packages = await packagesOf(host);
  const id = `${run.id}-${run.attempt}`;
  const { bootId } = await host.machine.identity();
  if ((turn.entry.bootId ?? bootId) !== bootId)
    throw new MinimeError({
      kind: 'tool-failed',
      message: `${self} was reset or lost its power during the installation.`,
      cause: 'Some packages may be half installed. The next installation completes them.',
      remedy: `See "journalctl --boot -1" on ${self} for the reason.`,
    });
  // That may be the installation of an earlier attempt, or of an earlier agent.
  let outcome = await untilEnded(turn, packages, id);
  if (outcome.state === 'none') {
    if (turn.entry.isRepeated === true)
      await turn.until(settleMs, () => packages.refresh().then(() => undefined), 10_000);
    const { updates, isUnfinished, obstacles } = await packages.pending();
    if (updates.length > 0 || isUnfinished) {
      try {
        if (obstacles[0] !== undefined) throw new MinimeError(obstacles[0]);
        await untilSafeToLeave(turn);
        await turn.note({ bootId, detail: undefined });
        await packages.install(id);
      } catch (error) {
        if (turn.entry.isRepeated === true) throw error;
        // Another host has stopped the run, perhaps for a failover that needs this one. The next look undoes the turn.
        if (error instanceof TurnOver) await turn.write({ step: 'emptying', bootId: undefined });
        throw error instanceof MinimeError ? new NothingInstalled(error.info) : error;
      }
      outcome = await untilEnded(turn, packages, id);
    }
  }
  await startEngine(turn);
  if (outcome.state === 'failed') throw await failure(turn, packages, outcome.error);
  if (outcome.state === 'lost') throw await failure(turn, packages, killed(self));
  const { updates, isUnfinished, needsReboot } = await packages.pending();
  if (updates.length > 0 || isUnfinished) throw await failure(turn, packages, leftOver(self, updates));
  const mustReboot = needsReboot || (run.alwaysReboot === true && turn.entry.hasRebooted !== true);
  if (mustReboot) return await turn.advance('rebooting', { bootId });
  await untilBack(turn);
  await turn.advance('proving');
}

async function untilEnded(turn: Turn, packages: Packages, id: string): Promise<Installation> {
  let last: Installation = { state: 'running' };
  await turn.until(installMs, async () => {
    last = await packages.installation(id);
    if (last.state !== 'running') return undefined;
    return {
      kind: 'timeout',
      message: `The package manager is at work on ${turn.self}.`,
      remedy: `See what it waits for: "systemctl status minime-update" on ${turn.self}. Do not kill it.`,
    };
  });
  return last;
}

/** The scripts of a package may stop the engine, and not start all of it again. */
async function startEngine({ host, self }: Turn): Promise<void> {
  try {
    const state = await host.engine.state({ fresh: true });
    if (state.isHeld !== true && !isInCluster(state, self)) await host.engine.startParts('all');
  } catch (error) {
    host.log.warn({ error }, 'cannot start the cluster engine after the installation');
  }
}

async function failure(turn: Turn, packages: Packages, error: ErrorInfo): Promise<MinimeError> {
  const now = await packages.pending().catch(() => undefined);
  const isAsBefore = now?.isUnfinished === false && now.updates.length === turn.entry.packages;
  return isAsBefore && turn.entry.isRepeated !== true ? new NothingInstalled(error) : new MinimeError(error);
}

const killed = (self: string): ErrorInfo => ({
  kind: 'tool-failed',
  message: `The installation on ${self} has ended without a result.`,
  cause: 'Its unit was stopped or killed. The next installation completes it.',
  remedy: `See "journalctl -u minime-update" on ${self} for the reason.`,
});

const leftOver = (self: string, updates: readonly { name: string }[]): ErrorInfo => ({
  kind: 'tool-failed',
  message: `The package manager of ${self} has reported success, but has not installed everything.`,
  cause:
    updates.length === 0
      ? 'Some packages are not configured.'
      : `It still offers ${count(updates.length, 'update')}: ${firstOf(
          updates.map(({ name }) => name),
          5,
        )}.`,
  remedy: `Run it by hand on ${self} to see why.`,
});

export async function reboot(turn: Turn): Promise<void> {
  const { host, self } = turn;
  if ((await host.machine.identity()).bootId === turn.entry.bootId) {
    await untilSafeToLeave(turn);
    await turn.note({ detail: undefined });
    await (await packagesOf(host)).reboot();
    // The shutdown ends this wait, and the agent of the next boot goes on.
    await host.clock.sleep(rebootMs, turn.signal);
    throw new MinimeError({
      kind: 'timeout',
      message: `${self} has not rebooted.`,
      cause: `It has accepted the order, and still runs in the same boot after ${rebootMs / minuteMs} minutes.`,
      remedy: `See "systemctl list-jobs" on ${self}, or reboot it by hand.`,
    });
  }
  await untilBack(turn);
  await turn.advance('proving', { hasRebooted: true });
}
