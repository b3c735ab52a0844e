import type { Heard } from '../../../contract/cluster/heartbeats.ts';
import type { HostFate, HostLoss, HostSurvey } from '../../../contract/host-api/survey.ts';
import { withTimeout } from '../../../util/time.ts';
import { confirmedByHand } from '../../adapters/linux/pacemaker/loss.ts';
import type { Host } from '../../host.ts';
import { configOf } from '../../host.ts';
import { diskOf } from '../quorum-disk/ownDisk.ts';
import { trustedRunRecord } from '../quorum-disk/runRecord.ts';
import { heartbeatVerdictOf } from './heartbeatVerdict.ts';
import { onlineMembers } from './members.ts';
import { needsPledges, pledgeHeard } from './pledges.ts';

/** Everything that any host knows about a host that may be lost. */
export interface Fate extends HostFate {
  /** The answer of the host itself. Undefined if it was not asked, or does not answer on any network. */
  answer?: HostSurvey | undefined;
}

export interface FateQuestion {
  /** The host's run record, if this host has its quorum disk. */
  record?: HostFate['record'];
  /** Accept a fencing even if it is in doubt. */
  trusting?: boolean;
  /** Ask the host even if it is a member. */
  members?: boolean;
}

/**
 * True if it is confirmed that none of the host's VMs runs there. Only then may they start elsewhere.
 *
 * Its heartbeats come first (`heartbeatVerdictOf`). While they say that it runs VMs, nothing else counts. If
 * they are `unarmed` or `unreadable`, a fencing counts only if an admin confirmed it, or the host has booted
 * since. Otherwise:
 *
 * | cluster engine | run record | the host itself | confirmed |
 * |---|---|---|---|
 * | member, or silent and unfenced | | | no |
 * | fenced, without doubt | | runs no VM, or is silent. Asked only if it has no heartbeat | yes |
 * | fenced, in doubt | | is silent | yes |
 * | left | says that all VMs were stopped for a shutdown | is silent | yes |
 * | left | does not say so | is silent | no |
 * | fenced in doubt, or left | | runs a VM, or its hypervisor does not answer | no |
 * | fenced in doubt, or left | says that all VMs were stopped for a shutdown | runs none | yes |
 * | fenced in doubt | is from an earlier boot | runs none | yes |
 * | left | is from an earlier boot | runs none, and has just booted | no: it is about to start them |
 * | left | is from an earlier boot | runs none, and its cluster engine has not started for minutes | yes |
 * | fenced in doubt, or left | is from this boot, or missing | runs none | no: an admin may be working there |
 */
export function runsNothing({ loss, record, answer, heard = [] }: Fate): boolean {
  if (loss.state === 'member' || loss.state === 'unfenced') return false;
  const { kind } = heartbeatVerdictOf(heard);
  if (kind === 'runs-vms') return false;
  const stopped = record?.shutdown?.stoppedAt !== undefined;
  const isUnproved = (kind === 'unarmed' || kind === 'unreadable') && loss.how !== confirmedByHand;
  const isFenced = loss.state === 'fenced' && !isUnproved;
  if (answer === undefined) return isFenced || stopped;
  if (answer.running.length > 0) return false;
  if (isFenced && !isInDoubt(loss, record)) return true;
  if (answer.defined === undefined) return false;
  if (stopped) return true;
  const booted = record !== undefined && answer.bootId !== undefined && answer.bootId !== record.bootId;
  return booted && (loss.state === 'fenced' || answer.rejoining !== true);
}

const heardOf = async (
  { heartbeats, pledgeOf }: Pick<World, 'heartbeats' | 'pledgeOf'>,
  name: string,
): Promise<Heard[]> => [
  ...(await heartbeats.heard()).filter(({ host }) => host === name),
  ...((await pledgeOf?.(name)) ?? []),
];

/** What this host knows about another one, for members that ask. */
export async function fateSeenHere(host: Host, name: string): Promise<HostFate> {
  const disk = await diskOf(host, name);
  const [loss, record, heard] = await Promise.all([
    host.engine.lossOf(name),
    disk === undefined ? undefined : trustedRunRecord(disk).catch(() => undefined),
    heardOf({ ...host, pledgeOf: (of) => pledgeHeard(host, of) }, name),
  ]);
  return { loss, record, heard };
}

/**
 * If a host is off, that shows after 2 to 3 s, when none of its addresses accepts a connection. A host that
 * is merely slow gets this long to answer.
 */
const hostMs = 10_000;
const memberMs = 3000;
/**
 * While a failover waits for a host, the host is asked again after a quarter of the time waited so far,
 * within these bounds.
 */
const againMs = { least: 2000, most: 30_000 };

type World = Pick<Host, 'clock' | 'engine' | 'peers' | 'heartbeats'> & {
  /** Hosts that have a serial cable to a third one. Only that one can hear them. */
  cabled?: ReadonlySet<string>;
  /** Only where hosts pledge. Another member may have a later one. */
  pledgeOf?: ((host: string) => Promise<Heard[]>) | undefined;
};

