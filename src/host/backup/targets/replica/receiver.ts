import { setMaxListeners } from 'node:events';
import { type ErrorInfo, MinimeError } from '../../../../contract/errors.ts';
import { type CopyEntry } from '../../../../contract/vm/copies.ts';
import { minuteMs } from '../../../../util/units.ts';
import { vmxOfCopy } from '../../../copies/entry.ts';
import { readEntry } from '../../../copies/majority.ts';
import { knownCopies } from '../../../copies/store.ts';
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
import { encodeKnown } from '../remote/jobBytes.ts';
import { done, type Handlers, serveCalls } from '../remote/serveCalls.ts';
import { giveBack } from '../remote/spareMemory.ts';
import { IncomingPass, noPass } from './incomingPass.ts';
import { doubtAbout, provedForPass } from './proof.ts';
import { type ReplicaParams, type ReplicaPeer, replicaCalls } from './replicaCalls.ts';
import { type ReplicaStorage } from './replicaFiles.ts';
import { localStore, type ReplicaStore } from './store.ts';

/** Keeps the replicas of one other host. `from`: its name, which its SSH key has proved. */
export class ReplicaReceiver {
  readonly #store: ReplicaStore;
  readonly #from: string;
  readonly #passes = new Map<string, { pass: IncomingPass; ended: Promise<void> }>();
  readonly #gone = new AbortController();

  #looked: Moment | undefined;
  /** The passes whose replicas could get the paths of their disks. That is looked at once a minute. */
  #found = { since: 0, passes: new Set<string>() };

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
      this.#looked = await momentNow(this.#store.host);
      const all = await this.#store.readAll?.();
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
    setMaxListeners(0, this.#gone.signal);
  }

  async close(): Promise<void> {
    this.#gone.abort(noPass());
    await Promise.all([...this.#passes.keys()].map((uuid) => this.#end(uuid)));
  }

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
    const { held, fault } = await new Promise<{ held?: Held; fault?: ErrorInfo }>((resolve, reject) => {
      const ended = givingWay(
        host,
        replicaLock(uuid),
        { occupied: replicaInUse(), signal: this.#gone.signal },
        async (signal) => {
          await this.#mustBeSource(uuid, generation);
          await this.#store.mustHaveNoOldCopy(uuid);
          const found = await this.#store.read(uuid);
          if (found?.taken !== undefined) throw replicaInUse();
          const proved = found === undefined ? {} : await provedForPass(this.#store, found);
          this.#passes.set(uuid, { pass, ended });
          resolve(proved);
          await pass.last(signal);
        },
      ).catch(reject);
    });
    const isStartable = held?.generation === generation && canStart(held);
    return {
      base: held !== undefined && generationInWork(held) === generation ? held.base : undefined,
      digest: definitionDigest(held?.definition),
      ageMs: isStartable ? timeBetween(await momentOf(host, held), moment) : undefined,
      fault,
    };
  }

  async #mustBeSource(uuid: string, generation: string): Promise<void> {
    const { host } = this.#store;
    // Any Linux host may be the keeper of a VM on ESXi.
    const ofVmware = (await replicaSettings(host)).vmware?.[uuid] !== undefined;
    const isSource = (entry: CopyEntry | undefined): boolean => {
      const copy = entry?.current?.copy;
      return (
        generationIn(entry) === generation &&
        (entry?.rivals.length ?? 0) === 0 &&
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

  async #renew(vms: ReplicaParams<'unchanged'>['vms']): Promise<{ lacking: string[] }> {
    const { host } = this.#store;
    if (host.clock.elapsed() - this.#found.since > minuteMs)
      this.#found = { since: host.clock.elapsed(), passes: new Set() };
    const moment = this.#looked;
    const renewals = await readRenewals(host, this.#from);
    const all = await this.#store.readAll?.();
    const lacking: string[] = [];
    for (const { uuid, pass } of vms) {
      const isThere = await this.#hasPass(uuid, pass, all);
      if (isThere) this.#found.passes.add(pass);
      if (isThere && moment !== undefined) renewals[uuid] = { pass, moment };
      else lacking.push(uuid);
    }
    await writeRenewals(host, this.#from, renewals);
    return { lacking };
  }

  async #hasPass(uuid: string, pass: string, all: readonly Held[] | undefined): Promise<boolean> {
    const store = this.#store;
    const held = all?.find((each) => each.uuid === uuid) ?? (await store.read(uuid));
    if (held?.pass !== pass || !canStart(held) || held.from !== this.#from) return false;
    if ((await doubtAbout(store, held)) !== undefined) return false;
    if (this.#found.passes.has(pass)) return true;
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

/** Until the input ends. */
export function serveReplicas(
  storage: ReplicaStorage,
  from: string,
  streams: Parameters<typeof serveCalls>[2],
): Promise<void> {
  const receiver = new ReplicaReceiver(localStore(storage), from);
  return serveCalls(replicaCalls, receiver.handlers, streams, () => receiver.close());
}

/** A receiver in the sender's own process. */
export function receiverHere(store: ReplicaStore, from: string, onClosed: () => Promise<void>): ReplicaPeer {
  const receiver = new ReplicaReceiver(store, from);
  return {
    close: () => void receiver.close().then(onClosed, onClosed),
    ask: async (name, params) => {
      const given = replicaCalls[name].params.parse(params);
      // Each side gives its own memory back.
      return (await (receiver.handlers[name] as unknown as (given: never) => Promise<unknown>)(
        ('bytes' in given ? { ...given, bytes: Buffer.from(given.bytes) } : given) as never,
      )) as never;
    },
  };
}
