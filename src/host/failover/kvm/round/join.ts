import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { JournalEvent } from '../../../cluster/quorum-disk/journalEvents.ts';
import type { JournalState } from '../../../cluster/quorum-disk/replay.ts';
import type { Log } from '../../../host.ts';
import { diedOf } from '../model/deaths.ts';
import { setPhase } from '../model/phase.ts';
import { definitionsOutdated, diskUnreadable, notHandedOver } from '../model/problems.ts';
import { lossText } from '../model/recordOf.ts';
import { changed, type RoundState, report } from '../model/roundState.ts';
import { homeOf, type RoundVm, runsSomewhere, unionOf } from '../model/roundVm.ts';
import { unplan } from '../plan/apply.ts';
import type { ReadyHome } from '../read/homes.ts';
import { type ReadOptions, readHome } from '../read/readHome.ts';
import { readHomes } from '../read/wanted.ts';
import { closedRecord, isComplete, type ReadReady, sendFinalRecord } from './closeRecord.ts';

/*
 * This file adds the homes whose quorum disks have arrived to a round, and decides whether a home needs a
 * round at all.
 */

/**
 * If the last sync of a failed host was longer than this before its loss, its definitions are reported as
 * outdated. A host syncs every two minutes, and a sync may take a while.
 */
const outdatedMs = 5 * 60_000;
/**
 * If this host's process restarted, the last start that it asked for may not have begun yet. So a survey that
 * does not show the VM proves nothing until this time has passed.
 */
const restartPatientMs = 5000;

/** Reads the disks. Reports those that cannot be read to `onUnreadable` and leaves them out. */
export async function readReady(
  homes: readonly ReadyHome[],
  optionsOf: (home: ReadyHome) => ReadOptions,
  onUnreadable: (home: ReadyHome, finding: ReturnType<typeof diskUnreadable>) => void,
): Promise<ReadReady[]> {
  const read = await Promise.all(
    homes.map(async (home) => {
      try {
        return [{ home, contents: await readHome(home.disk, optionsOf(home)) }];
      } catch (error) {
        onUnreadable(home, diskUnreadable(home.disk.home, toErrorInfo(error).message));
        return [];
      }
    }),
  );
  return read.flat();
}

/**
 * Returns the journal of the failover to continue: one that has not ended, and whose first home has its
 * quorum disk here. The other disks of a failover have journals with the same id, and may be on another host,
 * but a record has only one owner. A failover does not continue a rejoin: if a host died during its rejoin,
 * that is a new failure.
 */
export function toContinue(
  read: readonly ReadReady[],
  kind: FailoverRecord['kind'],
): JournalState | undefined {
  const homes = read.map(({ home }) => home.disk.home);
  return read
    .map(({ contents }) => contents.journal)
    .find(
      (journal) =>
        journal?.ended === false &&
        isContinuedHere(journal, homes) &&
        (journal.kind === 'failover' || kind === 'rejoin'),
    );
}

/** Adds the VMs of these homes to the round, and begins or continues the journals. */
export async function join(state: RoundState, read: readonly ReadReady[]): Promise<void> {
  const { world, notes, kind, policy } = state;
  for (const { home, contents } of read) {
    notes.disks.set(home.disk.home, home.disk);
    state.losses.set(home.disk.home, home.loss);
    state.mountedAt = Math.min(state.mountedAt, home.mountedAt);
    for (const finding of contents.findings) report(state, finding);
    const lostAt = home.loss.detectedAt ?? home.mountedAt;
    const hasFailed = !state.atHome && home.loss.state !== 'member';
    // `lastSync` is null if the home has never synced, which counts as long ago.
    if (hasFailed && lostAt - (contents.lastSync ?? 0) > outdatedMs)
      report(state, definitionsOutdated(home.disk.home, lostAt, contents.lastSync));
  }
  const homes = [...state.losses.keys()];
  for (const { home, contents } of read) {
    const { disk, loss } = home;
    const begun: JournalEvent = { what: 'begun', owner: world.self, kind, homes, loss: lossText(loss) };
    const { journal } = contents;
    // The journal of this very failover continues. Any other journal is replaced.
    if (journal?.ended === false && journal.id === notes.id) {
      await notes.write([disk.home], begun);
      continue;
    }
    await notes.begin(disk.home, [begun, ...carriedOver(journal)]);
    if (journal?.ended === false && isContinuedHere(journal, homes)) await closeRecord(state, journal);
  }
  const { vms, findings } = readHomes(
    read.map(({ contents }) => contents.view),
    policy,
  );
  for (const finding of findings) report(state, finding);
  // If this host was the last owner of an open journal, only its process has restarted.
  const restarted = read.some(({ contents }) => contents.view.journal?.owners.at(-1)?.host === world.self);
  const check = { since: world.clock.elapsed(), patientMs: restarted ? restartPatientMs : 0 };
  const up = [...state.losses].flatMap(([home, loss]) => (loss.state === 'member' ? [home] : []));
  state.vms = merge(state.world.log, state.vms, vms, { check, up });
  await finishHandovers(state, read);
  changed(state);
}

