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
 * The sender's side of one pass, for `VmSender` and for a move. `makePass` begins the pass on the receiver,
 * takes a snapshot, has the class `Pass` send the blocks, and commits.
 *
 * A pass normally sends the blocks that change tracking reports. All blocks are compared if tracking cannot
 * be trusted, and also once a week. Such a comparison may take many passes, each of which does one slice.
 */

/** All blocks are compared this often, because change tracking is only a hint. */
const compareEveryMs = 7 * dayMs;
/** The share of the VM's interval that each pass may spend comparing a replica that is up to date. */
const routineTimeShare = 0.05;
/**
 * The share for a replica that is up to date, but was never compared as a whole. Such a replica was made by
 * release 0.4.1 and may hold old blocks, so its first comparison is hurried.
 */
const firstTimeShare = 0.5;

/** What a pass sends and records beside the blocks. `PassBase` explains the fields that it shares. */
export interface SnapshotFacts extends Pick<PassBase, 'run' | 'tracked' | 'isAll'> {
  /** The signed definition with which the replica would start. */
  definition: string;
  /** True if the disks may have changed since the last pass in a way that tracking does not show. */
  mayBeReverted: boolean;
}

/** A VM at one moment, on either platform. */
export interface FrozenVm {
  snapshot: DiskSnapshot;
  /** The names of the replicated disks in the VM, such as `vda`. */
  targets: readonly string[];
  /**
   * How long this pass may compare a replica that is behind. Filling a new replica takes many such passes, so
   * that it can give way to other work and continue afterwards.
   */
  sliceMs: number;
  /** Rejects unless the snapshot is the whole VM. */
  describe(): Promise<SnapshotFacts>;
}

/** A VM that is ready for a pass. `kvmSource` and `esxiSource` make one. */
export interface PassSource {
  vm: NamedVm;
  generation: string;
  /** Takes a snapshot of the disks. `base` is what the receiver has kept of the last pass. */
  freeze(base: PassBase | undefined): Promise<FrozenVm>;
}

export interface PassRequest {
  /** The wanted time between two passes of this VM. It limits the time for a routine comparison. */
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
  /** The ID that the receiver has given to this pass. */
  pass: string;
  /** True if the replica is a state of the VM now, and could start. */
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
    const { share, ...outcome } = await new Pass(host.clock, { ...request, uuid }, frozen)
      .send(base, digest)
      .catch(async (error: unknown) => {
        // The snapshot has added a checkpoint to the tracking. After a failure, `release(false)` drops that
        // new checkpoint. After a commit, `release(true)` drops the old one.
        await snapshot.release?.(false);
        throw error;
      });
    // If the answer to the commit is lost, the old and the new checkpoint both stay, and the next pass learns
    // from the receiver which one counts.
    const committed = await peer.ask('commit', { uuid, ...outcome });
    await snapshot.release?.(true);
    if (outcome.isMixed)
      await noteEvent(host, {
        kind: 'backups-changed',
        severity: 'warning',
        host: await nodeNameOf(host),
        text: `The replica of ${vm.name} lacked changes that were not tracked. It cannot start until it has been compared.`,
      });
    return { ...committed, base: outcome.base, share, warnings: snapshot.warnings?.() };
  } catch (error) {
    // If this call fails too, the receiver ends the pass by itself once it hears nothing more.
    peer.ask('end', { uuid }).catch(() => undefined);
    throw error;
  }
}

/** What `Pass` leaves to be committed. `isMixed` is true if it has found changes that tracking had missed. */
type Outcome = Pick<PassResult, 'base' | 'share'> & { isMixed: boolean };

/** Reads one snapshot, and sends the peer what its replica lacks. `makePass` commits the result. */
class Pass {
  readonly #clock: Clock;
  readonly #request: PassRequest & { uuid: string };
  readonly #frozen: FrozenVm;
  readonly #snapshot: DiskSnapshot;
  /** Aborted when `send` ends, to stop all that is still in progress. */
  readonly #stop = new AbortController();
  /** The open views of the disks, by target and kind of view. */
  readonly #views = new Map<string, DiskView>();
  /** When data was last read, by `clock.elapsed`. The snapshot watches this to notice a pass that hangs. */
  #progressAt: number;

  constructor(clock: Clock, request: PassRequest & { uuid: string }, frozen: FrozenVm) {
    this.#clock = clock;
    this.#request = request;
    this.#frozen = frozen;
    this.#snapshot = frozen.snapshot;
    this.#progressAt = clock.elapsed();
  }

