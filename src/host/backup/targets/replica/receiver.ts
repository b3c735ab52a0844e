import { setMaxListeners } from 'node:events';
import { type ErrorInfo, MinimeError } from '../../../../contract/errors.ts';
import { type CopyEntry } from '../../../../contract/vm/copies.ts';
import { minuteMs } from '../../../../util/units.ts';
import { nodeNameOf } from '../../../host.ts';
import { definitionDigest } from '../../../replicas/definition.ts';
import { generationIn } from '../../../replicas/generation.ts';
import { givingWay, replicaInUse, replicaLock } from '../../../replicas/locks.ts';
import { momentNow, momentOf, readRenewals, timeBetween, writeRenewals } from '../../../replicas/loss.ts';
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

/**
 * Answers the calls of one sender, and stores its replicas. `from` is the name of the sender's host, which
 * its SSH key has proved.
 */
export class ReplicaReceiver {
  readonly #store: ReplicaStore;
  readonly #from: string;
  readonly #passes = new Map<string, { pass: IncomingPass; ended: Promise<void> }>();
  /** Aborted when this receiver is closed, which ends all its passes. */
  readonly #closed = new AbortController();

  /**
   * This host's time at the sender's last `look` call. The sender then finds out which VMs have written
   * nothing, and their replicas count as up to date at this time.
   */
  #lookedAt: Moment | undefined;
  /**
   * A replica can start only if no other file has the paths of the VM's disks. This caches the replicas that
   * passed that check, by the ID of their last pass. It is emptied once a minute, so that they are checked
   * again.
   */
  #pathsChecked = { since: 0, passes: new Set<string>() };

