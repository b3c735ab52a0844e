import { setMaxListeners } from 'node:events';
import { type ErrorInfo, MinimeError } from '../../../../contract/errors.ts';
import { type CopyEntry } from '../../../../contract/vm/copies.ts';
import { minuteMs } from '../../../../util/units.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import { definitionDigest } from '../../../replicas/definition.ts';
import { generationIn } from '../../../replicas/generation.ts';
import { givingWay, replicaInUse, replicaLock } from '../../../replicas/locks.ts';
import { momentNow, momentOf, readRenewals, timeBetween, writeRenewals } from '../../../replicas/loss.ts';
import { placedOn } from '../../../replicas/placedError.ts';
import {
  canStart,
  generationInWork,
  type Held,
  type Moment,
  type PassBase,
} from '../../../replicas/records.ts';
import { getsPasses, replicaSettings } from '../../../replicas/settings.ts';
import { vmxOfCopy } from '../../../store/register/entry.ts';
import { knownCopies } from '../../../store/register/entryFiles.ts';
import { readEntry } from '../../../store/register/register.ts';
import { encodeKnown } from '../remote/jobBytes.ts';
import { done, type Handlers, serveCalls } from '../remote/serveCalls.ts';
import { giveBack } from '../remote/spareMemory.ts';
import { IncomingPass, noPass } from './incomingPass.ts';
import { doubtAbout, provedForPass } from './proof.ts';
import { type ReplicaParams, type ReplicaPeer, replicaCalls } from './replicaCalls.ts';
import { type ReplicaStorage } from './replicaFiles.ts';
import { localStore, type ReplicaStore } from './store.ts';

/** `held` is absent if the VM has no replica here yet. `fault` is set if the replica's storage fails. */
interface ProvedReplica {
  held?: Held;
  fault?: ErrorInfo;
}

/**
 * Answers the calls of one sender, and stores its replicas. `from` is the name of the sender's host, which
 * its SSH key has proved. `serveReplicas` and `receiverHere`, at the end of this file, make a receiver.
 *
 * This class decides whether the sender may make a pass, holds the replica's lock meanwhile, and records
 * renewals. An `IncomingPass` does the work of each pass.
 */
export class ReplicaReceiver {
  readonly #store: ReplicaStore;
  readonly #from: string;
  /** The passes that have begun, by the UUID of the VM. `ended` resolves when the lock is free again. */
  readonly #passes = new Map<string, { pass: IncomingPass; ended: Promise<void> }>();
  /** Aborted when this receiver is closed, which ends all its passes. */
  readonly #closed = new AbortController();

  /**
   * This host's time at the sender's last `look` call. The sender then finds out which VMs have written
   * nothing, and their replicas count as up to date at this time.
   */
  #lookedAt: Moment | undefined;
  /**
   * A replica can start only if no other file has the paths of the VM's disks. `passes` has the ID of the
   * last pass of each replica whose paths were found free. The set is emptied once a minute, so that the
   * paths are checked again.
   */
  #pathsChecked = { since: 0, passes: new Set<string>() };

