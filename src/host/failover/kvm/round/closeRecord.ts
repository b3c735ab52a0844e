import { type FailoverRecord, nextStamp, type StartAttempt } from '../../../../contract/cluster/failover.ts';
import type { Finding } from '../../../../contract/finding.ts';
import { withTimeout } from '../../../../util/time.ts';
import { compareVersions, versionOf } from '../../../cluster/history/store.ts';
import type { JournalState } from '../../../cluster/quorum-disk/replay.ts';
import { onlineMembers } from '../../../cluster/survey/members.ts';
import type { FailoverWorld } from '../model/deps.ts';

/*
 * This file completes the records of failovers that their owners could not finish, so that the history does
 * not show them as in progress for ever. A record is the entry of a failover in the history, and each host
 * stores its own version. The journal, on the quorum disk, is what the owner wrote down step by step.
 */

const timeoutMs = 5000;
/** The timeout for other hosts' versions of a record that this host has too. VMs wait for the answers. */
const newerVersionMs = 2000;
/** How long after its timeout we give up a call that has still not ended. */
const stuckCallMs = 1000;

type RecordedVm = FailoverRecord['vms'][number];

/**
 * Completes the record of a failover whose owner died before it reported the end, as far as the journal shows
 * how it ended.
 */
export function closedRecord(
  record: FailoverRecord,
  journal: Pick<JournalState, 'vms' | 'endedAt'>,
  now: number,
  finding?: Finding,
): FailoverRecord {
  const ended = Math.floor(journal.endedAt ?? now);
  return {
    ...record,
    stamp: nextStamp(now, record.stamp),
    times: { ...record.times, ended: record.times.ended ?? ended },
    vms: record.vms.map((vm) => closedVm(vm, journal, ended)),
    findings: finding === undefined ? record.findings : [...record.findings, finding],
  };
}

/** Completes one VM of a record. If its outcome is still pending, the journal decides whether it runs. */
function closedVm(vm: RecordedVm, journal: Pick<JournalState, 'vms'>, ended: number): RecordedVm {
  const journaled = journal.vms.get(vm.uuid);
  const isHandedOver = journaled?.handedTo !== undefined;
  const attempts = settledAttempts(vm.attempts, journaled?.attempts ?? [], ended);
  const closed: RecordedVm = { ...vm, attempts, handedOver: vm.handedOver || isHandedOver };
  if (vm.outcome !== 'pending') return closed;
  const runs = isHandedOver || journaled?.state === 'running';
  if (!runs) return { ...closed, outcome: 'stays-down' };
  closed.outcome = 'running';
  const host = journaled?.handedTo ?? journaled?.host;
  if (host !== undefined) closed.host = host;
  const runningAt = attempts.findLast(({ outcome }) => outcome === 'running')?.endedAt;
  if (runningAt !== undefined) closed.runningAt = runningAt;
  return closed;
}

/**
 * Merges the starts of a VM from the record and from the journal, since either may be behind. The record may
 * have been sent before the last journal lines were written, and the journal may not have been writable at
 * the end. An outcome that neither has is `unknown`.
 */
function settledAttempts(
  recorded: readonly StartAttempt[],
  journaled: readonly StartAttempt[],
  ended: number,
): StartAttempt[] {
  const longer = journaled.length >= recorded.length ? journaled : recorded;
  return longer.map((attempt, index) => {
    // Each try after the end of a failover begins the journal anew, so the journal may have only the last
    // try.
    const lastJournaled = journaled.findLast(({ startedAt }) => startedAt >= attempt.startedAt);
    // Each of these may describe the same start. The first with the same host and an outcome counts.
    const versions = [attempt, recorded[index], lastJournaled];
    const withOutcome = versions.find((each) => each?.host === attempt.host && each.outcome !== undefined);
    return withOutcome ?? { ...attempt, outcome: 'unknown', endedAt: ended };
  });
}

/**
 * Saves the record here and sends it to the other members. A host that does not receive the record fetches it
 * when it rejoins.
 */
export async function sendFinalRecord(
  world: FailoverWorld,
  record: FailoverRecord,
  members: readonly string[],
): Promise<void> {
  const { self, clock, peers } = world;
  await world.saveRecord(record);
  await Promise.allSettled(
    members
      .filter((host) => host !== self)
      .map((host) =>
        withTimeout(peers.call(host, 'failover.record', { record }, { timeoutMs }), timeoutMs + stuckCallMs, {
          clock,
        }),
      ),
  );
}

