import { lastFencing } from '../../../contract/cluster/clusterState.ts';
import type { PauseWish } from '../../../contract/cluster/pause.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { isInTransit } from '../../../contract/host-api/kvmMove.ts';
import { listed } from '../../../contract/listed.ts';
import { minuteMs } from '../../../util/units.ts';
import { count } from '../../../util/words.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { readPause } from '../../cluster/run-files/pause.ts';
import { mayRunVms } from '../../cluster/survey/fates.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { kvmMoves } from '../../cluster/vmware-access/settings.ts';
import { type Host } from '../../host.ts';
import { askForReports, disarm, onAll, type Progress, type Reports, stopMembership } from './allHosts.ts';
import { hostsToPause } from './hostsToPause.ts';
import { resume } from './resume.ts';

/** A failover of many VMs in several tiers can take this long. */
const patienceMs = 15 * minuteMs;
const lookEveryMs = 2000;
const mostSilentLooks = 4;

/**
 * Pauses high availability on all hosts. Once this resolves, no host is reset or fenced, and nothing fails
 * over. It can be repeated, which completes a pause that was cut off, and announces a new duration.
 */
export async function pause(host: Host, asked: PauseWish, progress: Progress = {}): Promise<void> {
  const before = await readPause(host);
  const all = await hostsToPause(host, asked.without);
  const names = await untilCalm(host, all, [...asked.without, ...(before?.without ?? [])], progress);
  // A host that was left behind in a change may have an old configuration, so no undoing may start its engine.
  const leftBehind = [...(await askForReports(host, names)).reports].flatMap(([name, report]) =>
    report.pause?.reason === 'change' ? name : [],
  );
  let isDisarming = false;
  try {
    // A host that was off may join meanwhile. It would lose its quorum when the others stop Corosync.
    for (;;) {
      await onAll(host, names, { ...asked, without: all.filter((name) => !names.includes(name)) });
      // A failover may have begun just before the hosts heard of the pause.
      await untilCalm(host, names, [], progress);
      progress.signal?.throwIfAborted();
      isDisarming = true;
      await disarm(host, names, progress);
      const joined = await otherMembers(host, names);
      if (joined.length === 0) break;
      names.push(...joined);
    }
    await stopMembership(host, names, progress);
  } catch (error) {
    // Ctrl-C also ends the programs that carry the calls, while the hosts go on stopping Pacemaker. Until they
    // have, nothing shows what is to be undone.
    if (isDisarming && progress.signal?.aborted === true) await disarm(host, names).catch(() => undefined);
    if (before === undefined) await undo(host, names, leftBehind, progress);
    progress.signal?.throwIfAborted();
    throw error;
  }
  await noteEvent(host, {
    kind: 'pause',
    severity: 'warning',
    by: asked.by,
    text:
      asked.reason === 'change'
        ? 'High availability was paused for a change of the cluster.'
        : `High availability was paused for ${count(asked.minutes, 'minute')}.`,
  });
}

/** The members that these hosts see besides themselves. */
async function otherMembers(host: Host, names: readonly string[]): Promise<string[]> {
  const { reports } = await askForReports(host, names);
  return [...membersIn(reports)].filter((name) => !names.includes(name));
}

const membersIn = (reports: Reports['reports']): Set<string> =>
  new Set([...reports.values()].flatMap(({ members }) => members));

/**
 * Waits until no host has work that a pause would cut off, and until each one either answers or is off.
 * Returns those that answer. `knownOff` are off if they do not answer.
 */
async function untilCalm(
  host: Host,
  all: readonly string[],
  knownOff: readonly string[],
  { signal, onProgress }: Progress,
): Promise<string[]> {
  const end = host.clock.elapsed() + patienceMs;
  let [calmLooks, silentLooks, told] = [0, 0, ''];
  for (;;) {
    const found = await askForReports(host, all);
    // A member that has just booted or died does not answer either, but that passes.
    const members = await onlineMembers(host.engine).catch((): string[] => []);
    const silentMember = members.find((name) => found.silent.has(name));
    silentLooks = silentMember === undefined ? 0 : silentLooks + 1;
    const awaited =
      silentMember !== undefined && silentLooks < mostSilentLooks
        ? `an answer from ${silentMember}`
        : await whatToWaitFor(host, found, knownOff);
    calmLooks = awaited === undefined ? calmLooks + 1 : 0;
    // The failover of a host begins a moment after its fencing, so one calm look does not prove its end.
    if (calmLooks > (found.silent.size > 0 ? 2 : 0)) return [...found.reports.keys()];
    if (awaited !== undefined && host.clock.elapsed() > end) throw stillBusy(awaited);
    if (awaited !== undefined && awaited !== told) onProgress?.(`Waiting for ${awaited}.`);
    told = awaited ?? told;
    await host.clock.sleep(lookEveryMs, signal);
  }
}