  /** `replicaCalls` describes each of these calls, and their sequence in a pass. */
  readonly handlers: Handlers<typeof replicaCalls> = {
    room: async ({ uuid, paths }) => {
      const store = this.#store;
      await store.mustHaveNoOldCopy(uuid);
      for (const path of paths) await store.mustBeFree(path);
      const disks = paths.map((path) => ({ path }));
      return { has: (await store.read(uuid)) !== undefined, free: await store.room(uuid, disks) };
    },
    look: async () => {
      this.#lookedAt = await momentNow(this.#store.host);
      const records = await this.#store.readAll?.();
      // A record has a `doubt` if its images do not match their stamps, or their storage fails.
      return { doubted: records?.filter(({ doubt }) => doubt !== undefined).map(({ uuid }) => uuid) };
    },
    unchanged: ({ vms }) => this.#renew(vms),
    begin: (params) => this.#begin(params),
    open: async (params) => await this.#passOf(params).open(params),
    data: async (params) => ({
      ranges: await this.#passOf(params).use((replica) => replica.data(params.target, params.first)),
    }),
    known: async (params) => ({
      bytes: encodeKnown(await this.#passOf(params).use((replica) => replica.known(params))),
    }),
    job: async (job) =>
      await done(
        this.#passOf(job)
          .use((replica) => replica.take(job))
          // The job's buffer returns to the pool, to be used again.
          .finally(() => giveBack(job.bytes)),
      ),
    commit: async (params) => {
      try {
        return await this.#passOf(params).commit(params);
      } finally {
        await this.#endPass(params.uuid);
      }
    },
    goOn: async (params) => {
      this.#passOf(params).heard();
      return {};
    },
    end: ({ uuid }) => done(this.#endPass(uuid)),
  };

  constructor(store: ReplicaStore, from: string) {
    this.#store = store;
    this.#from = from;
    setMaxListeners(0, this.#closed.signal);
  }

  async close(): Promise<void> {
    this.#closed.abort(noPass());
    await Promise.all([...this.#passes.keys()].map((uuid) => this.#endPass(uuid)));
  }

  /**
   * Takes the replica's lock for a pass, and tells the sender what it can build on: the `base`, the `digest`
   * of the stored definition, and the age of a replica that could start. A `fault` of the storage ends the
   * pass.
   */
  async #begin({ uuid, generation }: ReplicaParams<'begin'>): Promise<{
    base: PassBase | undefined;
    digest: string;
    ageMs: number | undefined;
    fault: ErrorInfo | undefined;
  }> {
    const { host } = this.#store;
    await this.#endPass(uuid);
    if (!(await getsPasses(host, uuid)))
      throw new MinimeError({
        kind: 'busy',
        message: `${await nodeNameOf(host)} does not know yet that the VM is replicated.`,
      });
    const moment = await momentNow(host);
    const { held, fault } = await this.#startPassUnderLock(uuid, generation, moment);
    const isStartable = held?.generation === generation && canStart(held);
    return {
      // The base belongs to the images that passes write to, which may be those of a next state.
      base: held !== undefined && generationInWork(held) === generation ? held.base : undefined,
      digest: definitionDigest(held?.definition),
      ageMs: isStartable ? timeBetween(await momentOf(host, held), moment) : undefined,
      fault,
    };
  }

  /**
   * Resolves as soon as the pass has begun, with the replica's record if there is one. The lock outlasts this
   * call: it is held in the background until the pass ends.
   *
   * An error in closing the files of the pass comes too late to reject, and is dropped. That is safe, because
   * the next pass checks the stamps of the images, and cuts the log to its committed length.
   */
  #startPassUnderLock(uuid: string, generation: string, moment: Moment): Promise<ProvedReplica> {
    const pass = new IncomingPass(this.#store, { uuid, generation, moment, from: this.#from });
    const { host } = this.#store;
    const lockOptions = { occupied: replicaInUse(), signal: this.#closed.signal };
    // Two promises are needed. The returned one settles when the pass has begun or is refused. `ended`
    // resolves once the lock is free again, which is what `#endPass` waits for.
    return new Promise((reportBegun, reportRefused) => {
      const holdLockForPass = async (signal: AbortSignal): Promise<void> => {
        const proved = await this.#admitPass(uuid, generation);
        this.#passes.set(uuid, { pass, ended });
        reportBegun(proved);
        await pass.untilEnded(signal);
      };
      const ended = givingWay(host, replicaLock(uuid), lockOptions, holdLockForPass).catch(reportRefused);
    });
  }

  /** Rejects unless the sender may make a pass now. Then checks the images, if the VM has a replica here. */
  async #admitPass(uuid: string, generation: string): Promise<ProvedReplica> {
    await this.#mustBeSource(uuid, generation);
    await this.#store.mustHaveNoOldCopy(uuid);
    const found = await this.#store.read(uuid);
    if (found === undefined) return {};
    if (found.taken !== undefined) throw replicaInUse();
    return await provedForPass(this.#store, found);
  }

  /** Rejects unless the record of copies names this generation and the sender's copy, without a rival. */
  async #mustBeSource(uuid: string, generation: string): Promise<void> {
    const { host } = this.#store;
    const hasVmwareWish = (await replicaSettings(host)).vmware?.[uuid] !== undefined;
    const allowsSender = (entry: CopyEntry | undefined): boolean => {
      const hasRivals = entry !== undefined && entry.rivals.length > 0;
      if (generationIn(entry) !== generation || hasRivals) return false;
      const copy = entry?.current?.copy;
      // A copy on KVM must be sent by its own host. A VM on ESXi, which may have no entry, is sent by the
      // keeper, and any Linux host may be the keeper.
      const isOnKvm = copy !== undefined && vmxOfCopy(copy.id) === undefined;
      return isOnKvm ? copy.host === this.#from : hasVmwareWish;
    };
    if (allowsSender((await knownCopies(host)).get(uuid))) return;
    // This host's own entry may be out of date, so a majority is asked before the sender is refused.
    if (allowsSender(await readEntry(host, { uuid, name: 'the VM' }))) return;
    throw new MinimeError({
      kind: 'conflict',
      message: `The copy on ${this.#from} is not the VM, or not the only one.`,
      remedy: 'See "vmcl copies list".',
    });
  }

  /**
   * Records that the replicas of these VMs were still up to date at the last `look`. `lacking` has the UUIDs
   * of the VMs whose replicas cannot be renewed, and so need a pass.
   */
  async #renew(vms: ReplicaParams<'unchanged'>['vms']): Promise<{ lacking: string[] }> {
    const { host } = this.#store;
    if (host.clock.elapsed() - this.#pathsChecked.since > minuteMs)
      this.#pathsChecked = { since: host.clock.elapsed(), passes: new Set() };
    const moment = this.#lookedAt;
    const renewals = await readRenewals(host, this.#from);
    const records = await this.#store.readAll?.();
    const lacking: string[] = [];
    for (const { uuid, pass } of vms) {
      const isRenewable = await this.#canRenew(uuid, pass, records);
      if (isRenewable) this.#pathsChecked.passes.add(pass);
      if (isRenewable && moment !== undefined) renewals[uuid] = { pass, moment };
      else lacking.push(uuid);
    }
    await writeRenewals(host, this.#from, renewals);
    return { lacking };
  }

  /** True if the replica is of this pass and this sender, and could start now. */
  async #canRenew(uuid: string, pass: string, records: readonly Held[] | undefined): Promise<boolean> {
    const store = this.#store;
    const held = records?.find((each) => each.uuid === uuid) ?? (await store.read(uuid));
    if (held?.pass !== pass || !canStart(held) || held.from !== this.#from) return false;
    if ((await doubtAbout(store, held)) !== undefined) return false;
    if (this.#pathsChecked.passes.has(pass)) return true;
    // The reason why a path is not free can be dropped here: the sender then makes a pass, which reports it.
    const paths = await Promise.allSettled(held.disks.map(({ path }) => store.mustBeFree(path)));
    return paths.every(({ status }) => status === 'fulfilled');
  }

  #passOf({ uuid }: { uuid: string }): IncomingPass {
    const open = this.#passes.get(uuid);
    if (open === undefined) throw noPass();
    return open.pass;
  }

  async #endPass(uuid: string): Promise<void> {
    const open = this.#passes.get(uuid);
    this.#passes.delete(uuid);
    open?.pass.end();
    await open?.ended;
  }
}

/** Returns the receiver's handlers, changed so that each error of a disk names the host that has the disk. */
function handlersOf({ handlers }: ReplicaReceiver, host: Host): Handlers<typeof replicaCalls> {
  const entries = Object.entries(handlers) as [string, (...given: unknown[]) => Promise<unknown>][];
  const placed = entries.map(([name, handle]) => [
    name,
    (...given: unknown[]) =>
      handle(...given).catch(async (error: unknown) => {
        throw await placedOn(host, error);
      }),
  ]);
  return Object.fromEntries(placed) as Handlers<typeof replicaCalls>;
}

/** Answers the calls of the sender on the host `from`, until the input ends. */
export function serveReplicas(
  storage: ReplicaStorage,
  from: string,
  streams: Parameters<typeof serveCalls>[2],
): Promise<void> {
  const receiver = new ReplicaReceiver(localStore(storage), from);
  return serveCalls(replicaCalls, handlersOf(receiver, storage.host), streams, () => receiver.close());
}

/** Runs a receiver in the sender's own process, as the keeper does for the replicas of VMs on ESXi. */
export function receiverHere(store: ReplicaStore, from: string, onClosed: () => Promise<void>): ReplicaPeer {
  const receiver = new ReplicaReceiver(store, from);
  const handlers = handlersOf(receiver, store.host);
  return {
    close: () => void receiver.close().then(onClosed, onClosed),
    ask: async (name, params) => {
      const parsed = replicaCalls[name].params.parse(params);
      // The bytes are copied, because sender and receiver each return their own buffer to the pool.
      const ownParams = 'bytes' in parsed ? { ...parsed, bytes: Buffer.from(parsed.bytes) } : parsed;
      // TypeScript cannot see that the handler, the parameters and the result all belong to the call `name`.
      const handler = handlers[name] as unknown as (params: unknown) => Promise<never>;
      return await handler(ownParams);
    },
  };
}
