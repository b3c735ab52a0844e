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

/* How old a replica is, and what a start from it loses. Whatever is in doubt counts as lost. */

export async function momentNow({ clock, machine }: Host): Promise<Moment> {
  const at = clock.now();
  const { bootId, bootedAt } = await machine.identity();
  return { at, bootId, bootedAt };
}

/**
 * The allowance for errors of clocks, which is added to a loss. The time of a boot is known to about a
 * second, so only a larger change of it shows that the clock was set.
 */
const clockErrorMs = 2000;
/** Stands for an age that cannot be calculated. It is more than any loss limit. */
const unknownMs = 365 * dayMs;

/**
 * Returns the milliseconds from `then` until `end`, a time that the clock showed at some point up to `now`.
 * If the clock was set in between, `end` may be from before or after that, so the time counts until `now`,
 * corrected by the step. If `then` lies in the future, the age is unknown. Pure.
 */
export function timeBetween(then: Moment, now: Moment, end = now.at): number {
  // Within one boot, the time of that boot shifts by as much as the clock was set.
  const step = then.bootId === now.bootId ? now.bootedAt - then.bootedAt : 0;
  if (Math.abs(step) > clockErrorMs) return now.at - then.at - step + clockErrorMs;
  return then.at > now.at + clockErrorMs ? unknownMs : Math.max(0, Math.min(end, now.at) - then.at);
}

/**
 * Renewals, by the UUID of the VM. Each says that the VM wrote nothing from `pass` until `moment`, so its
 * replica is as new as that moment. They change every few seconds, so they are kept only in memory (`/run`).
 */
const renewalsSchema = z.record(z.string(), z.object({ pass: z.string(), moment: momentSchema }));
export type Renewals = z.infer<typeof renewalsSchema>;

export const replicasRunPath = (host: Host, name: string): string => join(host.paths.run, 'replicas', name);

export const readRenewals = async (host: Host, from: string): Promise<Renewals> =>
  (await readJsonIfExists(replicasRunPath(host, `from-${from}.json`), renewalsSchema)) ?? {};

export const writeRenewals = (host: Host, from: string, renewals: Renewals): Promise<void> =>
  writeUntilReboot(replicasRunPath(host, `from-${from}.json`), JSON.stringify(renewals));

const latestOf = ({ uuid, pass, moment }: Held, renewals: Renewals = {}): Moment =>
  renewals[uuid]?.pass === pass ? renewals[uuid].moment : moment;

/**
 * Returns the moment up to which the replica has all writes: that of its last pass, or of a later renewal.
 */
export const momentOf = async (host: Host, held: Held): Promise<Moment> =>
  latestOf(held, await readRenewals(host, held.from));

/**
 * Returns the latest time at which the VM's host can have written, or undefined if nothing proves that it has
 * stopped. `since` is the time of the replica's state.
 *
 * An isolated host keeps writing until it is fenced, and longer if no SBD has reset it. The times in a fate
 * are in whole seconds and come from the clock of any member, so `clockErrorMs` is added.
 *
 * The fate is what a member knows of the VM's host: `loss` is the engine's view, `record` comes from its run
 * record, and `heard` has its heartbeats, each with the number of VMs that ran at the last beat.
 */
function lastWriteOf({ loss, record, heard = [] }: HostFate, since: number): number | undefined {
  const { stoppedAt } = record?.shutdown ?? {};
  const beats = heard.flatMap(({ last }) => last ?? []);
  // A last pass follows a clean shutdown, so the stop may be a little older than the replica. A stop long
  // before the pass belongs to an earlier shutdown, and proves nothing.
  if (stoppedAt !== undefined)
    return stoppedAt < since - 2 * minuteMs
      ? undefined
      : Math.max(stoppedAt, since, ...beats.map(({ at, vms }) => (vms > 0 ? at : 0))) + clockErrorMs;
  const { state, fencedAt = 0, how, doubtful } = loss;
  // A fencing counts if an admin has confirmed it, or if neither the engine nor the verdict of the heartbeats
  // leaves a doubt.
  const isProved =
    how === confirmedByHand ||
    (doubtful !== true && ['stopped', 'none'].includes(heartbeatVerdictOf(heard).kind));
  return state === 'fenced' && isProved && fencedAt >= since
    ? Math.max(fencedAt, record?.at ?? 0, ...beats.map(({ at }) => at)) + clockErrorMs
    : undefined;
}

/**
 * Reads what is needed to judge these replicas. Consoles ask every few seconds, so it is read once for all of
 * them.
 */
async function readLossInputs(host: Host, all: readonly Held[]): Promise<LossInputs> {
  const renewals = new Map<string, Renewals>();
  for (const from of new Set(all.map((held) => held.from)))
    renewals.set(from, await readRenewals(host, from));
  return {
    self: await nodeNameOf(host),
    renewals,
    copies: await knownCopies(host),
    settings: await replicaSettings(host),
    now: await momentNow(host),
  };
}

