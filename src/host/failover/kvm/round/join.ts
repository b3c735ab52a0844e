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
import { type HomeContents, type ReadOptions, readHome } from '../read/readHome.ts';
import { readHomes } from '../read/wanted.ts';
import { closedRecord, findRecord, isComplete, sendFinalRecord } from './closeRecord.ts';

/*
 * This file brings homes into a round once their quorum disks are mounted here. `readDisks` reads the disks,
 * and `join` adds their VMs and journals to the round. Before a round begins, `isIdle`, `isByRequest` and
 * `journalToContinue` say whether a round is needed, and of what sort.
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

/** A home whose VMs may be started, with the contents of its quorum disk. */
export interface HomeWithContents {
  home: ReadyHome;
  contents: HomeContents;
}

/** Reads the disks of these homes. A disk that cannot be read is reported to `onUnreadable` and left out. */
export async function readDisks(
  homes: readonly ReadyHome[],
  optionsOf: (home: ReadyHome) => ReadOptions,
  onUnreadable: (home: ReadyHome, finding: ReturnType<typeof diskUnreadable>) => void,
): Promise<HomeWithContents[]> {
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
export function journalToContinue(
  read: readonly HomeWithContents[],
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
export async function join(state: RoundState, read: readonly HomeWithContents[]): Promise<void> {
  const { world, notes, kind, policy } = state;
  for (const each of read) addHome(state, each);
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
    if (journal?.ended === false && isContinuedHere(journal, homes))
      await closeReplacedFailover(state, journal);
  }
  addVms(state, read, policy);
  await finishHandovers(state, read);
  changed(state);
}

/** Adds the disk and the loss of a home to the round, and reports what is wrong with the disk's contents. */
function addHome(state: RoundState, { home, contents }: HomeWithContents): void {
  const name = home.disk.home;
  state.notes.disks.set(name, home.disk);
  state.losses.set(name, home.loss);
  state.mountedAt = Math.min(state.mountedAt, home.mountedAt);
  for (const finding of contents.findings) report(state, finding);
  const lostAt = home.loss.detectedAt ?? home.mountedAt;
  const hasFailed = !state.atHome && home.loss.state !== 'member';
  // `lastSync` is null if the home has never synced, which counts as long ago.
  if (hasFailed && lostAt - (contents.lastSync ?? 0) > outdatedMs)
    report(state, definitionsOutdated(name, lostAt, contents.lastSync));
}

/** Adds the VMs on these disks to the VMs of the round. */
function addVms(state: RoundState, read: readonly HomeWithContents[], policy: Policy): void {
  const { world } = state;
  const views = read.map(({ contents }) => contents.view);
  const { vms, findings } = readHomes(views, policy);
  for (const finding of findings) report(state, finding);
  // If this host was the last owner of an open journal, only its process has restarted.
  const hasRestarted = views.some(({ journal }) => journal?.owners.at(-1)?.host === world.self);
  const check = { since: world.clock.elapsed(), patientMs: hasRestarted ? restartPatientMs : 0 };
  const homesUp = [...state.losses].filter(([, loss]) => loss.state === 'member').map(([home]) => home);
  state.vms = merge(world.log, state.vms, vms, { check, homesUp });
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

/**
 * True if `homes`, whose disks are here, include the journal's first home. The host with that disk continues
 * the failover and owns its record.
 */
const isContinuedHere = ({ homes: [first] }: JournalState, homes: readonly string[]): boolean =>
  first !== undefined && homes.includes(first);

/** Closes the record of the failover in `journal`, whose VMs continue under the id of this round. */
async function closeReplacedFailover(state: RoundState, journal: JournalState): Promise<void> {
  const { world, notes } = state;
  const finding: Finding = {
    id: 'failover-continued',
    severity: 'info',
    title: `It continues as failover ${notes.id}.`,
  };
  const record = await findRecord(world, journal.id);
  if (record === undefined || isComplete(record)) return;
  await sendFinalRecord(world, closedRecord(record, journal, world.clock.now(), finding), state.members);
}

/**
 * Merges the VMs of homes that have `arrived` with the VMs that the round had `before`. If there are new VMs,
 * the VMs that still wait for their start are planned again together with them. `check` is how to search for
 * a VM that may be running, and `homesUp` has the homes that are members.
 */
function merge(
  log: Log,
  before: readonly RoundVm[],
  arrived: readonly RoundVm[],
  { check, homesUp }: { check: NonNullable<RoundVm['check']>; homesUp: readonly string[] },
): RoundVm[] {
  // A VM is `released` when its quorum disk leaves. If that disk comes back, it knows more about the VM than
  // the round does, so the VM counts as new.
  const hasComeBack = (vm: RoundVm): boolean =>
    vm.released === true && arrived.some(({ uuid }) => uuid === vm.uuid);
  const oldVms = before.filter((vm) => !hasComeBack(vm));
  const oldByUuid = new Map(oldVms.map((vm) => [vm.uuid, vm]));
  const newVms: RoundVm[] = [];
  for (const vm of arrived) {
    if (vm.phase === 'to-check') vm.check = { ...check };
    const old = oldByUuid.get(vm.uuid);
    if (old === undefined) newVms.push(vm);
    else mergeVm(log, old, vm, homesUp);
  }
  if (newVms.length > 0) {
    for (const vm of oldVms) if (vm.phase === 'planned') unplan(log, vm, check);
  }
  return [...oldVms, ...newVms].sort((a, b) => a.tier - b.tier);
}

/** Updates `old`, a VM of the round, with what a disk that has just arrived says about the same VM. */
function mergeVm(log: Log, old: RoundVm, arrived: RoundVm, homesUp: readonly string[]): void {
  // If neither disk says where the VM belongs, it keeps its present home: the host whose disk arrives later
  // got the VM from there.
  old.belongsTo ??= arrived.belongsTo ?? homeOf(old);
  for (const home of arrived.homes) if (!old.homes.includes(home)) old.homes.push(home);
  for (const home of arrived.handed) old.handed.add(home);
  const ranOn = runsSomewhere(old) || old.phase === 'handed' ? old.host : undefined;
  // If the new disk belongs to the host on which the VM ran, the VM has stopped there.
  if (ranOn !== undefined && arrived.homes.includes(ranOn)) {
    setPhase(log, old, arrived.phase, `it no longer runs on ${ranOn}`);
    resetStopped(old, arrived, { isHostUp: homesUp.includes(ranOn) });
    return;
  }
  const wasLeftOff = old.phase === 'down' || old.phase === 'refused' || old.phase === 'not-wanted';
  const isWantedNow = arrived.phase === 'to-plan' || arrived.phase === 'to-check';
  if (wasLeftOff && isWantedNow) {
    setPhase(log, old, arrived.phase, `the quorum disk of ${arrived.homes[0]} wants it too`);
    Object.assign(old, { ...arrived, homes: unionOf(arrived.homes, old.homes), reasons: old.reasons });
  }
}

/**
 * Resets a VM that has stopped on the host where it ran. `old` takes over what that host's quorum disk says
 * about the VM (`arrived`), and keeps its own history.
 */
function resetStopped(old: RoundVm, arrived: RoundVm, { isHostUp }: { isHostUp: boolean }): void {
  const { host, attempts, reasons, homes, tier, excluded, handed } = old;
  delete old.runningAt;
  delete old.upSince;
  delete old.host;
  Object.assign(old, arrived, {
    tier,
    handed,
    attempts: [...attempts, ...arrived.attempts],
    excluded: [...excluded, ...arrived.excluded],
    homes: unionOf(arrived.homes, homes),
    reasons: [
      ...reasons,
      isHostUp ? `It stopped on ${host}.` : `${host} died; it is planned again.`,
      ...arrived.reasons,
    ],
  });
}

/**
 * Removes VMs from the quorum disks that a previous owner journaled as handed over. That owner may have died
 * before it removed them.
 */
async function finishHandovers(state: RoundState, read: readonly HomeWithContents[]): Promise<void> {
  for (const { home, contents } of read) {
    const stillOnDisk = new Set(contents.view.definitions.map(({ uuid }) => uuid));
    for (const vm of contents.view.journal?.vms.values() ?? []) {
      if (vm.handedTo === undefined || !stillOnDisk.has(vm.uuid)) continue;
      const { uuid, name, handedTo, handedAt = state.world.clock.now() } = vm;
      // A guest is a VM that was on this disk although it belongs to another home.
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
  { contents: { journal, view } }: HomeWithContents,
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

interface IdleContext {
  policy: Policy;
  /** True if another process of this host ended this failover while we waited for its lock. */
  wasHandledHere: (ended: JournalState) => boolean;
  /** UUIDs of VMs that admins want to try again. */
  requestedByAdmin: readonly string[];
}

/**
 * True if this home needs no round. Its last failover must have ended, and no admin may be asking for a VM
 * that is ready to be planned. Then the wanted VMs decide, apart from those that a rule leaves down:
 *
 * | who ended the failover | the home is idle if |
 * |---|---|
 * | another process of this host, just now | no wanted VM could start on another host |
 * | any other owner, or this host earlier | no wanted VM is left |
 */
export function isIdle(
  { contents }: HomeWithContents,
  { policy, wasHandledHere, requestedByAdmin }: IdleContext,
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