/** Finds out what happened to hosts, and caches the answers of others for some seconds. */
export class Fates {
  readonly #world: World;
  readonly #known = new Map<string, { about: string; since: number; at: number; fate: Promise<Fate> }>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Rejects if the cluster engine does not answer here. */
  async of(host: string, { record, trusting = false, members = false }: FateQuestion = {}): Promise<Fate> {
    const loss = await this.#world.engine.lossOf(host);
    const heard =
      loss.state === 'member' || (trusting && loss.state === 'fenced')
        ? undefined
        : await heardOf(this.#world, host);
    const { kind } = heartbeatVerdictOf(heard ?? []);
    const isDoubted = loss.state === 'fenced' && heard !== undefined;
    const isConfirmedByHeartbeat = kind === 'stopped' || kind === 'runs-none';
    const asks = {
      host:
        loss.state === 'left' ||
        (loss.state === 'member' && members) ||
        (isDoubted && (isInDoubt(loss, record) || !isConfirmedByHeartbeat)),
      members:
        isDoubted &&
        (kind === 'unreadable' ||
          kind === 'none' ||
          this.#world.pledgeOf !== undefined ||
          this.#world.cabled?.has(host) === true),
    };
    if (!asks.host && !asks.members) {
      this.#known.delete(host);
      return { loss, record, heard };
    }
    const now = this.#world.clock.elapsed();
    const about = JSON.stringify([loss.state, loss.fencedAt, record?.bootId, record?.shutdown, kind]);
    const known = this.#known.get(host);
    const same = known?.about === about ? known : undefined;
    const since = same?.since ?? now;
    const pauseMs = Math.min(againMs.most, Math.max(againMs.least, (now - since) / 4));
    const isFresh = same !== undefined && now - same.at < pauseMs;
    const asked = isFresh ? same.fate : this.#ask(host, { loss, record }, asks);
    if (!isFresh) this.#known.set(host, { about, since, at: now, fate: asked });
    const fate = await asked;
    // What this host hears is never taken from the cache, and may have changed while the others were asked.
    return { ...fate, heard: [...(await heardOf(this.#world, host)), ...(fate.heard ?? [])] };
  }

  /** `heard` of the result is what other members hear. */
  async #ask(
    host: string,
    { loss, record }: HostFate,
    asks: { host: boolean; members: boolean },
  ): Promise<Fate> {
    const { clock, peers } = this.#world;
    const timeoutMs = loss.state === 'member' ? memberMs : hostMs;
    const [answer, reports] = await Promise.all([
      asks.host
        ? withTimeout(peers.call(host, 'survey', {}, { timeoutMs }), timeoutMs, { clock }).catch(
            () => undefined,
          )
        : undefined,
      asks.members || loss.state === 'left' || (loss.state !== 'member' && record === undefined)
        ? this.#askMembers(host)
        : [],
    ]);
    const reportedFencing = reports.find((report) => report.loss.state === 'fenced')?.loss;
    return {
      loss: loss.state === 'left' ? (reportedFencing ?? loss) : loss,
      record: record ?? reports.find((report) => report.record !== undefined)?.record,
      answer: answer?.host === host ? answer : undefined,
      heard: reports.flatMap(({ heard = [] }) => heard),
    };
  }

  /**
   * A member that was up when the host was lost knows whether it was fenced. This host may have booted later.
   */
  async #askMembers(host: string): Promise<HostFate[]> {
    const { clock, engine, peers } = this.#world;
    const members = await onlineMembers(engine);
    const answers = await Promise.allSettled(
      members.map((name) =>
        withTimeout(peers.call(name, 'host.fate', { host }, { timeoutMs: memberMs }), memberMs, { clock }),
      ),
    );
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  }
}

/**
 * True if the fencing is doubtful. If the run record is newer than the fencing, the host was alive after it.
 */
const isInDoubt = ({ state, doubtful, fencedAt = 0 }: HostLoss, record: HostFate['record']): boolean =>
  state === 'fenced' && (doubtful === true || (record?.at ?? 0) > fencedAt);

export async function fatesOf(host: Host): Promise<Fates> {
  const { nodeName, serialCables = [] } = await configOf(host);
  const elsewhere = serialCables.filter((ends) => ends.every((end) => end.host !== nodeName));
  return new Fates({
    ...host,
    pledgeOf: needsPledges(await host.config()) ? (of) => pledgeHeard(host, of) : undefined,
    cabled: new Set(elsewhere.flat().map((end) => end.host)),
  });
}

/** Those of these silent hosts that are not confirmed to run nothing. All of them while the engine does not answer. */
export async function mayRunVms(host: Host, silent: readonly string[]): Promise<string[]> {
  if (silent.length === 0) return [];
  const fates = await fatesOf(host);
  const areOff = await Promise.all(silent.map((name) => fates.of(name).then(runsNothing, () => false)));
  return silent.filter((_, index) => areOff[index] !== true);
}