/** Says what the pause has to wait for, if anything. Rejects if waiting would not help. */
async function whatToWaitFor(
  host: Host,
  { reports, silent }: Reports,
  knownOff: readonly string[],
): Promise<string | undefined> {
  const seen = membersIn(reports);
  const { quorate, members, fencing } = await host.engine.state();
  const unconfirmed = await mayRunVms(
    host,
    [...silent.keys()].filter((name) => !knownOff.includes(name)),
  );
  for (const [name, error] of silent) {
    if (seen.has(name) || error.kind === 'unsupported') throw noAnswer(name, error, true);
    // Pacemaker does not stop before it has fenced a lost host, whatever an admin knows of it.
    if (quorate && members.some((one) => one.name === name && one.pacemaker?.state === 'unclean')) {
      if (lastFencing(fencing.history, name)?.outcome === 'failed') throw notFenced(name);
      return `the fencing of ${name}`;
    }
    if (unconfirmed.includes(name)) throw noAnswer(name, error, false);
  }
  for (const [name, { leaving }] of reports) if (leaving !== undefined) throw isShuttingDown(name);
  const work = [...reports].flatMap(([name, { busyWith }]) => busyWith.map((what) => `${what} on ${name}`));
  if (quorate) work.push(...(await movesUnderWay(host)));
  return work.length === 0 ? undefined : listed(work);
}

/**
 * The moves between VMware and KVM during which a VM is down. Each of their steps is recorded in the engine,
 * so a pause would leave the VM down. One that is stuck has been reported, and may never end.
 */
async function movesUnderWay(host: Host): Promise<string[]> {
  const { moves } = await kvmMoves.read(host.engine).catch((error: unknown) => {
    // The engine has stopped already, or the list is damaged. No move can go on then.
    if (['unreachable', 'unsupported'].includes(toErrorInfo(error).kind)) return { moves: [] };
    throw error;
  });
  return moves
    .filter((move) => move.stuck === undefined && (move.phase === 'switching' || isInTransit(move)))
    .map(({ name }) => `the move of ${name}`);
}

/** Half a pause protects nothing. If it cannot be undone either, the hosts show it as a problem. */
async function undo(
  host: Host,
  all: readonly string[],
  staying: readonly string[],
  { onProgress }: Progress,
): Promise<void> {
  onProgress?.('The pause was not completed. Undoing it where that is safe.');
  try {
    const { reports, silent } = await askForReports(
      host,
      all.filter((name) => !staying.includes(name)),
    );
    const hasStoppedAny = [...reports.values()].some(({ isArmed }) => !isArmed);
    if (!hasStoppedAny) await onAll(host, [...reports.keys()], 'end');
    // Hosts that start Pacemaker without a silent one would fence it, although nobody has said that it is off.
    else if (silent.size === 0) await resume(host, { isForChange: true, staying }, { onProgress });
  } catch (error) {
    host.log.error({ error }, 'cannot undo a pause that was not completed');
  }
}

const noAnswer = (name: string, { kind, message }: ErrorInfo, isMember: boolean): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    host: name,
    message: `High availability was not paused, because ${name} cannot take part.`,
    cause: kind === 'unsupported' ? 'Its host program is too old.' : message,
    remedy:
      kind === 'unsupported'
        ? 'Update the host program from the console.'
        : isMember
          ? `It is a member, and could be reset. Check minime-dispatch on ${name}, and try again.`
          : `Bring ${name} back. If it is off, pause without it: "vmcl ha pause --without ${name}".`,
  });

const notFenced = (name: string): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    host: name,
    message: `High availability was not paused, because ${name} is lost and could not be fenced.`,
    cause: 'Pacemaker does not stop until that is settled.',
    remedy: `Bring ${name} back. Or power it off, and confirm that: "vmcl confirm-off ${name}".`,
  });

const isShuttingDown = (name: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    host: name,
    message: `High availability was not paused, because ${name} is shutting down.`,
    remedy: 'Try again when it is off.',
  });

const stillBusy = (awaited: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `High availability was not paused: it has waited ${patienceMs / minuteMs} minutes for ${awaited}.`,
    remedy: 'Let that end, or cancel it. Then pause again.',
  });