  /** `replicaCalls` describes each of these calls, and their sequence in a pass. */
  readonly handlers: Handlers<typeof replicaCalls> = {
    room: async ({ uuid, paths }) => {
      const store = this.#store;
      await store.mustHaveNoOldCopy(uuid);
      for (const path of paths) await store.mustBeFree(path);
      return {
        has: (await store.read(uuid)) !== undefined,
        free: await store.room(
          uuid,
          paths.map((path) => ({ path })),
        ),
      };
    },
    look: async () => {
      this.#lookedAt = await momentNow(this.#store.host);
      const all = await this.#store.readAll?.();
      // A record has a `doubt` if its images do not match their stamps, or their storage fails.
      return { doubted: all?.flatMap(({ uuid, doubt }) => (doubt === undefined ? [] : uuid)) };
    },
    unchanged: ({ vms }) => this.#renew(vms),
    begin: (params) => this.#begin(params),
    open: async (params) => await this.#pass(params).open(params),
    data: async (at) => ({
      ranges: await this.#pass(at).use((replica) => replica.data(at.target, at.first)),
    }),
    known: async (at) => ({
      bytes: encodeKnown(await this.#pass(at).use((replica) => replica.known(at))),
    }),
    job: async (job) =>
      await done(
        this.#pass(job)
          .use((replica) => replica.take(job))
          // The job's buffer returns to the pool, to be used again.
          .finally(() => giveBack(job.bytes)),
      ),
    commit: async (params) => {
      try {
        return await this.#pass(params).commit(params);
      } finally {
        await this.#end(params.uuid);
      }
    },
    goOn: async (at) => {
      this.#pass(at).heard();
      return {};
    },
    end: ({ uuid }) => done(this.#end(uuid)),
  };

  constructor(store: ReplicaStore, from: string) {
    this.#store = store;
    this.#from = from;
    setMaxListeners(0, this.#closed.signal);
  }

  async close(): Promise<void> {
    this.#closed.abort(noPass());
    await Promise.all([...this.#passes.keys()].map((uuid) => this.#end(uuid)));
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
    await this.#end(uuid);
    if (!(await getsPasses(host, uuid)))
      throw new MinimeError({
        kind: 'busy',
        message: `${await nodeNameOf(host)} does not know yet that the VM is replicated.`,
      });
    const moment = await momentNow(host);
    const pass = new IncomingPass(this.#store, { uuid, generation, moment, from: this.#from });
    // The lock outlasts this call: the promise resolves once the pass has begun, and `ended` once the lock is
    // free again. An error in closing the files comes too late to reject, and is dropped. The next pass
    // checks the stamps of the images, and cuts the log to its committed length.
    const { held, fault } = await new Promise<{ held?: Held; fault?: ErrorInfo }>((resolve, reject) => {
      const ended = givingWay(
        host,
        replicaLock(uuid),
        { occupied: replicaInUse(), signal: this.#closed.signal },
        async (signal) => {
          await this.#mustBeSource(uuid, generation);
          await this.#store.mustHaveNoOldCopy(uuid);
          const found = await this.#store.read(uuid);
          if (found?.taken !== undefined) throw replicaInUse();
          const proved = found === undefined ? {} : await provedForPass(this.#store, found);
          this.#passes.set(uuid, { pass, ended });
          resolve(proved);
          // This waits until the pass has ended, and so holds the lock for that long.
          await pass.last(signal);
        },
      ).catch(reject);
    });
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
   * Rejects unless the record of copies names this generation and the sender's copy, without a rival. If this
   * host's own entry disagrees, it may be out of date, so a majority is asked.
   */
  async #mustBeSource(uuid: string, generation: string): Promise<void> {
    const { host } = this.#store;
    const ofVmware = (await replicaSettings(host)).vmware?.[uuid] !== undefined;
    const isSource = (entry: CopyEntry | undefined): boolean => {
      const copy = entry?.current?.copy;
      return (
        generationIn(entry) === generation &&
        (entry?.rivals.length ?? 0) === 0 &&
        // A copy on KVM must be sent by its own host. A VM on ESXi, which may have no entry, is sent by the
        // keeper, and any Linux host may be that.
        (copy === undefined || vmxOfCopy(copy.id) !== undefined ? ofVmware : copy.host === this.#from)
      );
    };
    if (
      isSource((await knownCopies(host)).get(uuid)) ||
      isSource(await readEntry(host, { uuid, name: 'the VM' }))
    )
      return;
    throw new MinimeError({
      kind: 'conflict',
      message: `The copy on ${this.#from} is not the VM, or not the only one.`,
      remedy: 'See "vmcl copies list".',
    });
  }

  /**
   * Records that these replicas were still up to date at the last `look`, and returns those that were not.
   */
  async #renew(vms: ReplicaParams<'unchanged'>['vms']): Promise<{ lacking: string[] }> {
    const { host } = this.#store;
    if (host.clock.elapsed() - this.#pathsChecked.since > minuteMs)
      this.#pathsChecked = { since: host.clock.elapsed(), passes: new Set() };
    const moment = this.#lookedAt;
    const renewals = await readRenewals(host, this.#from);
    const all = await this.#store.readAll?.();
    const lacking: string[] = [];
    for (const { uuid, pass } of vms) {
      const isThere = await this.#hasPass(uuid, pass, all);
      if (isThere) this.#pathsChecked.passes.add(pass);
      if (isThere && moment !== undefined) renewals[uuid] = { pass, moment };
      else lacking.push(uuid);
    }
    await writeRenewals(host, this.#from, renewals);
    return { lacking };
  }

  /** True if the replica is of this pass and this sender, and could start now. */
  async #hasPass(uuid: string, pass: string, all: readonly Held[] | undefined): Promise<boolean> {
    const store = this.#store;
    const held = all?.find((each) => each.uuid === uuid) ?? (await store.read(uuid));
    if (held?.pass !== pass || !canStart(held) || held.from !== this.#from) return false;
    if ((await doubtAbout(store, held)) !== undefined) return false;
    if (this.#pathsChecked.passes.has(pass)) return true;
    // The pass that follows reports why a path is not free.
    const paths = await Promise.allSettled(held.disks.map(({ path }) => store.mustBeFree(path)));
    return paths.every(({ status }) => status === 'fulfilled');
  }

  #pass({ uuid }: { uuid: string }): IncomingPass {
    const open = this.#passes.get(uuid);
    if (open === undefined) throw noPass();
    return open.pass;
  }

  async #end(uuid: string): Promise<void> {
    const open = this.#passes.get(uuid);
    this.#passes.delete(uuid);
    open?.pass.end();
    await open?.ended;
  }
}

/** Answers the calls of the sender on the host `from`, until the input ends. */
export function serveReplicas(
  storage: ReplicaStorage,
  from: string,
  streams: Parameters<typeof serveCalls>[2],
): Promise<void> {
  const receiver = new ReplicaReceiver(localStore(storage), from);
  return serveCalls(replicaCalls, receiver.handlers, streams, () => receiver.close());
}

/** Runs a receiver in the sender's own process, as the keeper does for the replicas of VMs on ESXi. */
export function receiverHere(store: ReplicaStore, from: string, onClosed: () => Promise<void>): ReplicaPeer {
  const receiver = new ReplicaReceiver(store, from);
  return {
    close: () => void receiver.close().then(onClosed, onClosed),
    ask: async (name, params) => {
      const given = replicaCalls[name].params.parse(params);
      // The bytes are copied, because sender and receiver each give their own buffer back (`giveBack`).
      return (await (receiver.handlers[name] as unknown as (given: never) => Promise<unknown>)(
        ('bytes' in given ? { ...given, bytes: Buffer.from(given.bytes) } : given) as never,
      )) as never;
    },
  };
}
