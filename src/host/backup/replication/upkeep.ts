import { toErrorInfo } from '../../../contract/errors.ts';
import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import { wishFor } from '../../../contract/vm/replicas.ts';
import { oneAtATime } from '../../../util/queue.ts';
import { explained } from '../../adapters/linux/libvirt/explained.ts';
import type { StatusFile } from '../../cluster/run-files/statusFile.ts';
import { nodeNameOf } from '../../host.ts';
import { disksLock, givingWay, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { type Held, heldReplicas, type OldSet, oldDisks, replicaSources } from '../../replicas/records.ts';
import { isGivenUp, replicaSettings } from '../../replicas/settings.ts';
import { type Untidy, untidyFile } from '../../replicas/status.ts';
import { isReplaced, logTrouble, unusedMs } from '../../replicas/unneeded.ts';
import { standingOf } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { removeOldLogs } from '../targets/replica/datastoreStore.ts';
import { doubtAbout, withDoubtRecorded } from '../targets/replica/proof.ts';
import { deleteReplica, imagePathOf, mustReachDiskOf } from '../targets/replica/replicaFiles.ts';
import { localStore } from '../targets/replica/store.ts';
import { settleDeparture } from './departure.ts';
import { retireCopy } from './oldCopies.ts';
import { tendOldDisks } from './oldDisks.ts';
import { settleReplica } from './placing.ts';
import { type Replicating } from './ports.ts';

/**
 * A chore is reported once it has failed this many times in a row. By then a libvirt that restarts is back,
 * and a QEMU that was still ending is gone.
 */
const failuresToReport = 3;
/** How long a chore waits for the lock of a VM's disks, before it is left for the next try. */
const disksLockWaitS = 5;

/** One piece of tidying up. */
interface Chore {
  /** Identifies the chore from one call of `startDueChores` to the next. */
  key: string;
  /** The name of the VM. */
  name: string;
  work: () => Promise<void>;
}

/**
 * Finishes what failovers and moves have left, checks the replicas on this host, and deletes those that
 * nobody needs. The sender calls `startDueChores` every few seconds. Each call derives the chores anew from
 * the records, so a chore that has failed is tried again. Failures that last are published in a status file.
 */
export class ReplicaUpkeep {
  readonly #platform: Replicating;
  readonly #signal: AbortSignal;
  readonly #statusFile: StatusFile<Untidy[]>;
  /** The keys of the work that is in progress. */
  readonly #running = new Set<string>();
  /** The chores whose last try has failed, by their keys. */
  readonly #failed = new Map<string, Untidy & { times: number }>();
  /**
   * When the other hosts were last asked whether a replica or old disks are still needed, by the key of that
   * chore.
   */
  readonly #askedAt = new Map<string, number>();
  /** Seeding a replica from old disks copies whole disks, so only one seed is made at a time. */
  readonly #inTurn = oneAtATime();

  constructor(platform: Replicating, signal: AbortSignal) {
    this.#platform = platform;
    this.#signal = signal;
    this.#statusFile = untidyFile(platform.host);
  }

  /** Starts all chores that are due, and waits for none of them, because a seed may take hours. */
  startDueChores(): void {
    this.#startUnlessRunning('logs', () => removeOldLogs(this.#platform));
    this.#startUnlessRunning('proofs', () => this.#checkImages());
    this.#startUnlessRunning('chores', () => this.#startVmChores());
  }

  async #startVmChores(): Promise<void> {
    const chores = [
      ...(await departureChores(this.#platform)),
      ...(await this.#oldDiskChores()),
      ...(await this.#replicaChores()),
    ];
    // The failure of a chore that is no longer due is forgotten.
    for (const key of this.#failed.keys())
      if (!chores.some((chore) => chore.key === key)) this.#failed.delete(key);
    for (const chore of chores) this.#startUnlessRunning(chore.key, () => this.#attempt(chore));
    const lasting = [...this.#failed.values()].filter(({ times }) => times >= failuresToReport);
    // One error is shown for each VM, even if several of its chores fail.
    const errorsByVm = new Map(lasting.map(({ name, error }) => [name, { name, error }]));
    await this.#statusFile.show([...errorsByVm.values()]);
  }

  /** Does a chore, and counts its failures. A chore that has to wait or is cancelled has not failed. */
  async #attempt({ key, name, work }: Chore): Promise<void> {
    try {
      await work();
      this.#failed.delete(key);
    } catch (thrown) {
      const error = toErrorInfo(explained(thrown));
      if (!['busy', 'cancelled'].includes(error.kind))
        this.#failed.set(key, { name, error, times: (this.#failed.get(key)?.times ?? 0) + 1 });
      throw thrown;
    }
  }

  /**
   * Checks the images of each replica that is ready, and records any doubt about them. The agent judges
   * replicas by their records alone, since storage may hang, so it knows only the doubts that are recorded.
   */
  async #checkImages(): Promise<void> {
    const store = localStore(this.#platform);
    const isReadyAndFree = (held: Held | undefined): held is Held =>
      held?.isReady === true && held.taken === undefined;
    for (const listed of (await heldReplicas.all(store.host)).filter(isReadyAndFree)) {
      // A doubt says why the images do not match their stamps. The lock is taken only if that has changed.
      if ((await doubtAbout(store, listed)) === listed.doubt) continue;
      await this.#underReplicaLock(listed.uuid, async () => {
        const held = await store.read(listed.uuid);
        if (isReadyAndFree(held)) await withDoubtRecorded(store, held);
      }).catch(logTrouble(store.host));
    }
  }

  /** Returns a chore for each VM that has a set of old disks that is due. */
  async #oldDiskChores(): Promise<Chore[]> {
    const chores: Chore[] = [];
    for (const { uuid, name, sets } of await oldDisks.all(this.#platform.host)) {
      const key = `old disks ${uuid}`;
      const reason = sets.map((set) => this.#whyDue(set, key)).find((each) => each !== undefined);
      if (reason === undefined) continue;
      if (reason === 'ask-again') this.#noteAsking(key);
      const work = (): Promise<void> =>
        this.#inTurn(() =>
          this.#underReplicaLock(uuid, (signal) => tendOldDisks(this.#platform, uuid, signal)),
        );
      chores.push({ key, name, work });
    }
    return chores;
  }

  /** Says why a set of old disks needs the chore with this key now, or returns undefined if it does not. */
  #whyDue(set: OldSet, key: string): 'to-seed' | 'being-taken' | 'expired' | 'ask-again' | undefined {
    if (set.isSeed) return 'to-seed';
    if (set.takenAs !== undefined) return 'being-taken';
    const hasExpired = this.#platform.host.clock.now() > set.until;
    if (!hasExpired) return undefined;
    if (set.keptBecause === undefined) return 'expired';
    // An earlier chore has found a reason to keep the expired set. That reason is checked now and then.
    return this.#mayAskAgain(key) ? 'ask-again' : undefined;
  }

  /**
   * Returns the chores for the replicas on this host: to settle one that was being taken, and to delete one
   * whose VM is no longer replicated or that another has replaced.
   */
  async #replicaChores(): Promise<Chore[]> {
    const platform = this.#platform;
    const { host } = platform;
    const settings = await replicaSettings(host);
    const chores: Chore[] = [];
    for (const held of await heldReplicas.all(host)) {
      const { uuid, name, vmware } = held;
      const key = `replica ${uuid}`;
      const isReplicated = wishFor(settings, { uuid, from: vmware?.host }) !== undefined;
      if (held.taken !== undefined) {
        const work = (): Promise<void> => this.#underReplicaLock(uuid, () => settleReplica(platform, uuid));
        chores.push({ key, name, work });
      } else if (!isReplicated) {
        chores.push({ key, name, work: () => this.#deleteIfGivenUp(held) });
      } else if (this.#mayAskAgain(key)) {
        this.#noteAsking(key);
        chores.push({ key, name, work: () => this.#deleteIfReplaced(held) });
      }
    }
    return chores;
  }

  /**
   * Deletes a replica if an admin has ended the replication. Its record is deleted even if the disk of an
   * image is not mounted.
   */
  async #deleteIfGivenUp(held: Held): Promise<void> {
    const isOfVmware = held.vmware !== undefined;
    if (await isGivenUp(this.#platform.host, held.uuid, isOfVmware)) await this.#deleteUnlessChanged(held);
  }

  /** Deletes a replica if another replica has replaced it. */
  async #deleteIfReplaced(held: Held): Promise<void> {
    const { host } = this.#platform;
    if (!(await isReplaced(host, held, await nodeNameOf(host)))) return;
    // While the disk of an image is not mounted, the record stays, so that the image can be deleted later.
    for (const disk of held.disks) await mustReachDiskOf(this.#platform, imagePathOf(held, disk));
    await this.#deleteUnlessChanged(held);
  }

  /** If the record has changed since it was judged, as after a pass, the decision to delete does not hold. */
  #deleteUnlessChanged(judged: Held): Promise<void> {
    return this.#underReplicaLock(judged.uuid, async () => {
      const present = await heldReplicas.read(this.#platform.host, judged.uuid);
      if (isSameJson(judged, present)) await deleteReplica(this.#platform, judged);
    });
  }

  /** True if this chore may ask the other hosts again: once in `unusedMs`, or at once after a failure. */
  #mayAskAgain(key: string): boolean {
    const now = this.#platform.host.clock.elapsed();
    const hasAskedRecently = now - (this.#askedAt.get(key) ?? Number.NEGATIVE_INFINITY) < unusedMs;
    return !hasAskedRecently || this.#failed.has(key);
  }

  #noteAsking(key: string): void {
    this.#askedAt.set(key, this.#platform.host.clock.elapsed());
  }

  /** Runs `work` under the lock of a VM's replica. Its signal is aborted when other work wants the lock. */
  #underReplicaLock(uuid: string, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    return givingWay(
      this.#platform.host,
      replicaLock(uuid),
      { occupied: replicaInUse(), signal: this.#signal },
      work,
    );
  }

  /** Starts `work` in the background, unless the work with this key is still in progress. */
  #startUnlessRunning(key: string, work: () => Promise<void>): void {
    if (this.#running.has(key)) return;
    this.#running.add(key);
    void work()
      .catch(logTrouble(this.#platform.host))
      .finally(() => this.#running.delete(key));
  }
}

/** Tidies up after replicated VMs that have left this host, or were about to, and waits for the result. */
export async function retireCopies(platform: Replicating): Promise<void> {
  for (const { work } of await departureChores(platform)) await work().catch(logTrouble(platform.host));
}

/**
 * Returns a chore for each VM of this host that has an unsettled move, is outdated here, or is no longer
 * replicated.
 */
async function departureChores(platform: Replicating): Promise<Chore[]> {
  const { host } = platform;
  const [record, { vms }] = await Promise.all([knownCopies(host), replicaSettings(host)]);
  return (await replicaSources.all(host)).flatMap(({ uuid, name, copyId, move }) => {
    const isOutdated = standingOf(record.get(uuid), copyId) === 'outdated';
    const isMoving = move !== undefined;
    const isReplicated = uuid in vms;
    const isDue = isMoving || isOutdated || !isReplicated;
    if (!isDue) return [];
    const work = async (): Promise<void> => {
      if (isMoving) await settleDeparture(platform, uuid);
      if (isOutdated) await retireCopy(platform, uuid);
      // If the end of the replication is the sole reason for the chore, the VM keeps its disks, and this host
      // drops its record of them.
      if (!isMoving && !isOutdated && (await isGivenUp(host, uuid))) await replicaSources.remove(host, uuid);
    };
    return {
      key: `own disks ${uuid}`,
      name,
      work: () => host.exclusively(disksLock(uuid), work, disksLockWaitS),
    };
  });
}
