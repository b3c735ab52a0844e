import { randomUUID } from 'node:crypto';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { aborted, pause } from '../../../../util/time.ts';
import { disksIn, pathOf } from '../../../linux/libvirt/definitions/disk.ts';
import { openDefinition } from '../../../replicas/definition.ts';
import { type Held, heldReplicas } from '../../../replicas/records.ts';
import { garbled } from '../remote/jobBytes.ts';
import { fitReplica } from './fitReplica.ts';
import { OpenReplica } from './openReplica.ts';
import { type ReplicaParams } from './replicaCalls.ts';
import { deleteReplica, mustBeFreePath, newReplica, type ReplicaStorage } from './replicaFiles.ts';

/** A sender ends a pass that stalls for two minutes. */
const silenceMs = 150_000;

/** One pass at its receiver, while that holds the lock of the replica. */
export class IncomingPass {
  readonly #storage: ReplicaStorage;
  readonly #of: Pick<Held, 'uuid' | 'from' | 'generation' | 'moment'>;
  readonly #steps = new Set<Promise<unknown>>();
  readonly #over = new AbortController();
  #open: { replica: OpenReplica; next: Pick<Held, 'name' | 'disks' | 'definition'> } | undefined;
  #heardAt: number;
  #isAlone = false;

  constructor(storage: ReplicaStorage, of: Pick<Held, 'uuid' | 'from' | 'generation' | 'moment'>) {
    this.#storage = storage;
    this.#of = of;
    this.#heardAt = storage.host.clock.elapsed();
  }

  /** Resolves once it has ended, and its files are closed. */
  async last(signal: AbortSignal): Promise<void> {
    const { clock } = this.#storage.host;
    void aborted(signal).then(() => this.end(signal.reason));
    while (!this.#over.signal.aborted && clock.elapsed() - this.#heardAt < silenceMs)
      await pause(clock, silenceMs, { signal: this.#over.signal });
    this.end();
    await Promise.allSettled(this.#steps);
    await this.#open?.replica.close();
  }

  end(reason: unknown = noPass()): void {
    this.#over.abort(reason);
  }

  open({ definition: sent, disks: sizes }: ReplicaParams<'open'>): Promise<{ keepsBase: boolean }> {
    return this.#step(true, async () => {
      const { host } = this.#storage;
      const { uuid, from, generation, moment } = this.#of;
      const before = await heldReplicas.read(host, uuid);
      const definition = sent ?? before?.definition;
      const { name, content } = await openDefinition(host, uuid, definition);
      const disks = disksIn(content.xml)
        .filter(({ device, source }) => device === 'disk' && source !== undefined)
        .map(({ target, source }) => ({
          target,
          path: pathOf(source) ?? '',
          size: sizes.find((disk) => disk.target === target)?.size ?? 0,
        }));
      if (
        this.#open !== undefined ||
        disks.some(({ size }) => size === 0) ||
        new Set(disks.flatMap(({ path, target }) => [path, target])).size !== 2 * sizes.length
      )
        throw garbled();
      for (const { path } of disks) await mustBeFreePath(this.#storage, path);
      const held = await fitReplica(this.#storage, before ?? newReplica({ uuid, name }, moment), {
        disks,
        from,
        generation,
      });
      const replica = await OpenReplica.open(this.#storage, held).catch(async (error: unknown) => {
        if (
          /^(The image .* is damaged|QEMU cannot open)/.test(toErrorInfo(error).message) &&
          toErrorInfo(error).kind === 'storage'
        )
          await deleteReplica(this.#storage, held);
        throw error;
      });
      // The log lies beside the first disk.
      const inOrder = held.disks.flatMap((disk) => disks.filter(({ target }) => target === disk.target));
      this.#open = { replica, next: { name, definition, disks: inOrder } };
      return { keepsBase: held.base !== undefined };
    });
  }

  use<T>(work: (replica: OpenReplica) => Promise<T>): Promise<T> {
    return this.#step(
      false,
      async () => await (this.#open === undefined ? Promise.reject(noPass()) : work(this.#open.replica)),
    );
  }

  commit({ base, isMixed }: ReplicaParams<'commit'>): Promise<{ pass: string; isReady: boolean }> {
    return this.#step(true, async () => {
      if (this.#open === undefined) throw noPass();
      const { replica, next } = this.#open;
      // It is still what it was, and the log waits for the rest of the comparison.
      if (base.isBehind && replica.held.isReady && !isMixed)
        await replica.commit({ ...replica.held, base }, false);
      else
        await replica.commit(
          { ...replica.held, ...this.#of, ...next, base, pass: randomUUID(), isReady: !base.isBehind },
          true,
        );
      this.end();
      return { pass: replica.held.pass, isReady: replica.held.isReady };
    });
  }

  /** After a step that has failed, there is no commit. `isAlone`: no other may overlap it. */
  async #step<T>(isAlone: boolean, work: () => Promise<T>): Promise<T> {
    if (this.#steps.size > (isAlone || this.#isAlone ? 0 : mostSteps)) this.end(garbled());
    this.#over.signal.throwIfAborted();
    this.#isAlone = isAlone;
    this.#heardAt = this.#storage.host.clock.elapsed();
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

/** Each may take the memory of a job. */
const mostSteps = 16;

export const noPass = (): MinimeError =>
  new MinimeError({ kind: 'busy', message: 'The host that keeps its replica has ended the pass.' });
