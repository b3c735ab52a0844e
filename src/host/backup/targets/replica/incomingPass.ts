import { randomUUID } from 'node:crypto';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { aborted, pause } from '../../../../util/time.ts';
import { definedDisks } from '../../../replicas/definition.ts';
import { disksInWork, type Held } from '../../../replicas/records.ts';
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

/** The receiver's side of one pass. The receiver holds the lock of the replica throughout. */
export class IncomingPass {
  readonly #store: ReplicaStore;
  readonly #of: Pick<Held, 'uuid' | 'from' | 'generation' | 'moment'>;
  readonly #steps = new Set<Promise<unknown>>();
  readonly #over = new AbortController();
  /** Set once `open` has succeeded. `next` has the fields that the commit will put into the record. */
  #open: { replica: OpenReplica; next: Pick<Held, 'name' | 'disks' | 'definition' | 'vmware'> } | undefined;
  #heardAt: number;
  /** True if the latest step allows no other step beside it. */
  #isAlone = false;

  constructor(store: ReplicaStore, of: Pick<Held, 'uuid' | 'from' | 'generation' | 'moment'>) {
    this.#store = store;
    this.#of = of;
    this.#heardAt = store.host.clock.elapsed();
  }

  /**
   * Waits for as long as the pass lasts: until it is ended, `signal` is aborted, or the sender falls silent.
   * Resolves once the files of the pass are closed.
   */
  async last(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#store.host;
    void aborted(signal).then(() => this.end(signal.reason));
    while (!this.#over.signal.aborted && clock.elapsed() - this.#heardAt < silenceMs)
      await pause(clock, silenceMs, { signal: this.#over.signal });
    this.end();
    // A step that fails rejects to its own caller. Here we only wait until no step uses the files.
    await Promise.allSettled(this.#steps);
    await this.#open?.replica
      .giveUp()
      .catch((error: unknown) => log.info({ error }, 'cannot stamp a replica whose pass has failed'));
    await this.#open?.replica.close();
  }

  /** Notes a sign of life from the sender. */
  heard(): void {
    this.#heardAt = this.#store.host.clock.elapsed();
  }

  end(reason: unknown = noPass()): void {
    this.#over.abort(reason);
  }

  /**
   * Fits the replica to the VM's disks, and opens it. Paths come only from the signed definition; the sender
   * adds the sizes.
   */
  open({ definition: sent, disks: sizes }: ReplicaParams<'open'>): Promise<{ keepsBase: boolean }> {
    return this.#step(true, async () => {
      const { host } = this.#store;
      const { uuid, from, generation, moment } = this.#of;
      const found = await this.#store.read(uuid);
      // The images are checked against their stamps again, since the sender's snapshot may have taken
      // minutes.
      const { held: before, fault } = found === undefined ? {} : await provedForPass(this.#store, found);
      if (fault !== undefined) throw new MinimeError(fault);
      // The sender omits a definition that has not changed.
      const definition = sent ?? before?.definition;
      const { name, vmware, disks: defined } = await definedDisks(host, uuid, definition);
      const disks = defined.map((disk) => ({
        ...disk,
        size: sizes.find(({ target }) => target === disk.target)?.size ?? 0,
      }));
      if (
        this.#open !== undefined ||
        // A disk has the size 0 if the sender has not named it.
        disks.some(({ size }) => size === 0) ||
        // The sender must name exactly the disks of the definition, and no two may share a path or target.
        new Set(disks.flatMap(({ path, target }) => [path, target])).size !== 2 * sizes.length
      )
        throw garbled();
      for (const { path } of disks) await this.#store.mustBeFree(path);
      if (vmware !== undefined) await this.#store.mustTakeName?.({ uuid, name });
      const held = await fitReplica(
        this.#store,
        before ?? { ...newReplica({ uuid, name }, moment), vmware },
        {
          disks,
          from,
          generation,
        },
      );
      // A damaged image is deleted, so that the next pass makes a new one. If the pass was collecting a new
      // state (`next`) beside the one that can start, only the new state is deleted. Otherwise the whole
      // replica is.
      const replica = await OpenReplica.open(this.#store, held).catch(async (error: unknown) => {
        const { kind, message } = toErrorInfo(error);
        const isDamaged = /^(The image .* is damaged|QEMU cannot open)/.test(message) && kind === 'storage';
        if (isDamaged)
          await (held.next === undefined ? this.#store.delete(held) : withOnlyItsState(this.#store, held));
        throw error;
      });
      // The log lies beside the first disk, so the disks must keep the sequence that they have in the record.
      const inOrder = disksInWork(held).flatMap(({ target, id }) =>
        disks.filter((disk) => disk.target === target).map((disk) => ({ ...disk, id })),
      );
      this.#open = { replica, next: { name, definition, vmware, disks: inOrder } };
      return { keepsBase: held.base !== undefined };
    });
  }

  /** Runs a step on the open replica. Several of these steps may run at a time. */
  use<T>(work: (replica: OpenReplica) => Promise<T>): Promise<T> {
    return this.#step(
      false,
      async () => await (this.#open === undefined ? Promise.reject(noPass()) : work(this.#open.replica)),
    );
  }

  /** Stores what the pass has sent, and ends the pass. `isReady` is true if the replica can start now. */
  commit({ base, isMixed }: ReplicaParams<'commit'>): Promise<{ pass: string; isReady: boolean }> {
    return this.#step(true, async () => {
      if (this.#open === undefined) throw noPass();
      const { replica, next } = this.#open;
      // A comparison of all blocks may take several passes, and `isBehind` says that it is not finished. The
      // replica then keeps its last state, which can start, and the new blocks wait in the log for the rest.
      // That is not possible with `isMixed`: the sender has found that the last state lacks changes.
      if (base.isBehind && replica.held.isReady && !isMixed)
        await replica.commit({ ...replica.held, base }, false);
      else {
        const { held } = replica;
        const kept = next.disks.map((disk) => this.#store.fileOf(held, disk));
        const dropped = held.disks
          .map((disk) => this.#store.fileOf(held, disk))
          .filter((file) => !kept.includes(file));
        const state = { ...this.#of, ...next, base, pass: randomUUID(), isReady: !base.isBehind };
        await replica.commit(
          { ...held, ...state, next: undefined, leftovers: dropped.length > 0 ? dropped : undefined },
          true,
        );
        // The commit has applied the log already. This call deletes the dropped images.
        await withLogApplied(this.#store, replica.held);
      }
      this.end();
      return { pass: replica.held.pass, isReady: replica.held.isReady };
    });
  }

  /**
   * Runs one call of the sender. A step that fails ends the pass, so no commit can follow it. If `isAlone` is
   * true, no other step may overlap this one.
   */
  async #step<T>(isAlone: boolean, work: () => Promise<T>): Promise<T> {
    const mostOtherSteps = isAlone || this.#isAlone ? 0 : mostSteps;
    if (this.#steps.size > mostOtherSteps) this.end(garbled());
    this.#over.signal.throwIfAborted();
    this.#isAlone = isAlone;
    this.heard();
    const step = work();
    this.#steps.add(step);
    try {
      return await step;
    } catch (error) {
      this.end(error);
      throw error;
    } finally {
      this.#steps.delete(step);
    }
  }
}

/** Limits the steps that run at a time, because each may take the memory of a job. */
const mostSteps = 16;

export const noPass = (): MinimeError =>
  new MinimeError({ kind: 'busy', message: 'The host that keeps its replica has ended the pass.' });