/**
 * Returns the events that a new journal takes over from an earlier, unfinished failover. The next owner needs
 * them if this owner dies right away.
 */
function carriedOver(journal: JournalState | undefined): JournalEvent[] {
  if (journal?.ended !== false) return [];
  return [...journal.vms.values()].flatMap(
    ({ uuid, name, host, state, handedTo, deaths }): JournalEvent[] => {
      if (handedTo !== undefined) return [{ what: 'handed', uuid, name, host: handedTo }];
      const died = diedOf(uuid, deaths);
      // A VM that is `free` runs nowhere. Any other VM is entered as starting, so that the next owner looks
      // for it.
      return state === 'free' || host === undefined
        ? died
        : [...died, { what: 'starting', uuid, name, host }];
    },
  );
}

/** The host that has the disk of the first home continues the failover and owns its record. */
const isContinuedHere = ({ homes: [first] }: JournalState, homes: readonly string[]): boolean =>
  first !== undefined && homes.includes(first);

/** Closes the record of the failover in `journal`, whose VMs continue under the id of this round. */
async function closeRecord(state: RoundState, journal: JournalState): Promise<void> {
  const { world, notes } = state;
  const finding: Finding = {
    id: 'failover-continued',
    severity: 'info',
    title: `It continues as failover ${notes.id}.`,
  };
  const record = await world.storedRecord(journal.id);
  if (record === undefined || isComplete(record)) return;
  await sendFinalRecord(world, closedRecord(record, journal, world.clock.now(), finding), state.members);
}

/**
 * Merges the VMs of homes that have `arrived` with those that the round had `before`. If there are new VMs,
 * those that still wait for their start are planned again together with them. `up` has the homes that are
 * members.
 */
function merge(
  log: Log,
  before: readonly RoundVm[],
  arrived: readonly RoundVm[],
  { check, up }: { check: NonNullable<RoundVm['check']>; up: readonly string[] },
): RoundVm[] {
  // A VM is `released` when its quorum disk leaves. A disk that comes back knows more about it than we do.
  const kept = before.filter((vm) => vm.released !== true || !arrived.some(({ uuid }) => uuid === vm.uuid));
  const known = new Map(kept.map((vm) => [vm.uuid, vm]));
  const fresh: RoundVm[] = [];
  for (const vm of arrived) {
    const old = known.get(vm.uuid);
    if (vm.phase === 'to-check') vm.check = { ...check };
    if (old === undefined) {
      fresh.push(vm);
      continue;
    }
    // A host whose disk arrives later got the VM from the home that we know.
    old.belongsTo ??= vm.belongsTo ?? homeOf(old);
    for (const home of vm.homes) if (!old.homes.includes(home)) old.homes.push(home);
    for (const home of vm.handed) old.handed.add(home);
    const cameToRun = runsSomewhere(old) || old.phase === 'handed';
    // If the disk that has arrived is that of the host on which the VM ran, the VM has stopped there.
    if (cameToRun && old.host !== undefined && vm.homes.includes(old.host)) {
      setPhase(log, old, vm.phase, `it no longer runs on ${old.host}`);
      resetStopped(old, vm, up.includes(old.host));
      continue;
    }
    const idle = old.phase === 'down' || old.phase === 'refused' || old.phase === 'not-wanted';
    if (idle && (vm.phase === 'to-plan' || vm.phase === 'to-check')) {
      setPhase(log, old, vm.phase, `the quorum disk of ${vm.homes[0]} wants it too`);
      Object.assign(old, { ...vm, homes: unionOf(vm.homes, old.homes), reasons: old.reasons });
    }
  }
  if (fresh.length > 0) {
    for (const vm of kept) if (vm.phase === 'planned') unplan(log, vm, check);
  }
  return [...kept, ...fresh].sort((a, b) => a.tier - b.tier);
}

