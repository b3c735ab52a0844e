import { MinimeError } from '../../../contract/errors.ts';
import { aborted } from '../../../util/time.ts';
import { dayMs, minuteMs } from '../../../util/units.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { type Clock } from '../../ports/clock.ts';
import { definitionDigest } from '../../replicas/definition.ts';
import { type PassBase } from '../../replicas/records.ts';
import { type NamedVm } from '../../store/register/entry.ts';
import { type DiskSnapshot, type DiskView } from '../sources/source.ts';
import { noPass } from '../targets/replica/incomingPass.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { DiskSending } from './diskSending.ts';

/*
 * The sender's side of one pass. It takes a snapshot, and sends the blocks that change tracking reports. If
 * tracking proves nothing, and once a week, it compares all blocks, which may take many passes.
 */

/** All blocks are compared this often, because change tracking is only a hint. */
const compareEveryMs = 7 * dayMs;
/** The share of the VM's interval that each pass may spend comparing a replica that is up to date. */
const routineShare = 0.05;
/**
 * The share for a replica that is up to date, but was never compared as a whole. Such a replica was made by
 * release 0.4.1 and may hold old blocks, so its first comparison is hurried.
 */
const firstShare = 0.5;

/** A VM at one moment, on either platform. */
export interface FrozenVm {
  snapshot: DiskSnapshot;
  targets: readonly string[];
  /**
   * How long this pass may compare a replica that is behind. Filling a new replica takes many such passes, so
   * that it can give way to other work and continue afterwards.
   */
  sliceMs: number;
  /**
   * Returns the signed definition, and the facts that the next pass builds on. Rejects unless the snapshot is
   * the whole VM. `mayBeReverted` is true if tracking proves nothing about the time since the last pass.
   */
  describe(): Promise<
    Pick<PassBase, 'run' | 'tracked' | 'isAll'> & { definition: string; mayBeReverted: boolean }
  >;
}

export interface PassSource {
  vm: NamedVm;
  generation: string;
  /** Takes a snapshot of the disks. `base` is what the receiver has kept of the last pass. */
  freeze(base: PassBase | undefined): Promise<FrozenVm>;
}

export interface PassRequest {
  intervalS: number;
  peer: ReplicaPeer;
  signal: AbortSignal;
  /** Resolves when so many bytes may be sent. */
  beforeSending: (bytes: number) => Promise<void>;
  /**
   * Called when the receiver has begun the pass, with the age of its replica. The age is undefined if that
   * replica could not start.
   */
  onBegun?: (ageMs: number | undefined) => void;
  /** Called while a replica that is behind is compared, with the completed share, from 0 to 1. */
  onShare?: (share: number) => void;
}

export interface PassResult {
  warnings: string[] | undefined;
  pass: string;
  isReady: boolean;
  base: PassBase;
  /** The completed share of the comparison, from 0 to 1. It is 1 if no comparison is in progress. */
  share: number;
}

/** Sends the state of a VM at one moment, or a part of a longer comparison. The caller holds `disksLock`. */
export async function makePass(host: Host, source: PassSource, request: PassRequest): Promise<PassResult> {
  const { vm, generation } = source;
  const { peer } = request;
  const { uuid } = vm;
  // `digest` identifies the definition that the receiver has, so that the same one is not sent again.
  const { base, digest, ageMs, fault } = await peer.ask('begin', { uuid, generation });
  request.onBegun?.(ageMs);
  try {
    if (fault !== undefined) throw new MinimeError(fault);
    const frozen = await source.freeze(base);
    const { snapshot } = frozen;
    const { share, ...made } = await new Pass(host.clock, { ...request, uuid }, frozen)
      .send(base, digest)
      .catch(async (error: unknown) => {
        // `release` drops one checkpoint of the tracking: the new one after a failure, the old one after a
        // commit.
        await snapshot.release?.(false);
        throw error;
      });
    // If the answer to the commit is lost, the old and the new checkpoint both stay, and the next pass learns
    // from the receiver which one counts.
    const committed = await peer.ask('commit', { uuid, ...made });
    await snapshot.release?.(true);
    if (made.isMixed)
      await noteEvent(host, {
        kind: 'backups-changed',
        severity: 'warning',
        host: await nodeNameOf(host),
        text: `The replica of ${vm.name} lacked changes that were not tracked. It cannot start until it has been compared.`,
      });
    return { ...committed, base: made.base, share, warnings: snapshot.warnings?.() };
  } catch (error) {
    // If this call fails too, the receiver ends the pass by itself once it hears nothing more.
    peer.ask('end', { uuid }).catch(() => undefined);
    throw error;
  }
}

/** `isMixed` is true if the pass has found differences that tracking had missed. */
type Made = Pick<PassResult, 'base' | 'share'> & { isMixed: boolean };

/** Reads one snapshot, and sends the peer what its replica lacks. `makePass` commits the result. */
class Pass {
  readonly #clock: Clock;
  readonly #request: PassRequest & { uuid: string };
  readonly #frozen: FrozenVm;
  readonly #snapshot: DiskSnapshot;
  readonly #stop = new AbortController();
  readonly #views = new Map<string, DiskView>();
  #progressAt: number;

  constructor(clock: Clock, request: PassRequest & { uuid: string }, frozen: FrozenVm) {
    this.#clock = clock;
    this.#request = request;
    this.#frozen = frozen;
    this.#snapshot = frozen.snapshot;
    this.#progressAt = clock.elapsed();
  }

