import { stoppedAfterMs } from '../../../../contract/cluster/heartbeats.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Finding } from '../../../../contract/finding.ts';
import type { HostLoss } from '../../../../contract/host-api/survey.ts';
import { firstOf } from '../../../../util/words.ts';
import type { HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import { awayOnly } from '../../../cluster/quorum-disk/movedVms.ts';
import type { RunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { type Fate, runsNothing } from '../../../cluster/survey/fates.ts';
import { heartbeatVerdictOf, heartbeatVerdictText } from '../../../cluster/survey/heartbeatVerdict.ts';
import type { FailoverWorld } from '../model/deps.ts';
import * as problems from '../model/problems.ts';

/** A home whose quorum disk is mounted here, and whose VMs may be restarted now. */
export interface ReadyHome {
  disk: HomeDisk;
  loss: HostLoss;
  /** When its disk was first seen mounted here, in Unix milliseconds. */
  mountedAt: number;
  /** Set if the home is up: the uuids of the VMs that run there, or that someone shut down there. */
  settled?: ReadonlySet<string> | undefined;
}

/** What `HomeWatch` remembers about a home between two polls. */
interface Watched {
  /** When the home's disk was first seen mounted here, in Unix milliseconds. */
  since: number;
  /** The same moment in monotonic time. */
  seenAt: number;
  /** True once the home's failover has begun. */
  done: boolean;
  /** If the home is up, these are the uuids of its VMs that should run and do not, as of the last poll. */
  lacking: readonly string[];
  /** The VMs of `lacking` that a failover already handles. */
  begun: readonly string[];
  /** A sentence for the record, set once the home was found to be cut off, but alive. */
  wasAlive?: string;
}

/**
 * Decides whether the VMs of a home host may start here, or what they wait for. `fate` is what the hosts know
 * about the home, and `stored` is its run record. `leavesDown` is true if the policy leaves the VMs of a host
 * down after its clean shutdown.
 */
function judgeHome(
  home: string,
  fate: Fate,
  stored: RunRecord | undefined,
  leavesDown: boolean,
): { ready: true } | { ready: false; finding: Finding } {
  const { record } = fate;
  const wait = (finding: Finding) => ({ ready: false as const, finding });
  if (!runsNothing(fate)) return wait(namingVms(whyNotConfirmed(home, fate), stored));
  return record?.shutdown !== undefined && leavesDown ? wait(problems.leftByPolicy(home)) : { ready: true };
}

/**
 * Adds the names of the home's VMs to a finding. Nobody sees when these VMs stop, so the problem names them
 * for as long as it lasts.
 */
function namingVms(finding: Finding, record: RunRecord | undefined): Finding {
  const names = record?.vms.map(({ name }) => name) ?? [];
  return names.length === 0
    ? finding
    : { ...finding, cause: `${finding.cause} This affects ${firstOf(names, 10)}.` };
}

/**
 * Says why the home is not confirmed to run nothing. `answer` is the home's own survey, if it still answers.
 */
function whyNotConfirmed(home: string, { loss, answer, heard = [] }: Fate): Finding {
  if (loss.state === 'unfenced') return problems.waitingForFencing(home);
  const heartbeat = heartbeatVerdictOf(heard);
  if (answer === undefined && heartbeat.kind === 'runs-vms')
    return problems.cutOffButAlive(home, heartbeat.by);
  if (answer === undefined && heartbeat.kind !== 'none' && loss.state === 'fenced')
    return problems.fencingUnproved(home, heartbeat.by);
  return problems.waitingForConfirmation(home, answer?.running.length);
}

/** A host that shuts down stays a member for some seconds. Report it only after this time. */
const leavingMs = 30_000;

/**
 * The result of checking one home. If `loss` is set, the home's VMs may start. If neither `loss` nor
 * `finding` is set, there is nothing to report yet.
 */
interface Judged {
  loss?: HostLoss;
  settled?: ReadonlySet<string>;
  finding?: Finding;
}

/** Watches the homes whose quorum disks are mounted here, and finds out whose VMs may be restarted. */
export class HomeWatch {
  readonly #world: FailoverWorld;
  readonly #known = new Map<HomeDisk, Watched>();
  #problems: Finding[] = [];
  #waiting = 0;

  constructor(world: FailoverWorld) {
    this.#world = world;
  }

  /** What the VMs wait for, as of the last poll. */
  get problems(): readonly Finding[] {
    return this.#problems;
  }

  /** The number of homes whose disks are here and that are neither ready nor done, as of the last poll. */
  get waiting(): number {
    return this.#waiting;
  }

  /**
   * Call this once the failover of a home has begun. The home becomes ready again only after `again`, or if
   * it was up and then fails or lacks other VMs.
   */
  done({ disk, loss }: ReadyHome): void {
    const known = this.#known.get(disk);
    if (known === undefined) return;
    // A home that is up stays watched, because more of its VMs may go down.
    if (loss.state === 'member') known.begun = known.lacking;
    else known.done = true;
  }

  /** Undoes `done`, so that the next poll checks the home again. */
  again({ disk }: ReadyHome): void {
    const known = this.#known.get(disk);
    if (known !== undefined) Object.assign(known, { done: false, begun: [] });
  }

  /**
   * Returns the homes whose VMs may start now. A home that cannot be checked does not make this reject: it is
   * reported as a problem, and checked again at the next poll.
   */
  async poll(): Promise<ReadyHome[]> {
    const { clock } = this.#world;
    const disks = await this.#world.awayDisks();
    for (const disk of this.#known.keys()) if (!disks.includes(disk)) this.#known.delete(disk);
    const ready: ReadyHome[] = [];
    const found: Finding[] = [];
    let waiting = 0;
    const judged = await Promise.all(
      disks.map(async (disk) => {
        const known = this.#known.get(disk) ?? {
          since: clock.now(),
          seenAt: clock.elapsed(),
          done: false,
          lacking: [],
          begun: [],
        };
        this.#known.set(disk, known);
        return known.done ? [] : [{ disk, known, ...(await this.#judge(disk, known)) }];
      }),
    );
    for (const { disk, known, loss, settled, finding } of judged.flat()) {
      if (finding !== undefined) found.push(finding);
      if (loss === undefined) waiting++;
      else ready.push({ disk, loss, mountedAt: known.since, settled });
    }
    this.#problems = found;
    this.#waiting = waiting;
    return ready;
  }

  /**
   * Checks a home that is up, but does not get its quorum disk. Such a home does not start its VMs, because
   * it needs the disk to know them. If the home reports that a VM does not run there, and no one shut the VM
   * down, it is started like a VM of a host that is off: on the home or elsewhere.
   */
  async #judgeLiving(
    disk: HomeDisk,
    known: Watched,
    { record, answer }: { record: RunRecord | undefined; answer: Fate['answer'] },
  ): Promise<Judged> {
    // There is no `defined` if the home or its libvirt does not answer.
    if (answer?.defined === undefined) return { finding: problems.homeIsSilent(disk.home) };
    // The home may be about to get its disk.
    if (answer.rejoining === true) return { finding: problems.waitingForRejoin(disk.home) };
    const settled = new Set([...answer.running.map(({ uuid }) => uuid), ...(answer.shutDown ?? [])]);
    // If the list cannot be read, too many VMs count as lacking. That starts none of them: `readHome` reads
    // the list again before any start, and rejects if it cannot.
    const moved = new Set(awayOnly(await disk.moved().catch(() => [])).map(({ uuid }) => uuid));
    known.lacking = (record?.vms ?? [])
      .map(({ uuid }) => uuid)
      .filter((uuid) => !settled.has(uuid) && !moved.has(uuid));
    known.begun = known.begun.filter((uuid) => known.lacking.includes(uuid));
    // `begun` is a part of `lacking`, so equal lengths mean that no further VM needs a start.
    if (known.lacking.length === known.begun.length) return { finding: problems.homeIsAlive(disk.home) };
    return { loss: { state: 'member', how: 'it is up, but does not get its quorum disk' }, settled };
  }

  /**
   * Checks one home by its run record and its fate. An old run record, of which the cluster knows a newer
   * one, starts nothing.
   */
  async #judge(disk: HomeDisk, known: Watched): Promise<Judged> {
    const { clock } = this.#world;
    let record: RunRecord | undefined;
    let isOld = false;
    try {
      const found = await disk.runRecord();
      isOld = found.state === 'old';
      record = found.state === 'good' ? found.value : undefined;
    } catch (error) {
      return { finding: problems.diskUnreadable(disk.home, toErrorInfo(error).message) };
    }
    let fate: Fate;
    const mayBeLeaving = clock.elapsed() - known.seenAt < leavingMs;
    try {
      // `members` has the home asked what it runs even if it is still a member.
      fate = await this.#world.fates.of(disk.home, { record, members: !mayBeLeaving });
    } catch (error) {
      const { message } = toErrorInfo(error);
      return { finding: { ...problems.waitingForFencing(disk.home), cause: message } };
    }
    if (fate.loss.state === 'member') {
      if (mayBeLeaving) return {};
      return isOld
        ? { finding: problems.waitingForDisk(disk.home) }
        : await this.#judgeLiving(disk, known, { record, answer: fate.answer });
    }
    const leavesDown = (await this.#world.policy()).policy.failover.hostShutdown === 'leave';
    const verdict = judgeHome(disk.home, fate, record, leavesDown);
    if (!verdict.ready) {
      // For some seconds, the heartbeat of a host that has just died looks like that of a living host.
      const isSure = clock.elapsed() - known.seenAt > 2 * stoppedAfterMs;
      if (isSure && verdict.finding.id === 'failover-host-alive')
        known.wasAlive = `${disk.home} was cut off from the network, but alive.`;
      return { finding: verdict.finding };
    }
    if (isOld) return { finding: problems.waitingForDisk(disk.home) };
    // These sentences tell the admin, in the record, what the home's heartbeats showed.
    const seen = [known.wasAlive, heartbeatVerdictText(heartbeatVerdictOf(fate.heard ?? []))]
      .filter(Boolean)
      .join(' ');
    return { loss: { ...fate.loss, seen } };
  }
}
