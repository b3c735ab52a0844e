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
import { type CopyRecord } from '../copies/entry.ts';
import { knownCopies } from '../copies/store.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { confirmedByHand } from '../linux/pacemaker/loss.ts';
import { fateSeenHere } from '../survey/fates.ts';
import { onlineMembers } from '../survey/members.ts';
import { witnessOf } from '../survey/witness.ts';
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

/** The time of a boot is known to about a second. */
const stepMs = 2000;
/** For an age that cannot be told. More than any limit. */
const unknownMs = 365 * dayMs;

/** Milliseconds from `then` until `end`, which the clock showed at some time up to `now`. Pure. */
export function timeBetween(then: Moment, now: Moment, end = now.at): number {
  const step = then.bootId === now.bootId ? now.bootedAt - then.bootedAt : 0;
  if (Math.abs(step) > stepMs) return now.at - then.at - step + stepMs;
  return then.at > now.at + stepMs ? unknownMs : Math.max(0, Math.min(end, now.at) - then.at);
}

/** By UUID: the VM had written nothing since that pass. Only in memory, since it changes every few seconds. */
const renewalsSchema = z.record(z.string(), z.object({ pass: z.string(), moment: momentSchema }));
export type Renewals = z.infer<typeof renewalsSchema>;

export const replicasRunPath = (host: Host, name: string): string => join(host.paths.run, 'replicas', name);

export const readRenewals = async (host: Host, from: string): Promise<Renewals> =>
  (await readJsonIfExists(replicasRunPath(host, `from-${from}.json`), renewalsSchema)) ?? {};

export const writeRenewals = (host: Host, from: string, renewals: Renewals): Promise<void> =>
  writeUntilReboot(replicasRunPath(host, `from-${from}.json`), JSON.stringify(renewals));

const latestOf = ({ uuid, pass, moment }: Held, renewals: Renewals = {}): Moment =>
  renewals[uuid]?.pass === pass ? renewals[uuid].moment : moment;

export const momentOf = async (host: Host, held: Held): Promise<Moment> =>
  latestOf(held, await readRenewals(host, held.from));

/** An isolated host writes on until it is fenced, and longer if no SBD has reset it. Times are in whole seconds, by the clock of any member. */
function lastWriteOf({ loss, record, heard = [] }: HostFate, since: number): number | undefined {
  const { stoppedAt } = record?.shutdown ?? {};
  const beats = heard.flatMap(({ last }) => last ?? []);
  // A last pass follows a clean shutdown. A stop long before the pass is an earlier one.
  if (stoppedAt !== undefined)
    return stoppedAt < since - 2 * minuteMs
      ? undefined
      : Math.max(stoppedAt, since, ...beats.map(({ at, vms }) => (vms > 0 ? at : 0))) + stepMs;
  const { state, fencedAt = 0, how, doubtful } = loss;
  const isProved =
    how === confirmedByHand || (doubtful !== true && ['stopped', 'none'].includes(witnessOf(heard).kind));
  return state === 'fenced' && isProved && fencedAt >= since
    ? Math.max(fencedAt, record?.at ?? 0, ...beats.map(({ at }) => at)) + stepMs
    : undefined;
}

/** What all replicas of a host are judged by. Consoles ask every few seconds, so it is read once. */
async function groundsOf(host: Host, all: readonly Held[]): Promise<Grounds> {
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

interface Grounds {
  self: string;
  renewals: ReadonlyMap<string, Renewals>;
  copies: CopyRecord;
  settings: ReplicaSettings;
  now: Moment;
}

/** `fate`: of its source. Without it, the loss is that of a power cut now. */
export const judgeReplica = async (host: Host, held: Held, fate?: HostFate): Promise<HeldReplica> =>
  judged(await groundsOf(host, [held]), held, fate);

function judged(
  { self, renewals, copies, settings, now }: Grounds,
  held: Held,
  fate?: HostFate,
): HeldReplica {
  const { uuid, name, vmware } = held;
  const from = vmware?.host ?? held.from;
  const of = { uuid, name, from, ofVmware: vmware && (true as const), vmx: vmware?.vmx };
  if (!held.isReady) return { ...of, obstacle: 'its replica there is not complete' };
  if (held.doubt !== undefined)
    return { ...of, obstacle: `its replica there cannot be trusted. ${held.doubt.replace(/\.$/, '')}` };
  const moment = latestOf(held, renewals.get(held.from));
  const { at } = moment;
  if (generationIn(copies.get(uuid)) !== held.generation)
    return {
      ...of,
      ...(held.taken === undefined && { at, earlierLossS: Math.ceil(timeBetween(moment, now) / 1000) }),
      obstacle: 'its replica there is from before a restore, a move, a failover or a return to a snapshot',
    };
  const lastWrite = fate && lastWriteOf(fate, at);
  const lossS = Math.ceil(timeBetween(moment, now, lastWrite) / 1000);
  // A clean shutdown loses nothing: the host says which replicas have got its last writes, and only those start.
  const { stoppedAt, replicas } = fate?.record?.shutdown ?? {};
  if (stoppedAt !== undefined) {
    const hasStayedOff = lastWrite === Math.max(stoppedAt, at) + stepMs;
    if (replicas?.[uuid] === self && hasStayedOff) return { ...of, at, lossS: 0 };
    if (replicas !== undefined || !looksLikeLastPass(held, lossS))
      return {
        ...of,
        at,
        lossS,
        obstacle: `its replica there may lack its last writes, and ${from} was only shut down`,
      };
  }
  const { mostLossS = 0 } = wishFor(settings, { uuid, from: vmware?.host }) ?? {};
  const obstacle =
    lossS > mostLossS
      ? `its replica there would lose more than the limit of ${lossInWords(mostLossS)}`
      : undefined;
  return { ...of, at, lossS, obstacle };
}

/** Release 0.4.1 does not say so, but its sender renews the replicas until its host is off. */
const looksLikeLastPass = ({ base }: Held, lossS: number): boolean =>
  base?.isAll === true && !base.isBehind && lossS <= 3 * shortestIntervalS;

/** Of a VM on ESXi, in seconds. Without `fencedAt`, or if that is older than the replica, it counts until now. Pure. */
export const lossUntil = (then: Moment, now: Moment, fencedAt = 0): number =>
  Math.ceil((timeBetween(then, now, fencedAt >= then.at ? fencedAt : undefined) + stepMs) / 1000);

/** Asks no other host. Never rejects: a survey must not fail for a broken system disk. */
export async function judgeReplicas(host: Host): Promise<HeldReplica[]> {
  const fateOf = async (from: string): Promise<HostFate | undefined> =>
    (await onlineMembers(host.engine)).includes(from) ? undefined : await fateSeenHere(host, from);
  try {
    const all = await heldReplicas.all(host);
    if (all.length === 0) return [];
    const sources = [...new Set(all.flatMap(({ from, vmware }) => (vmware === undefined ? from : [])))];
    const fates = await Promise.all(
      sources.map((from) => withTimeout(fateOf(from), 2000, { clock: host.clock }).catch(() => undefined)),
    );
    const grounds = await groundsOf(host, all);
    return all.map((held) =>
      judged(grounds, held, held.vmware === undefined ? fates[sources.indexOf(held.from)] : undefined),
    );
  } catch (error) {
    host.log.warn({ error }, 'cannot read the records of replicas; none is offered');
    return [];
  }
}