  /** Always ends the snapshot, whatever the peer does, so that no guest waits for its replica. */
  async send(base: PassBase | undefined, digest: string): Promise<Made> {
    const { signal } = this.#request;
    try {
      // Only `#read` can resolve. The other three reject when the pass has to end.
      const made = await Promise.race([
        this.#read(base, digest),
        this.#keepOpen(),
        this.#snapshot.watch(() => this.#progressAt, this.#stop.signal),
        aborted(signal).then(() => Promise.reject(signal.reason as Error)),
      ]);
      await this.#snapshot.confirm();
      for (const view of this.#views.values()) await view.close();
      return made;
    } finally {
      this.#stop.abort(noPass());
      for (const view of this.#views.values()) view.destroy(noPass());
      await this.#snapshot.end();
    }
  }

  /**
   * Tells the receiver once a minute that the pass is still in progress. ESXi may have to clone a disk before
   * it can be read, and the receiver would end a pass that is silent for so long.
   */
  async #keepOpen(): Promise<never> {
    const { peer, uuid } = this.#request;
    for (;;) {
      await this.#clock.sleep(minuteMs, this.#stop.signal);
      await peer.ask('goOn', { uuid });
    }
  }

  async #read(before: PassBase | undefined, digest: string): Promise<Made> {
    const clock = this.#clock;
    const { uuid, peer, beforeSending } = this.#request;
    const {
      targets,
      snapshot: { incremental, checkpoint },
    } = this.#frozen;
    const { definition, mayBeReverted, ...facts } = await this.#frozen.describe();
    const sizes = [];
    for (const target of targets)
      sizes.push({
        target,
        size: (await this.#view(target, incremental.has(target) ? 'changes' : 'all')).size,
      });
    const { keepsBase } = await peer.ask('open', {
      uuid,
      definition: digest === definitionDigest(definition) ? undefined : definition,
      disks: sizes,
    });
    const onRead = (): void => {
      this.#progressAt = clock.elapsed();
    };
    const all = sizes.map(
      (disk) =>
        new DiskSending(disk, (what) => this.#view(disk.target, what), {
          peer,
          uuid,
          beforeSending,
          onRead,
          signal: this.#stop.signal,
        }),
    );

    // The pass builds on the last one only if the receiver still has the same disks, and tracking covers all
    // of them. Otherwise the replica counts as behind, and all blocks are compared.
    const base =
      keepsBase && targets.every((target) => incremental.has(target)) && !mayBeReverted ? before : undefined;
    // `comparedAt` is when all blocks were last compared. 0 means never, so that a comparison is due.
    const { isBehind = true, comparedAt = 0 } = base ?? {};
    if (base !== undefined) for (const disk of all) await disk.sendChanges();
    // With another `run`, as after a start of the VM or in each pass on ESXi, a sample checks the tracking.
    if (!isBehind && base?.run !== facts.run) for (const disk of all) await disk.compareSample();

    // A `cursor` is the block at which a comparison in progress continues. It is undefined if there is none.
    const from = base?.cursor ?? (Math.abs(clock.now() - comparedAt) > compareEveryMs ? 0 : undefined);
    const reached = from === undefined ? undefined : await this.#compare(all, from, { isBehind, comparedAt });
    // If a replica that counted as up to date differs, earlier passes have missed changes. It is then no
    // state of the VM, and the comparison begins again at the first block.
    const isMixed = !isBehind && all.some(({ hasFoundMore }) => hasFoundMore);
    const cursor = isMixed ? 0 : reached;
    const hasFinishedComparison = from !== undefined && cursor === undefined;
    return {
      isMixed,
      share: cursor === undefined ? 1 : cursor / all.reduce((sum, { blocks }) => sum + blocks, 0),
      base: {
        checkpoint,
        cursor,
        ...facts,
        isBehind: cursor !== undefined && (isBehind || isMixed),
        comparedAt: hasFinishedComparison ? clock.now() : comparedAt,
      },
    };
  }

  /**
   * Compares blocks until the time of this pass is up, beginning at the block `from`, counted through all
   * disks. Resolves with the block at which it has stopped, or undefined at the end of the last disk.
   */
  async #compare(
    disks: readonly DiskSending[],
    from: number,
    { isBehind, comparedAt }: Pick<PassBase, 'isBehind' | 'comparedAt'>,
  ): Promise<number | undefined> {
    const clock = this.#clock;
    const { sliceMs } = this.#frozen;
    const { intervalS, onShare } = this.#request;
    const wasNeverCompared = comparedAt === 0;
    const share = wasNeverCompared ? firstShare : routineShare;
    const end = clock.elapsed() + (isBehind ? sliceMs : Math.min(sliceMs, share * 1000 * intervalS));
    let cursor = from;
    let start = 0;
    for (const disk of disks) {
      while (cursor < start + disk.blocks) {
        if (clock.elapsed() > end) return cursor;
        if (isBehind) onShare?.(cursor / disks.reduce((sum, { blocks }) => sum + blocks, 0));
        cursor = start + (await disk.compareFrom(cursor - start));
      }
      start += disk.blocks;
    }
    return undefined;
  }

  /**
   * Opens a disk of the snapshot, once for each `what`. A view that opens after the pass has ended is
   * destroyed.
   */
  async #view(target: string, what: 'changes' | 'all'): Promise<DiskView> {
    const view = this.#views.get(`${target} ${what}`) ?? (await this.#snapshot.open(target, what));
    this.#views.set(`${target} ${what}`, view);
    if (this.#stop.signal.aborted) view.destroy(noPass());
    this.#stop.signal.throwIfAborted();
    return view;
  }
}
