import { join } from 'node:path';
import { z } from 'zod';
import { type HostFate } from '../../contract/host-api/survey.ts';
import {
  type HeldReplica,
  lossInWords,
  type ReplicaSettings,
  shortestIntervalS,
  wishFor,
} from '../../contract/vm/replicas.ts';
import { withTimeout } from '../../util/time.ts';
import { dayMs, minuteMs } from '../../util/units.ts';
import { confirmedByHand } from '../adapters/linux/pacemaker/loss.ts';
import { fateSeenHere } from '../cluster/survey/fates.ts';
import { heartbeatVerdictOf } from '../cluster/survey/heartbeatVerdict.ts';
import { onlineMembers } from '../cluster/survey/members.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { type CopyRecord } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { writeUntilReboot } from '../util/atomicFile.ts';
import { readJsonIfExists } from '../util/filesIfThere.ts';
import { generationIn } from './generation.ts';
import { type Held, heldReplicas, type Moment, momentSchema } from './records.ts';
import { replicaSettings } from './settings.ts';

/*
 * Calculates how many seconds of writes a start from a replica would lose, and whether a failover may start
 * the replica. The loss runs from the replica's moment to the last write that the VM's host can have made.
 * Whatever is in doubt counts as lost.
 *
 * The file first measures time between moments, then finds the moment of a replica, and then judges
 * replicas, for the status of this host and for each start.
 */

export async function momentNow({ clock, machine }: Host): Promise<Moment> {
  const at = clock.now();
  const { bootId, bootedAt } = await machine.identity();
  return { at, bootId, bootedAt };
}

/**
 * The allowance for errors of clocks, which is added to a loss. It is also the least shift of the boot time
 * that counts as setting the clock, because the boot time is only known to about a second.
 */
const clockErrorMs = 2000;
/** Stands for an age that cannot be calculated. It is more than any loss limit. */
const unknownMs = 365 * dayMs;

/**
 * Returns the milliseconds from `then` until `end`, which is a reading of the clock and by default the
 * present one. Pure.
 */
export function timeBetween(then: Moment, now: Moment, end = now.at): number {
  // Setting the clock shifts the boot time by the same amount, which shows only within one boot. Example: if
  // the clock was set an hour ahead after `then`, both `now.at` and `now.bootedAt` are an hour later.
  const clockShiftMs = then.bootId === now.bootId ? now.bootedAt - then.bootedAt : 0;
  const wasClockSet = Math.abs(clockShiftMs) > clockErrorMs;
  // `end` may have been read before or after the clock was set, so the time counts until now instead.
  if (wasClockSet) return now.at - then.at - clockShiftMs + clockErrorMs;
  const isInFuture = then.at > now.at + clockErrorMs;
  return isInFuture ? unknownMs : Math.max(0, Math.min(end, now.at) - then.at);
}

/**
 * Returns the seconds of writes that a VM on ESXi loses if it starts from its state at `then`. The loss
 * counts until `fencedAt`, or until now if the fencing is absent or older than the replica. Pure.
 */
export function lossUntil(then: Moment, now: Moment, fencedAt = 0): number {
  const end = fencedAt >= then.at ? fencedAt : now.at;
  return Math.ceil((timeBetween(then, now, end) + clockErrorMs) / 1000);
}

/**
 * The renewals from one sender, by the UUID of the VM. A renewal says that the VM wrote nothing from the pass
 * with the ID `pass` until `moment`, so the replica is as new as that moment. Renewals change every few
 * seconds, so they are stored only in `/run`, in one file for each sender's host (`from`).
 */
const renewalsSchema = z.record(z.string(), z.object({ pass: z.string(), moment: momentSchema }));
export type Renewals = z.infer<typeof renewalsSchema>;

export const replicasRunPath = (host: Host, name: string): string => join(host.paths.run, 'replicas', name);

export const readRenewals = async (host: Host, from: string): Promise<Renewals> =>
  (await readJsonIfExists(replicasRunPath(host, `from-${from}.json`), renewalsSchema)) ?? {};

export const writeRenewals = (host: Host, from: string, renewals: Renewals): Promise<void> =>
  writeUntilReboot(replicasRunPath(host, `from-${from}.json`), JSON.stringify(renewals));

/**
 * Returns the moment up to which the replica has all writes: that of its last pass, or of a later renewal.
 */
export const momentOf = async (host: Host, held: Held): Promise<Moment> =>
  renewedMoment(held, await readRenewals(host, held.from));

const renewedMoment = ({ uuid, pass, moment }: Held, renewals: Renewals = {}): Moment =>
  renewals[uuid]?.pass === pass ? renewals[uuid].moment : moment;

