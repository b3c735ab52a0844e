import { setMaxListeners } from 'node:events';
import { MinimeError } from '../../../../contract/errors.ts';
import { type CopyEntry } from '../../../../contract/vm/copies.ts';
import { readEntry } from '../../../copies/majority.ts';
import { knownCopies } from '../../../copies/store.ts';
import { nodeNameOf } from '../../../host.ts';
import { definitionDigest } from '../../../replicas/definition.ts';
import { givingWay, replicaInUse, replicaLock } from '../../../replicas/locks.ts';
import { momentNow, momentOf, readRenewals, timeBetween, writeRenewals } from '../../../replicas/loss.ts';
import {
  type Held,
  heldReplicas,
  type Moment,
  oldDisks,
  type PassBase,
  replicaSources,
} from '../../../replicas/records.ts';
import { isReplicated } from '../../../replicas/settings.ts';
import { encodeKnown } from '../remote/jobBytes.ts';
import { done, type Handlers, serveCalls } from '../remote/serveCalls.ts';
import { giveBack } from '../remote/spareMemory.ts';
import { IncomingPass, noPass } from './incomingPass.ts';
import { type ReplicaParams, replicaCalls } from './replicaCalls.ts';
import {
  hasFile,
  hasRoomForSeed,
  imagePathOf,
  mustBeFreePath,
  type ReplicaStorage,
  roomBeside,
} from './replicaFiles.ts';

/** Keeps the replicas of one other host. `from`: its name, which its SSH key has proved. */
export class ReplicaReceiver {
  readonly #storage: ReplicaStorage;
  readonly #from: string;
  readonly #passes = new Map<string, { pass: IncomingPass; ended: Promise<void> }>();
  readonly #gone = new AbortController();

  #looked: Moment | undefined;

  readonly handlers: Handlers<typeof replicaCalls> = {
    room: async ({ uuid, paths }) => {
      const { host } = this.#storage;
      await this.#mustHaveNoOldCopy(uuid);
      for (const path of paths) await mustBeFreePath(this.#storage, path);
      return {
        free: await roomBeside(
          host,
          paths.map((path) => ({ path })),
        ),
        has: (await heldReplicas.read(host, uuid)) !== undefined,
      };
    },
    look: async () => {
      this.#looked = await momentNow(this.#storage.host);
      return {};
    },
    unchanged: ({ vms }) => this.#renew(vms),
    begin: (params) => this.#begin(params),
    open: async (params) => await this.#pass(params).open(params),
    data: async (at) => ({
      ranges: await this.#pass(at).use((replica) => replica.data(at.target, at.first)),
    }),
    known: async (at) => ({
      bytes: encodeKnown(
        await this.#pass(at).use((replica) => replica.known(at.target, at.blocks, at.withPrints)),
      ),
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
    end: ({ uuid }) => done(this.#end(uuid)),
  };

  constructor(storage: ReplicaStorage, from: string) {
    this.#storage = storage;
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
  }> {
    const { host } = this.#storage;
    await this.#end(uuid);
    if (!(await isReplicated(host, uuid)))
      throw new MinimeError({
        kind: 'busy',
        message: `${await nodeNameOf(host)} does not know yet that the VM is replicated.`,
      });
    const moment = await momentNow(host);
    const pass = new IncomingPass(this.#storage, { uuid, generation, moment, from: this.#from });
    const held = await new Promise<Held | undefined>((resolve, reject) => {
      const ended = givingWay(
        host,
        replicaLock(uuid),
        { occupied: replicaInUse(), signal: this.#gone.signal },
        async (signal) => {
          await this.#mustBeSource(uuid, generation);
          await this.#mustHaveNoOldCopy(uuid);
          const found = await heldReplicas.read(host, uuid);
          if (found?.taken !== undefined) throw replicaInUse();
          this.#passes.set(uuid, { pass, ended });
          resolve(found);
          await pass.last(signal);
        },
      ).catch(reject);
    });
    const same = held?.generation === generation ? held : undefined;
    return {
      base: same?.base,
      digest: definitionDigest(held?.definition),
      ageMs: same?.isReady === true ? timeBetween(await momentOf(host, same), moment) : undefined,
    };
  }

  async #mustBeSource(uuid: string, generation: string): Promise<void> {
    const { host } = this.#storage;
    const isSource = (entry: CopyEntry | undefined): boolean =>
      entry?.current?.id === generation &&
      entry.current.copy.host === this.#from &&
      entry.rivals.length === 0;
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

  /** It is about to become the replica, so that only differences travel. */
  async #mustHaveNoOldCopy(uuid: string): Promise<void> {
    const { host } = this.#storage;
    const self = await nodeNameOf(host);
    const source = await replicaSources.read(host, uuid);
    if (source?.move !== undefined) throw replicaInUse();
    if (source !== undefined)
      throw new MinimeError({
        kind: 'conflict',
        message: `${self} still has its old copy.`,
        remedy: 'If this lasts, decide about that copy on the Overview.',
      });
    const seed = (await oldDisks.read(host, uuid))?.sets.at(-1);
    if (seed?.isSeed !== true) return;
    if (await hasRoomForSeed(this.#storage, seed)) throw replicaInUse();
    throw new MinimeError({
      kind: 'storage',
      message: `${self} has no room for a replica beside the disks from before the failover.`,
      remedy:
        'Make room there. Or give up the writes that only these disks have: "vmcl replica discard" on that host.',
    });
  }

  async #renew(vms: ReplicaParams<'unchanged'>['vms']): Promise<{ lacking: string[] }> {
    const { host, images } = this.#storage;
    const moment = this.#looked;
    const renewals = await readRenewals(host, this.#from);
    const lacking: string[] = [];
    for (const { uuid, pass } of vms) {
      const held = await heldReplicas.read(host, uuid);
      const isThere =
        held?.pass === pass &&
        held.isReady &&
        held.from === this.#from &&
        (
          await Promise.all(
            held.disks.map(
              async (disk) =>
                (await hasFile(images, imagePathOf(held, disk))) && !(await hasFile(images, disk.path)),
            ),
          )
        ).every(Boolean);
      if (isThere && moment !== undefined) renewals[uuid] = { pass, moment };
      else lacking.push(uuid);
    }
    await writeRenewals(host, this.#from, renewals);
    return { lacking };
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
  const receiver = new ReplicaReceiver(storage, from);
  return serveCalls(replicaCalls, receiver.handlers, streams, () => receiver.close());
}
