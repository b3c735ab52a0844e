import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { firstOf } from '../../../util/words.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { readMaintenance } from '../../cluster/policy/notes.ts';
import { holdOff } from '../../cluster/policy/updateTurn.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { isOutdatedOnKvm } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { bringVmsHome, endMaintenance } from '../migration/calls.ts';
import { powerVms } from '../vms/power.ts';
import { runningTask } from './backupWork.ts';
import { inTiers, movesMs } from './emptying.ts';
import { activeVms } from './preview.ts';
import { untilBack } from './rejoining.ts';
import type { Turn } from './turn.ts';

/** A host that has just booted and tested itself may be above its CPU threshold for some minutes. */
const askAgainMs = 30_000;
const mostAsks = 20;
const lateShutdownMs = 90_000;

interface Away {
  uuid: string;
  name: string;
  on: string;
}

export async function fill(turn: Turn): Promise<void> {
  await untilBack(turn);
  const problem = await returnToService(turn);
  await turn.note({});
  if (problem !== undefined) throw new MinimeError(problem);
  await bringBack(turn);
  await turn.advance('done', { ranHere: undefined, bootId: undefined, isRepeated: undefined });
}

/** Returns a host to service that has installed nothing, or has proved itself. It does not wait for the VMs that migrate back. */
export async function undo(turn: Turn): Promise<void> {
  const { host, self } = turn;
  // The next look of the agent tries again.
  if (!(await hasFlag(host, 'rejoined'))) return;
  await untilShutDown(turn);
  const problem = await returnToService(turn);
  if (problem !== undefined) {
    const title = `${firstOf(turn.entry.stoppedVms ?? [], 5)}: not started again after the update of ${self} was given up.`;
    notifyInBackground(host, { kind: 'vms-down', title, lines: [problem.message, problem.cause ?? ''] });
  }
  await ask(turn, (await locate(turn)).away);
}

/** A guest that an earlier agent has asked to shut down may still be doing so, and would then stay off. */
async function untilShutDown({ host, entry, signal }: Turn): Promise<void> {
  const isLeft = async (): Promise<boolean> =>
    (await activeVms(host)).some(({ name }) => entry.stoppedVms?.includes(name));
  const end = host.clock.elapsed() + lateShutdownMs;
  while (host.clock.elapsed() < end && (await isLeft())) await host.clock.sleep(2000, signal);
}

/** Ends the maintenance, and starts what was shut down. Resolves with the reason if a VM stays off. */
async function returnToService(turn: Turn): Promise<ErrorInfo | undefined> {
  const { host, self, run, signal, entry } = turn;
  if (entry.isOut === true && (await readMaintenance(host))[self] !== undefined)
    await endMaintenance(host, { bringHome: false, by: run.by });
  const copies = await knownCopies(host);
  const stopped = (await host.hypervisor.vms()).filter(({ name }) => entry.stoppedVms?.includes(name));
  // An admin may have restored a VM on another host meanwhile. It then neither starts here, nor comes back.
  const replaced = stopped.filter((vm) => isOutdatedOnKvm(copies, vm)).map(({ uuid }) => uuid);
  const off = stopped.filter(({ uuid, state }) => !isActive(state) && !replaced.includes(uuid));
  await holdOff(host, () => []);
  const failed: { name: string; problem: ErrorInfo }[] = [];
  for (const tier of await inTiers(host, off)) {
    const uuids = tier.map(({ uuid }) => uuid);
    for (const { uuid, problem } of await powerVms(host, { uuids, action: 'start', by: run.by }, signal))
      if (problem !== undefined)
        failed.push({ name: tier.find((vm) => vm.uuid === uuid)?.name ?? uuid, problem });
  }
  await turn.write({
    isOut: undefined,
    ranHere: entry.ranHere?.filter((uuid) => !replaced.includes(uuid)),
    stoppedVms: failed.length === 0 ? undefined : failed.map(({ name }) => name),
  });
  return failed[0]?.problem;
}

/** Finds the VMs that ran here, and now run on another host. One that was turned off meanwhile stays where it is. */
async function locate({ host, self, run, entry }: Turn): Promise<{ away: Away[]; silent: string[] }> {
  const others = run.hosts.flatMap((each) => (each.host === self ? [] : each.host));
  const { surveys, silent } = await survey(host.peers, host.clock, others);
  const away = surveys.flatMap(({ host: on, running }) =>
    running.flatMap(({ uuid, name }) => (entry.ranHere?.includes(uuid) === true ? { uuid, name, on } : [])),
  );
  return { away, silent: silent.map((each) => each.host) };
}

/** Resolves with the reason if some of the moves cannot begin. */
async function ask({ host }: Turn, vms: readonly Away[]): Promise<string | undefined> {
  const uuids = vms.map(({ uuid }) => uuid);
  return await bringVmsHome(host, uuids).then(
    () => undefined,
    (error: unknown) => toErrorInfo(error).cause ?? toErrorInfo(error).message,
  );
}

/** `isMoving`: one of their hosts has not ended its moves. `task`: a migration would cut a backup off. */
async function movesOf(
  { host }: Turn,
  away: readonly Away[],
): Promise<{ isMoving: boolean; reasons: string[]; task: ErrorInfo | undefined }> {
  const answers = [...new Set(away.map(({ on }) => on))].map(async (on) => {
    const { sections } = await host.peers.call(
      on,
      'host.status',
      { sections: ['failover', 'backups'] },
      { timeoutMs: 30_000 },
    );
    const tasks = sections.backups?.tasks.filter(({ vm }) => away.some(({ uuid }) => uuid === vm.uuid));
    return { moves: sections.failover?.moves ?? [], task: runningTask(tasks ?? [], on) };
  });
  const found = await Promise.all(answers);
  const all = found.flatMap(({ moves }) => moves);
  const mine = all.flatMap(({ vms }) => vms).filter(({ uuid }) => away.some((vm) => vm.uuid === uuid));
  return {
    task: found.find(({ task }) => task !== undefined)?.task,
    isMoving: all.some(({ endedAt }) => endedAt === undefined),
    reasons: mine.flatMap(({ name, reason }) => (reason === undefined ? [] : `${name}: ${reason}`)),
  };
}

async function bringBack(turn: Turn): Promise<void> {
  const { host, self } = turn;
  let [asks, askedAt] = [0, Number.NEGATIVE_INFINITY];
  let refusal: string | undefined;
  await turn.until(movesMs, async () => {
    const { away, silent } = await locate(turn);
    if (away.length === 0 && silent.length === 0) return undefined;
    const { isMoving, reasons, task } = await movesOf(turn, away);
    if (task !== undefined) return task;
    if (!isMoving && host.clock.elapsed() - askedAt >= askAgainMs) {
      if (asks++ === mostAsks) {
        const names = away.map(({ name }) => name);
        throw new MinimeError({
          kind: 'conflict',
          message: `${self} does not get ${firstOf(names, 5) || 'its VMs'} back.`,
          cause:
            refusal ?? (reasons.slice(0, 5).join(' ') || `There is no answer from ${firstOf(silent, 5)}.`),
          remedy:
            'Remove the cause, or migrate these VMs by hand. A new update skips the hosts that are updated.',
        });
      }
      refusal = await ask(turn, away);
      askedAt = host.clock.elapsed();
    }
    const message = `VMs are being migrated back to ${self}.`;
    return { kind: 'timeout', message, remedy: 'See the moves on the pages of the other hosts.' };
  });
}