/**
 * Returns what a start from this replica would lose, and the obstacle if a failover must not start it.
 *
 * A `fate` is what this host knows about the end of the VM's host: how the engine has lost that host
 * (`loss`), its run record (`record`), and its heartbeats (`heard`). If no fate is given, the loss counts
 * until now.
 */
export const judgeReplica = async (host: Host, held: Held, fate?: HostFate): Promise<HeldReplica> =>
  judge(await readLossInputs(host, [held]), held, fate);

/**
 * Judges all replicas that this host stores. Another host is asked only about one that seems to lose too
 * much. Never rejects: a survey must not fail because the system disk is broken.
 */
export async function judgeReplicas(host: Host): Promise<HeldReplica[]> {
  try {
    const replicas = await heldReplicas.all(host);
    if (replicas.length === 0) return [];
    // The engine knows what became of Linux hosts only. If the VM is on ESXi, `from` names the keeper and
    // not the VM's host.
    const isOnKvm = (held: Held): boolean => held.vmware === undefined;
    const sources = [...new Set(replicas.filter(isOnKvm).map(({ from }) => from))];
    const fates = await Promise.all(sources.map((source) => fateIfOffline(host, source)));
    const inputs = await readLossInputs(host, replicas);
    const judgeAll = (known: readonly (HostFate | undefined)[]): HeldReplica[] =>
      replicas.map((held) =>
        judge(inputs, held, isOnKvm(held) ? known[sources.indexOf(held.from)] : undefined),
      );
    const judged = judgeAll(fates);
    const losesTooMuch = (source: string): boolean =>
      judged.some(
        ({ from, lossS, obstacle }) => from === source && lossS !== undefined && obstacle !== undefined,
      );
    if (!sources.some(losesTooMuch)) return judged;
    return judgeAll(
      await Promise.all(
        sources.map(async (source, index) =>
          losesTooMuch(source) ? await withRecord(host, source, fates[index]) : fates[index],
        ),
      ),
    );
  } catch (error) {
    host.log.warn({ error }, 'cannot read the records of replicas; none is offered');
    return [];
  }
}

const fateTimeoutMs = 2000;

/**
 * Returns the fate of the host `source`, or undefined if that host is online or its fate cannot be read in
 * time. The loss then counts until now. A start judges the replica again, with the fate
 * (`failover/start/takeReplica.ts`).
 */
function fateIfOffline(host: Host, source: string): Promise<HostFate | undefined> {
  const readFate = async (): Promise<HostFate | undefined> =>
    (await onlineMembers(host.engine)).includes(source) ? undefined : await fateSeenHere(host, source);
  return withTimeout(readFate(), fateTimeoutMs, { clock: host.clock }).catch(() => undefined);
}

/**
 * Adds the run record of `source` from the host that has its quorum disk. Only that record shows that nothing
 * was written since a clean shutdown, which may be hours ago after a stop of the site. Never rejects.
 */
async function withRecord(
  host: Host,
  source: string,
  fate: HostFate | undefined,
): Promise<HostFate | undefined> {
  if (fate === undefined || fate.record !== undefined) return fate;
  try {
    const holder = (await host.engine.state()).quorumDisks.find(({ home }) => home === source)?.mountedOn;
    if (typeof holder !== 'string') return fate;
    const { record } = await host.peers.call(holder, 'host.fate', { host: source }, { timeoutMs: 1000 });
    return { ...fate, record };
  } catch (error) {
    host.log.info({ error }, `cannot ask for the run record of ${source}`);
    return fate;
  }
}

interface LossInputs {
  /** The name of this host. */
  self: string;
  /** The renewals from each sender, by the name of the sender's host. */
  renewals: ReadonlyMap<string, Renewals>;
  copies: CopyRecord;
  settings: ReplicaSettings;
  now: Moment;
}

/** Reads the inputs once for all these replicas, because consoles ask every few seconds. */
async function readLossInputs(host: Host, replicas: readonly Held[]): Promise<LossInputs> {
  const renewals = new Map<string, Renewals>();
  for (const from of new Set(replicas.map((held) => held.from)))
    renewals.set(from, await readRenewals(host, from));
  return {
    self: await nodeNameOf(host),
    renewals,
    copies: await knownCopies(host),
    settings: await replicaSettings(host),
    now: await momentNow(host),
  };
}

