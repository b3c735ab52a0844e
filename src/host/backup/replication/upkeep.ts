import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import { wishFor } from '../../../contract/vm/replicas.ts';
import { standingOf } from '../../copies/entry.ts';
import { knownCopies } from '../../copies/store.ts';
import { nodeNameOf } from '../../host.ts';
import { disksLock, givingWay, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { type Held, heldReplicas, oldDisks, replicaSources } from '../../replicas/records.ts';
import { isGivenUp, replicaSettings } from '../../replicas/settings.ts';
import { isReplaced, logTrouble, unusedMs } from '../../replicas/unneeded.ts';
import { removeOldLogs } from '../targets/replica/datastoreStore.ts';
import { deleteReplica } from '../targets/replica/replicaFiles.ts';
import { settleDeparture } from './departure.ts';
import { retireCopy, tendOldDisks } from './oldCopies.ts';
import { settleReplica } from './placing.ts';
import { type Replicating } from './ports.ts';

/** Finishes what failovers and moves have left, and deletes the replicas that nobody needs. */
export class ReplicaUpkeep {
  readonly #platform: Replicating;
  readonly #signal: AbortSignal;
  readonly #running = new Set<string>();
  /** By UUID: when the other hosts were last asked whether its replica is needed. */
  readonly #askedAt = new Map<string, number>();

  constructor(platform: Replicating, signal: AbortSignal) {
    this.#platform = platform;
    this.#signal = signal;
  }

  /** Waits for nothing: a seed may take hours. */
  look(): void {
    const platform = this.#platform;
    const { host } = platform;
    const locked = (uuid: string, work: (signal: AbortSignal) => Promise<void>): Promise<void> =>
      givingWay(host, replicaLock(uuid), { occupied: replicaInUse(), signal: this.#signal }, work);
    this.#once('own VMs', () => retireCopies(platform));
    this.#once('logs', () => removeOldLogs(platform));
    this.#once('old disks', async () => {
      for (const { uuid, sets } of await oldDisks.all(host))
        if (sets.some(({ isSeed, until }) => isSeed || host.clock.now() > until))
          await locked(uuid, (signal) => tendOldDisks(platform, uuid, signal)).catch(logTrouble(host));
    });
    this.#once('replicas', async () => {
      const settings = await replicaSettings(host);
      for (const held of await heldReplicas.all(host)) {
        const { uuid, vmware } = held;
        const remove = async (): Promise<void> => {
          if (isSameJson(held, await heldReplicas.read(host, uuid))) await deleteReplica(platform, held);
        };
        if (held.taken !== undefined)
          this.#once(uuid, () => locked(uuid, () => settleReplica(platform, uuid)));
        else if (
          await (wishFor(settings, { uuid, from: vmware?.host }) === undefined
            ? isGivenUp(host, uuid, vmware !== undefined)
            : this.#isReplaced(held))
        )
          this.#once(uuid, () => locked(uuid, remove));
      }
    });
  }

  async #isReplaced(held: Held): Promise<boolean> {
    const { host } = this.#platform;
    if (host.clock.elapsed() - (this.#askedAt.get(held.uuid) ?? Number.NEGATIVE_INFINITY) < unusedMs)
      return false;
    this.#askedAt.set(held.uuid, host.clock.elapsed());
    return await isReplaced(host, held, await nodeNameOf(host));
  }

  #once(key: string, work: () => Promise<void>): void {
    if (this.#running.has(key)) return;
    this.#running.add(key);
    void work()
      .catch(logTrouble(this.#platform.host))
      .finally(() => this.#running.delete(key));
  }
}

/** Looks after the disks of replicated VMs that have left this host, or were about to. */
export async function retireCopies(platform: Replicating): Promise<void> {
  const { host } = platform;
  const [record, { vms }] = await Promise.all([knownCopies(host), replicaSettings(host)]);
  for (const { uuid, copyId, move } of await replicaSources.all(host)) {
    const isOutdated = standingOf(record.get(uuid), copyId) === 'outdated';
    if (move === undefined && !isOutdated && uuid in vms) continue;
    const work = async (): Promise<void> => {
      if (move !== undefined) await settleDeparture(platform, uuid);
      else if (!isOutdated && (await isGivenUp(host, uuid))) await replicaSources.remove(host, uuid);
      if (isOutdated) await retireCopy(platform, uuid);
    };
    await host.exclusively(disksLock(uuid), work, 5).catch(logTrouble(host));
  }
}
