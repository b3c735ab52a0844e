import { type FailoverRecord, nextStamp, type StartAttempt } from '../../../../contract/cluster/failover.ts';
import type { Finding } from '../../../../contract/finding.ts';
import { withTimeout } from '../../../../util/time.ts';
import { compareVersions, versionOf } from '../../../cluster/history/store.ts';
import type { JournalState } from '../../../cluster/quorum-disk/replay.ts';
import { onlineMembers } from '../../../cluster/survey/members.ts';
import type { FailoverWorld } from '../model/deps.ts';
import type { ReadyHome } from '../read/homes.ts';
import type { HomeContents } from '../read/readHome.ts';

/*
 * This file completes the records of failovers that their owners could not finish, so that the history does
 * not show them as in progress for ever.
 */

const timeoutMs = 5000;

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
    vms: record.vms.map((vm) => {
      const journaled = journal.vms.get(vm.uuid);
      const host = journaled?.handedTo ?? journaled?.host;
      const runs = journaled?.handedTo !== undefined || journaled?.state === 'running';
      const pending = vm.outcome === 'pending';
      const attempts = settledAttempts(vm.attempts, journaled?.attempts ?? [], ended);
      const runningAt = attempts.findLast(({ outcome }) => outcome === 'running')?.endedAt;
      return {
        ...vm,
        attempts,
        handedOver: vm.handedOver || journaled?.handedTo !== undefined,
        ...(pending ? { outcome: runs ? ('running' as const) : ('stays-down' as const) } : {}),
        ...(pending && runs && host !== undefined ? { host } : {}),
        ...(pending && runs && runningAt !== undefined ? { runningAt } : {}),
      };
    }),
    findings: finding === undefined ? record.findings : [...record.findings, finding],
  };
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
    const last = journaled.findLast(({ startedAt }) => startedAt >= attempt.startedAt);
    // The first version of this start that has an outcome counts.
    const known = [attempt, recorded[index], last].find(
      (one) => one?.host === attempt.host && one.outcome !== undefined,
    );
    return known ?? { ...attempt, outcome: 'unknown', endedAt: ended };
  });
}

/**
 * Saves the record here and sends it to the other members. Those that do not receive it fetch it when they
 * rejoin.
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
        withTimeout(peers.call(host, 'failover.record', { record }, { timeoutMs }), timeoutMs + 1000, {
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
  // The host that ended the failover has the most accurate record.
  const known = (await recordsElsewhere(world, journal.id, others)).find(isComplete);
  if (known !== undefined) await world.saveRecord(known);
  else await sendFinalRecord(world, closedRecord(record, journal, world.clock.now()), others);
}

/**
 * Returns the record of a failover that this host continues. If this host does not have it, the other members
 * are asked: this host may have been down when the record was sent.
 */
export async function knownRecord(world: FailoverWorld, id: string): Promise<FailoverRecord | undefined> {
  const stored = await world.storedRecord(id);
  if (stored !== undefined) return stored;
  // If the cluster engine does not answer, the failover continues without the old record. The journal has
  // what it needs to start the VMs.
  const others = await otherMembers(world).catch(() => []);
  const [known] = await recordsElsewhere(world, id, others);
  return known;
}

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
): Promise<FailoverRecord[]> {
  const answers = await Promise.allSettled(
    hosts.map((host) =>
      withTimeout(peers.call(host, 'failover.get', { id }, { timeoutMs }), timeoutMs + 1000, { clock }),
    ),
  );
  return answers
    .flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value.record] : []))
    .sort((a, b) => compareVersions(versionOf(b), versionOf(a)));
}

/**
 * Completes the records of failovers of `home` whose journal could not be written: without a journal, no host
 * knew that it had to continue them. It also completes a record whose try after the end was cut off, if
 * another failover has replaced the journal since. The record with `continuedId` is left open.
 */
export async function closeOrphans(
  world: FailoverWorld,
  home: string,
  continuedId: string | undefined,
  members: readonly string[],
): Promise<void> {
  for (const record of await world.records()) {
    // A record belongs to the first of its failed hosts.
    if (isComplete(record) || record.id === continuedId || record.failed[0] !== home) continue;
    const finding: Finding = {
      id: 'failover-broken-off',
      severity: 'warning',
      host: home,
      title: `It was interrupted, and the journal of ${home} does not show how far it got.`,
      cause: 'Most likely, the quorum disk could not be written.',
    };
    // A failover that has ended gets no warning, because only a later try was cut off.
    const why = record.times.ended === undefined ? finding : undefined;
    // An empty journal stands in for the missing one, so the pending VMs count as having stayed down.
    await sendFinalRecord(world, closedRecord(record, { vms: new Map() }, world.clock.now(), why), members);
  }
}

/** A home whose VMs may be started, with the contents of its quorum disk. */
export interface ReadReady {
  home: ReadyHome;
  contents: HomeContents;
}
