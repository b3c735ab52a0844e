import { randomUUID } from 'node:crypto';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { aborted, pause } from '../../../../util/time.ts';
import { definedDisks } from '../../../replicas/definition.ts';
import {
  disksInWork,
  type Held,
  type HeldDisk,
  type LocalDiskFile,
  type PassBase,
} from '../../../replicas/records.ts';
import { garbled } from '../remote/jobBytes.ts';
import { fitReplica, withOnlyItsState } from './fitReplica.ts';
import { OpenReplica, withLogApplied } from './openReplica.ts';
import { provedForPass } from './proof.ts';
import { type ReplicaParams } from './replicaCalls.ts';
import { newReplica } from './replicaFiles.ts';
import { type ReplicaStore } from './store.ts';

/**
 * The receiver ends a pass whose sender has been silent for at least this long. The sender itself ends a pass
 * that stalls for two minutes.
 */
const silenceMs = 150_000;

/** Limits the steps that run at a time, because each may take the memory of a job. */
const mostSteps = 16;

/** The VM of a pass, the host that sends it, the VM's generation, and the moment at which the pass began. */
type PassIdentity = Pick<Held, 'uuid' | 'from' | 'generation' | 'moment'>;
/** What the definition says of the VM. A commit puts these fields into the record. */
type VmDescription = Pick<Held, 'name' | 'disks' | 'definition' | 'vmware'>;

/**
 * The receiver's side of one pass. `ReplicaReceiver` holds the replica's lock while it waits in `untilEnded`,
 * and meanwhile passes on the sender's calls: `open`, then `use` for the blocks, and finally `commit`. Each
 * of these calls is a step. A step that fails ends the pass, so that no commit can follow it.
 */
export class IncomingPass {
  readonly #store: ReplicaStore;
  readonly #identity: PassIdentity;
  readonly #runningSteps = new Set<Promise<unknown>>();
  /** Aborted when the pass ends, with the error that any later step gets. */
  readonly #ended = new AbortController();
  /** Set once `open` has succeeded. */
  #opened: { replica: OpenReplica; vm: VmDescription } | undefined;
  /** The time of the sender's last call, by `clock.elapsed`. */
  #heardAt: number;
  /** True if the latest step allows no other step beside it. */
  #isLatestStepExclusive = false;

  constructor(store: ReplicaStore, identity: PassIdentity) {
    this.#store = store;
    this.#identity = identity;
    this.#heardAt = store.host.clock.elapsed();
  }

