import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { firstOf } from '../../../util/words.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { readMaintenance } from '../../cluster/policy/notes.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { bringVmsHome, endMaintenance } from '../migration/calls.ts';
import { powerVms } from '../vms/power.ts';
import { inTiers, movesMs } from './emptying.ts';
import type { Turn } from './turn.ts';

/** A host that has just booted and tested itself may be above its CPU threshold for some minutes. */
const askAgainMs = 30_000;
const mostAsks = 20;

interface Away {
  uuid: string;
  name: string;
  on: string;
}

export async function fill(turn: Turn): Promise<void> {
  const problem = await returnToService(turn);
  await turn.note({});
  if (problem !== undefined) throw new MinimeError(problem);
  await bringBack(turn);
  await turn.advance('done', { ranHere: undefined, bootId: undefined, isRepeated: undefined });
}

/** Takes back what a host has done that has installed nothing. It does not wait for the VMs that migrate back. */
export async function undo(turn: Turn): Promise<void> {
  const { host, self } = turn;
  const problem = await returnToService(turn);
  if (problem !== undefined) {
    const title = `${firstOf(turn.entry.stoppedVms ?? [], 5)}: not started again after the update of ${self} was given up.`;
    notifyInBackground(host, { kind: 'vms-down', title, lines: [problem.message, problem.cause ?? ''] });
  }
  await ask(turn, (await locate(turn)).away);
}

/** Ends the maintenance, and starts what was shut down. Resolves with the reason if a VM stays off. */
async function returnToService(turn: Turn): Promise<ErrorInfo | undefined> {
  const { host, self, run, signal, entry } = turn;
  if (entry.isOut === true && (await readMaintenance(host))[self] !== undefined)
    await endMaintenance(host, { bringHome: false, by: run.by });
  const off = (await host.hypervisor.vms()).filter(
    ({ name, state }) => entry.stoppedVms?.includes(name) === true && !isActive(state),
  );
  const failed: { name: string; problem: ErrorInfo }[] = [];
  for (const tier of await inTiers(host, off)) {
    const uuids = tier.map(({ uuid }) => uuid);
    for (const { uuid, problem } of await powerVms(host, { uuids, action: 'start', by: run.by }, signal))
      if (problem !== undefined)
        failed.push({ name: tier.find((vm) => vm.uuid === uuid)?.name ?? uuid, problem });
  }
  await turn.write({
    isOut: undefined,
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

/** `isMoving`: one of their hosts has not ended its moves. */
async function movesOf(
  { host }: Turn,
  away: readonly Away[],
): Promise<{ isMoving: boolean; reasons: string[] }> {
  const answers = [...new Set(away.map(({ on }) => on))].map(async (on) => {
    const { sections } = await host.peers.call(
      on,
      'host.status',
      { sections: ['failover'] },
      { timeoutMs: 30_000 },
    );
    return sections.failover?.moves ?? [];
  });
  const all = (await Promise.all(answers)).flat();
  const mine = all.flatMap(({ vms }) => vms).filter(({ uuid }) => away.some((vm) => vm.uuid === uuid));
  return {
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
    const { isMoving, reasons } = await movesOf(turn, away);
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