interface LossInputs {
  self: string;
  renewals: ReadonlyMap<string, Renewals>;
  copies: CopyRecord;
  settings: ReplicaSettings;
  now: Moment;
}

/**
 * Returns what a start from this replica would lose, and why a failover must not start it, if so. `fate` is
 * what is known of the VM's host. Without it, the loss is that of a power cut now.
 */
export const judgeReplica = async (host: Host, held: Held, fate?: HostFate): Promise<HeldReplica> =>
  judged(await readLossInputs(host, [held]), held, fate);

function judged(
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
  const moment = latestOf(held, renewals.get(held.from));
  const { at } = moment;
  if (generationIn(copies.get(uuid)) !== held.generation)
    return {
      ...replica,
      // An admin may still choose this earlier state, unless an order has taken it already.
      ...(held.taken === undefined && { at, earlierLossS: Math.ceil(timeBetween(moment, now) / 1000) }),
      obstacle: 'its replica there is from before a restore, a move, a failover or a return to a snapshot',
    };
  const lastWrite = fate && lastWriteOf(fate, at);
  const lossS = Math.ceil(timeBetween(moment, now, lastWrite) / 1000);
  // A clean shutdown must lose nothing. The VM's host records which replicas have its last writes, and a
  // failover starts only those.
  // `stoppedAt` is when that shutdown had stopped all VMs. `replicas` names the receivers of those replicas.
  const { stoppedAt, replicas } = fate?.record?.shutdown ?? {};
  if (stoppedAt !== undefined) {
    // This is false if the stop was an earlier one, or if a later heartbeat has shown running VMs.
    const hasStayedOff = lastWrite === Math.max(stoppedAt, at) + clockErrorMs;
    if (replicas?.[uuid] === self && hasStayedOff) return { ...replica, at, lossS: 0 };
    if (replicas !== undefined || !looksLikeLastPass(held, lossS))
      return {
        ...replica,
        at,
        lossS,
        obstacle: `its replica there may lack its last writes, and ${from} was only shut down`,
      };
  }
  // A VM that is no longer replicated has no wish, so a failover accepts no loss.
  const { mostLossS = 0 } = wishFor(settings, { uuid, from: vmware?.host }) ?? {};
  const obstacle =
    lossS > mostLossS
      ? `its replica there would lose more than the limit of ${lossInWords(mostLossS)}`
      : undefined;
  return { ...replica, at, lossS, obstacle };
}

/**
 * True if the replica seems to have the last writes before a clean shutdown. A host of release 0.4.1 does not
 * record which replicas have them, but its sender renews the replicas until the host is off.
 * `isAll` says that the VM was off at the last pass, and had no snapshots.
 */
const looksLikeLastPass = ({ base }: Held, lossS: number): boolean =>
  base?.isAll === true && !base.isBehind && lossS <= 3 * shortestIntervalS;

/**
 * Returns the seconds of writes that a VM on ESXi loses if it starts from its state at `then`. The loss
 * counts until `fencedAt`. If that is absent or older than the replica, it counts until now. Pure.
 */
export const lossUntil = (then: Moment, now: Moment, fencedAt = 0): number =>
  Math.ceil((timeBetween(then, now, fencedAt >= then.at ? fencedAt : undefined) + clockErrorMs) / 1000);

/**
 * Judges all replicas that this host stores, without asking another host. Never rejects: a survey must not
 * fail because the system disk is broken.
 */
export async function judgeReplicas(host: Host): Promise<HeldReplica[]> {
  const fateOf = async (from: string): Promise<HostFate | undefined> =>
    (await onlineMembers(host.engine)).includes(from) ? undefined : await fateSeenHere(host, from);
  try {
    const all = await heldReplicas.all(host);
    if (all.length === 0) return [];
    // Only a Linux host has a fate. For a VM on ESXi, `from` names the keeper, not the VM's host.
    const sources = [...new Set(all.flatMap(({ from, vmware }) => (vmware === undefined ? from : [])))];
    // If a fate cannot be read in time, the loss counts until now. A start judges the replica again, with the
    // fate (`failover/start/takeReplica.ts`).
    const fates = await Promise.all(
      sources.map((from) => withTimeout(fateOf(from), 2000, { clock: host.clock }).catch(() => undefined)),
    );
    const inputs = await readLossInputs(host, all);
    return all.map((held) =>
      judged(inputs, held, held.vmware === undefined ? fates[sources.indexOf(held.from)] : undefined),
    );
  } catch (error) {
    host.log.warn({ error }, 'cannot read the records of replicas; none is offered');
    return [];
  }
}