/**
 * True if the failover has ended and every start has an outcome. The end alone is not enough: VMs that stayed
 * down are tried again after it, and the owner may die before it can send the result.
 */
export const isComplete = ({ times, vms }: FailoverRecord): boolean =>
  times.ended !== undefined &&
  vms.every(({ attempts }) => attempts.every(({ outcome }) => outcome !== undefined));

/**
 * Completes the record of a failover that has ended, if the owner died or was cut off before it sent the
 * final record.
 */
export async function closeEnded(world: FailoverWorld, journal: JournalState | undefined): Promise<void> {
  if (journal?.ended !== true) return;
  const record = await world.storedRecord(journal.id);
  if (record === undefined || isComplete(record)) return;
  const others = await otherMembers(world);
  const elsewhere = await recordsElsewhere(world, journal.id, others, timeoutMs);
  // The host that ended the failover has the most accurate record.
  const complete = elsewhere.find(isComplete);
  if (complete !== undefined) await world.saveRecord(complete);
  else
    await sendFinalRecord(
      world,
      closedRecord(newestOf(record, elsewhere), journal, world.clock.now()),
      others,
    );
}

/**
 * Returns the newest version of a record that any member has. This host may have been down while other owners
 * continued the failover. Whatever it made of its own version would replace theirs, and call VMs down that
 * they have started.
 */
export async function findRecord(world: FailoverWorld, id: string): Promise<FailoverRecord | undefined> {
  const stored = await world.storedRecord(id);
  // If the cluster engine does not answer, the failover continues without the other versions. The journal has
  // what it needs to start the VMs.
  const others = await otherMembers(world).catch(() => []);
  if (stored === undefined) return (await recordsElsewhere(world, id, others, timeoutMs))[0];
  return newestOf(stored, await recordsElsewhere(world, id, others, newerVersionMs));
}

/** `elsewhere` has the newest version first. */
const newestOf = (own: FailoverRecord, [other]: readonly FailoverRecord[]): FailoverRecord =>
  other !== undefined && compareVersions(versionOf(other), versionOf(own)) > 0 ? other : own;

const otherMembers = async ({ engine, self }: FailoverWorld): Promise<string[]> =>
  (await onlineMembers(engine)).filter((name) => name !== self);

/**
 * Returns the record as each of these hosts has it, the newest version first. Hosts that lack it or do not
 * answer are left out: if no host has it, the callers fall back on the journal.
 */
async function recordsElsewhere(
  { peers, clock }: FailoverWorld,
  id: string,
  hosts: readonly string[],
  waitMs: number,
): Promise<FailoverRecord[]> {
  const answers = await Promise.allSettled(
    hosts.map((host) =>
      withTimeout(peers.call(host, 'failover.get', { id }, { timeoutMs: waitMs }), waitMs + stuckCallMs, {
        clock,
      }),
    ),
  );
  return answers
    .flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value.record] : []))
    .sort((a, b) => compareVersions(versionOf(b), versionOf(a)));
}

/**
 * Completes the open records of `home` for which there is no journal, so that no host would continue them.
 * Either the journal could not be written, or a retry after the end was cut off and another failover has
 * replaced the journal since. `continuedId` names the round that the caller runs, if any; its record stays
 * open.
 */
export async function closeOrphans(
  world: FailoverWorld,
  home: string,
  continuedId: string | undefined,
  members: readonly string[],
): Promise<void> {
  for (const own of await world.records()) {
    // A record belongs to the first of its failed hosts.
    if (isComplete(own) || own.id === continuedId || own.failed[0] !== home) continue;
    const record = (await findRecord(world, own.id)) ?? own;
    if (isComplete(record)) {
      await world.saveRecord(record);
      continue;
    }
    const finding: Finding = {
      id: 'failover-broken-off',
      severity: 'warning',
      host: home,
      title: `It was interrupted, and the journal of ${home} does not show how far it got.`,
      cause: 'Most likely, the quorum disk could not be written.',
    };
    // A failover that has ended gets no warning, because only a later try was cut off.
    const warning = record.times.ended === undefined ? finding : undefined;
    // An empty journal stands in for the missing one, so the pending VMs count as having stayed down.
    const closed = closedRecord(record, { vms: new Map() }, world.clock.now(), warning);
    await sendFinalRecord(world, closed, members);
  }
}