/**
 * Resets a VM that ran on a host whose quorum disk has now arrived with the VM on it, and that no longer runs
 * there. `old` takes over what that disk says (`vm`), and keeps its history. `isUp` is true if that host is
 * up.
 */
function resetStopped(old: RoundVm, vm: RoundVm, isUp: boolean): void {
  const { host, attempts, reasons, homes, tier, excluded, handed } = old;
  delete old.runningAt;
  delete old.upSince;
  delete old.host;
  Object.assign(old, vm, {
    tier,
    handed,
    attempts: [...attempts, ...vm.attempts],
    excluded: [...excluded, ...vm.excluded],
    homes: unionOf(vm.homes, homes),
    reasons: [
      ...reasons,
      isUp ? `It stopped on ${host}.` : `${host} died; it is planned again.`,
      ...vm.reasons,
    ],
  });
}

/**
 * Removes VMs from the quorum disks that a previous owner journaled as handed over. That owner may have died
 * before it removed them.
 */
async function finishHandovers(state: RoundState, read: readonly ReadReady[]): Promise<void> {
  for (const { home, contents } of read) {
    const stillOnDisk = new Set(contents.view.definitions.map(({ uuid }) => uuid));
    for (const vm of contents.view.journal?.vms.values() ?? []) {
      if (vm.handedTo === undefined || !stillOnDisk.has(vm.uuid)) continue;
      const { uuid, name, handedTo, handedAt = state.world.clock.now() } = vm;
      const belongsTo = contents.view.guests.get(uuid);
      try {
        await home.disk.handOver({
          uuid,
          name,
          to: handedTo,
          at: Math.floor(handedAt),
          state: 'away',
          home: belongsTo,
        });
      } catch (error) {
        report(state, notHandedOver(name, home.disk.home, handedTo, toErrorInfo(error).message));
      }
    }
  }
}

const isLeftDown = ({ rules }: Policy, { uuid }: RoundVm): boolean =>
  rules.vms[uuid]?.restart === 'leave-down';

/**
 * True if the failover of this home has ended, and admins have asked for every VM that could start now. The
 * admins then need no message that a failover begins.
 */
export function isByRequest(
  { contents: { journal, view } }: ReadReady,
  policy: Policy,
  requested: readonly string[],
): boolean {
  if (journal?.ended !== true || journal.kind !== 'failover') return false;
  const isRequested = ({ uuid }: RoundVm): boolean => requested.includes(uuid);
  const startable = readHomes([view], policy)
    .vms.filter(({ phase }) => phase === 'to-plan' || phase === 'to-check')
    .filter((vm) => isRequested(vm) || !isLeftDown(policy, vm));
  return startable.length > 0 && startable.every(isRequested);
}

interface Question {
  policy: Policy;
  wasHandledHere: (ended: JournalState) => boolean;
  /** Uuids of VMs that admins want to try again. */
  requestedByAdmin: readonly string[];
}

/**
 * True if the failover of this home has ended and nothing is left to do, so this is not a new failure. Also
 * true if another process of this host handled the failure, and the VMs that stayed down cannot start on any
 * other host. VMs that a rule leaves down wait only for an admin.
 */
export function isIdle(
  { contents }: ReadReady,
  { policy, wasHandledHere, requestedByAdmin }: Question,
): boolean {
  const { journal } = contents;
  if (journal?.ended !== true || journal.kind !== 'failover') return false;
  const { vms } = readHomes([contents.view], policy);
  if (vms.some(({ uuid, phase }) => phase === 'to-plan' && requestedByAdmin.includes(uuid))) return false;
  const wanted = vms.filter((vm) => vm.phase !== 'not-wanted' && !isLeftDown(policy, vm));
  if (!wasHandledHere(journal)) return wanted.length === 0;
  // `unprotected` says why a VM cannot start on another host.
  return wanted.every(({ phase, figures }) => phase === 'refused' || figures.unprotected !== undefined);
}