  /**
   * Waits for as long as the pass lasts: until it is ended, `signal` is aborted, or the sender falls silent.
   * Resolves once the files of the pass are closed.
   */
  async untilEnded(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#store.host;
    void aborted(signal).then(() => this.end(signal.reason));
    while (!this.#ended.signal.aborted && clock.elapsed() - this.#heardAt < silenceMs)
      await pause(clock, silenceMs, { signal: this.#ended.signal });
    this.end();
    // A step that fails rejects to its own caller. Here we only wait until no step uses the files.
    await Promise.allSettled(this.#runningSteps);
    await this.#opened?.replica
      .giveUp()
      .catch((error: unknown) => log.info({ error }, 'cannot stamp a replica whose pass has failed'));
    await this.#opened?.replica.close();
  }

  /** Notes a sign of life from the sender. */
  heard(): void {
    this.#heardAt = this.#store.host.clock.elapsed();
  }

  end(reason: unknown = noPass()): void {
    this.#ended.abort(reason);
  }

  /**
   * Fits the replica to the VM's disks, and opens it. Paths come only from the signed definition; the sender
   * adds the sizes.
   */
  open({ definition: sentDefinition, disks: sizes }: ReplicaParams<'open'>): Promise<{ keepsBase: boolean }> {
    return this.#step({ isExclusive: true }, async () => {
      const store = this.#store;
      const { uuid, from, generation, moment } = this.#identity;
      const before = await this.#readProvedRecord();

      // The sender omits a definition that has not changed.
      const definition = sentDefinition ?? before?.definition;
      const { name, vmware, disks: defined } = await definedDisks(store.host, uuid, definition);
      if (this.#opened !== undefined) throw garbled();
      const disks = withSizes(defined, sizes);
      for (const { path } of disks) await store.mustBeFree(path);
      if (vmware !== undefined) await store.mustTakeName?.({ uuid, name });

      const record = before ?? { ...newReplica({ uuid, name }, moment), vmware };
      const held = await fitReplica(store, record, { disks, from, generation });
      const replica = await this.#openOrDeleteDamaged(held);
      this.#opened = { replica, vm: { name, definition, vmware, disks: inSequenceOfRecord(disks, held) } };
      return { keepsBase: held.base !== undefined };
    });
  }

  /**
   * Returns the replica's record, or undefined if the VM has no replica here yet. The images are checked
   * against their stamps again, because the sender's snapshot may have taken minutes.
   */
  async #readProvedRecord(): Promise<Held | undefined> {
    const found = await this.#store.read(this.#identity.uuid);
    if (found === undefined) return undefined;
    const { held, fault } = await provedForPass(this.#store, found);
    if (fault !== undefined) throw new MinimeError(fault);
    return held;
  }

  /**
   * Opens the replica. If an image is damaged, this deletes images before it rejects, so that the next pass
   * makes new ones: only the next state if the replica has one, and otherwise the whole replica.
   */
  async #openOrDeleteDamaged(held: Held): Promise<OpenReplica> {
    try {
      return await OpenReplica.open(this.#store, held);
    } catch (error) {
      const { kind, message } = toErrorInfo(error);
      const isDamaged = /^(The image .* is damaged|QEMU cannot open)/.test(message) && kind === 'storage';
      if (!isDamaged) throw error;
      if (held.next === undefined) await this.#store.delete(held);
      else await withOnlyItsState(this.#store, held);
      throw error;
    }
  }

  /** Runs a step on the open replica. Several of these steps may run at a time. */
  use<T>(work: (replica: OpenReplica) => Promise<T>): Promise<T> {
    return this.#step({ isExclusive: false }, async () => {
      if (this.#opened === undefined) throw noPass();
      return await work(this.#opened.replica);
    });
  }

  /** Stores what the pass has sent, and ends the pass. `isReady` is true if the replica can start now. */
  commit({ base, isMixed }: ReplicaParams<'commit'>): Promise<{ pass: string; isReady: boolean }> {
    return this.#step({ isExclusive: true }, async () => {
      if (this.#opened === undefined) throw noPass();
      const { replica, vm } = this.#opened;
      // A comparison of all blocks may take several passes, and `isBehind` says that it is not finished. The
      // replica then keeps its last state, which can start, and the new blocks wait in the log for the rest.
      // `isMixed` forbids that: the sender has found that the last state lacks changes.
      const keepsLastState = base.isBehind && replica.held.isReady && !isMixed;
      if (keepsLastState) await replica.commit({ ...replica.held, base }, { isWhole: false });
      else await this.#commitNewState(replica, vm, base);
      this.end();
      return { pass: replica.held.pass, isReady: replica.held.isReady };
    });
  }

  /** Replaces the last state by what the passes have sent, and deletes the images that are not needed now. */
  async #commitNewState(replica: OpenReplica, vm: VmDescription, base: PassBase): Promise<void> {
    const { held } = replica;
    const filesOf = (disks: readonly HeldDisk[]): string[] =>
      disks.map((disk) => this.#store.fileOf(held, disk));
    const neededFiles = filesOf(vm.disks);
    const droppedFiles = filesOf(held.disks).filter((file) => !neededFiles.includes(file));
    const record: Held = {
      ...held,
      ...this.#identity,
      ...vm,
      base,
      pass: randomUUID(),
      isReady: !base.isBehind,
      next: undefined,
      leftovers: droppedFiles.length > 0 ? droppedFiles : undefined,
    };
    await replica.commit(record, { isWhole: true });
    // The commit has applied the log already. This call deletes the dropped images.
    await withLogApplied(this.#store, replica.held);
  }

  /** Runs one call of the sender. The pass ends if an exclusive step overlaps another, or if too many run. */
  async #step<T>({ isExclusive }: { isExclusive: boolean }, work: () => Promise<T>): Promise<T> {
    const mostOtherSteps = isExclusive || this.#isLatestStepExclusive ? 0 : mostSteps;
    if (this.#runningSteps.size > mostOtherSteps) this.end(garbled());
    this.#ended.signal.throwIfAborted();
    this.#isLatestStepExclusive = isExclusive;
    this.heard();
    const step = work();
    this.#runningSteps.add(step);
    try {
      return await step;
    } catch (error) {
      this.end(error);
      throw error;
    } finally {
      this.#runningSteps.delete(step);
    }
  }
}

/**
 * Gives each disk of the definition the size that the sender has stated. Throws unless the sender has named
 * exactly those disks, and no two disks share a path or a target.
 */
function withSizes(defined: readonly LocalDiskFile[], sizes: ReplicaParams<'open'>['disks']): HeldDisk[] {
  const disks = defined.map((disk) => {
    const size = sizes.find(({ target }) => target === disk.target)?.size ?? 0;
    if (size === 0) throw garbled();
    return { ...disk, size };
  });
  // Each disk that the sender has named must add two different names: its path and its target.
  const names = new Set(disks.flatMap(({ path, target }) => [path, target]));
  if (names.size !== 2 * sizes.length) throw garbled();
  return disks;
}

/**
 * Returns the disks in the sequence that they have in the record, each with the `id` of its image. The
 * sequence must not change, because the log lies beside the first disk.
 */
const inSequenceOfRecord = (disks: readonly HeldDisk[], held: Held): HeldDisk[] =>
  disksInWork(held).flatMap(({ target, id }) =>
    disks.filter((disk) => disk.target === target).map((disk) => ({ ...disk, id })),
  );

export const noPass = (): MinimeError =>
  new MinimeError({ kind: 'busy', message: 'The host that keeps its replica has ended the pass.' });