/** Does the work of `judgeReplica`. The first obstacle that applies is returned. Pure. */
function judge(
  { self, renewals, copies, settings, now }: LossInputs,
  held: Held,
  fate?: HostFate,
): HeldReplica {
  const { uuid, name, vmware } = held;
  const from = vmware?.host ?? held.from;
  const replica = { uuid, name, from, ofVmware: vmware && (true as const), vmx: vmware?.vmx };
  if (!held.isReady) return { ...replica, obstacle: 'its replica there is not complete' };
  if (held.doubt !== undefined)
    return { ...replica, obstacle: `its replica there cannot be trusted. ${held.doubt.replace(/\.$/, '')}` };

  const moment = renewedMoment(held, renewals.get(held.from));
  const { at } = moment;
  if (generationIn(copies.get(uuid)) !== held.generation) {
    const obstacle =
      'its replica there is from before a restore, a move, a failover or a return to a snapshot';
    // An admin may still choose this earlier state, unless an order has taken it already.
    if (held.taken !== undefined) return { ...replica, obstacle };
    return { ...replica, at, earlierLossS: Math.ceil(timeBetween(moment, now) / 1000), obstacle };
  }

  const lastWrite = fate && lastPossibleWrite(fate, at);
  const lossS = Math.ceil(timeBetween(moment, now, lastWrite?.at) / 1000);

  // A clean shutdown of the VM's host must lose nothing. So that host records when it had stopped all VMs,
  // and for each VM the receiver that has the last writes. A failover starts the replica only there.
  const shutdown = fate?.record?.shutdown;
  const stoppedAt = shutdown?.stoppedAt;
  if (stoppedAt !== undefined) {
    const receivers = shutdown?.replicas;
    const hasStayedOff = lastWrite?.hasStayedOff === true;
    if (receivers?.[uuid] === self && hasStayedOff) return { ...replica, at, lossS: 0 };
    // A host of release 0.4.1 records no receivers, so the replica's own record has to decide.
    const seemsComplete = receivers === undefined && looksLikeLastPass(held, lossS);
    if (!seemsComplete)
      return {
        ...replica,
        at,
        lossS,
        obstacle: `its replica there may lack its last writes, and ${from} was only shut down`,
      };
  }

  // A VM that is no longer replicated has no wish, so a failover accepts no loss.
  const mostLossS = wishFor(settings, { uuid, from: vmware?.host })?.mostLossS ?? 0;
  const obstacle =
    lossS > mostLossS
      ? `its replica there would lose more than the limit of ${lossInWords(mostLossS)}`
      : undefined;
  return { ...replica, at, lossS, obstacle };
}

/**
 * In a clean shutdown, the last pass follows the stop of the VMs. A stop that is older than the replica by
 * more than this belongs to an earlier shutdown, and proves nothing.
 */
const lastPassWithinMs = 2 * minuteMs;

/**
 * Returns the latest time at which the VM's host can have written, or undefined if nothing proves that the
 * host has stopped. `replicaAt` is the time of the replica's state. The times in a fate are in whole seconds
 * and come from the clock of any member, so `clockErrorMs` is added. `hasStayedOff` is true after a clean
 * shutdown, unless a later heartbeat has shown running VMs.
 */
function lastPossibleWrite(
  { loss: hostLoss, record, heard = [] }: HostFate,
  replicaAt: number,
): { at: number; hasStayedOff: boolean } | undefined {
  const lastBeats = heard.flatMap(({ last }) => last ?? []);

  // After a clean shutdown, the host has written until it stopped its VMs.
  const stoppedAt = record?.shutdown?.stoppedAt;
  const wasShutDown = stoppedAt !== undefined;
  if (wasShutDown) {
    const isEarlierShutdown = stoppedAt < replicaAt - lastPassWithinMs;
    if (isEarlierShutdown) return undefined;
    const beatsWithRunningVms = lastBeats.map(({ at, vms }) => (vms > 0 ? at : 0));
    const offAt = Math.max(stoppedAt, replicaAt);
    const lastActiveAt = Math.max(offAt, ...beatsWithRunningVms);
    return { at: lastActiveAt + clockErrorMs, hasStayedOff: lastActiveAt === offAt };
  }

  // An isolated host writes until it is fenced, and longer if no SBD has reset it. So a fencing counts only
  // if an admin has confirmed it, or if neither the engine nor the heartbeats leave a doubt.
  const { state, fencedAt = 0, how, doubtful } = hostLoss;
  const isProved =
    how === confirmedByHand ||
    (doubtful !== true && ['stopped', 'none'].includes(heartbeatVerdictOf(heard).kind));
  const isFencedSinceReplica = state === 'fenced' && isProved && fencedAt >= replicaAt;
  if (!isFencedSinceReplica) return undefined;
  const lastSignAt = Math.max(fencedAt, record?.at ?? 0, ...lastBeats.map(({ at }) => at));
  return { at: lastSignAt + clockErrorMs, hasStayedOff: false };
}

/**
 * True if the replica seems to have the last writes before a clean shutdown of a host of release 0.4.1. The
 * last pass must be complete, and of a VM that was off and had no snapshots (`isAll`). The loss must be
 * small, because the sender of that release renews its replicas until the host is off.
 */
const looksLikeLastPass = ({ base }: Held, lossS: number): boolean =>
  base?.isAll === true && !base.isBehind && lossS <= 3 * shortestIntervalS;