  /** Sends the blocks. It always ends the snapshot, whatever the peer does, so that no guest has to wait. */
  async send(base: PassBase | undefined, digest: string): Promise<Outcome> {
    const { signal } = this.#request;
    try {
      // `#sendDisks` does the work. The other three promises never resolve, and reject if the pass must end.
      const outcome = await Promise.race([
        this.#sendDisks(base, digest),
        this.#keepOpen(),
        this.#snapshot.watch(() => this.#progressAt, this.#stop.signal),
        aborted(signal).then(() => Promise.reject(signal.reason as Error)),
      ]);
      await this.#snapshot.confirm();
      for (const view of this.#views.values()) await view.close();
      return outcome;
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

  /** `lastBase` is what the last pass has left. `digest` identifies the definition that the receiver has. */
  async #sendDisks(lastBase: PassBase | undefined, digest: string): Promise<Outcome> {
    const clock = this.#clock;
    const { incremental, checkpoint } = this.#snapshot;
    const { definition, mayBeReverted, ...facts } = await this.#frozen.describe();
    const { disks, keepsBase } = await this.#openDisks(definition, digest);

    // The pass builds on the last one only if the receiver still has the same disks, and tracking covers all
    // of them. Otherwise the replica counts as behind, and all blocks are compared.
    const isTrackingComplete = this.#frozen.targets.every((target) => incremental.has(target));
    const base = keepsBase && isTrackingComplete && !mayBeReverted ? lastBase : undefined;
    const isBehind = base?.isBehind ?? true;
    // `comparedAt` is when all blocks were last compared. 0 means never, so that a comparison is due.
    const comparedAt = base?.comparedAt ?? 0;
    if (base !== undefined) for (const disk of disks) await disk.sendChanges();
    // A sample checks the tracking if `run` has changed: after a start of the VM, and in each pass on ESXi.
    if (!isBehind && base?.run !== facts.run) for (const disk of disks) await disk.compareSample();

    // A cursor is the block at which a comparison continues. It is undefined if none is in progress.
    const isComparisonDue = Math.abs(clock.now() - comparedAt) > compareEveryMs;
    const startCursor = base?.cursor ?? (isComparisonDue ? 0 : undefined);
    const endCursor =
      startCursor === undefined
        ? undefined
        : await this.#compare(disks, startCursor, { isBehind, comparedAt });
    // If a replica that counted as up to date differs, earlier passes have missed changes. The replica is
    // then no state of the VM, and the comparison begins again at the first block.
    const isMixed = !isBehind && disks.some(({ hasFoundDifference }) => hasFoundDifference);
    const cursor = isMixed ? 0 : endCursor;
    const hasFinishedComparison = startCursor !== undefined && cursor === undefined;
    return {
      isMixed,
      share: cursor === undefined ? 1 : cursor / totalBlocks(disks),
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
   * Opens the disks in the snapshot and on the receiver, and sends the definition if it has changed.
   * `keepsBase` is false if the receiver has dropped what the last pass had left, as when the disks differ.
   */
  async #openDisks(
    definition: string,
    digest: string,
  ): Promise<{ disks: DiskSending[]; keepsBase: boolean }> {
    const { uuid, peer, beforeSending } = this.#request;
    const sizes = [];
    for (const target of this.#frozen.targets) {
      const view = await this.#view(target, this.#snapshot.incremental.has(target) ? 'changes' : 'all');
      sizes.push({ target, size: view.size });
    }
    const { keepsBase } = await peer.ask('open', {
      uuid,
      definition: digest === definitionDigest(definition) ? undefined : definition,
      disks: sizes,
    });
    const onRead = (): void => {
      this.#progressAt = this.#clock.elapsed();
    };
    const options = { peer, uuid, beforeSending, onRead, signal: this.#stop.signal };
    const disks = sizes.map(
      (disk) => new DiskSending(disk, (what) => this.#view(disk.target, what), options),
    );
    return { disks, keepsBase };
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
    const timeShare = wasNeverCompared ? firstTimeShare : routineTimeShare;
    const deadline = clock.elapsed() + (isBehind ? sliceMs : Math.min(sliceMs, timeShare * 1000 * intervalS));
    let cursor = from;
    let diskStart = 0;
    for (const disk of disks) {
      while (cursor < diskStart + disk.blocks) {
        if (clock.elapsed() > deadline) return cursor;
        if (isBehind) onShare?.(cursor / totalBlocks(disks));
        cursor = diskStart + (await disk.compareFrom(cursor - diskStart));
      }
      diskStart += disk.blocks;
    }
    return undefined;
  }

  /**
   * Returns a view of a disk's changes or of all its data, and opens it at the first call. A view that opens
   * after the pass has ended is destroyed.
   */
  async #view(target: string, what: 'changes' | 'all'): Promise<DiskView> {
    const view = this.#views.get(`${target} ${what}`) ?? (await this.#snapshot.open(target, what));
    this.#views.set(`${target} ${what}`, view);
    if (this.#stop.signal.aborted) view.destroy(noPass());
    this.#stop.signal.throwIfAborted();
    return view;
  }
}

const totalBlocks = (disks: readonly DiskSending[]): number =>
  disks.reduce((sum, { blocks }) => sum + blocks, 0);
