import { isDeepStrictEqual } from 'node:util';
import { MinimeError } from '../../../contract/errors.ts';
import { aborted } from '../../../util/time.ts';
import { dayMs } from '../../../util/units.ts';
import { kvmCopyId } from '../../copies/entry.ts';
import { noteEvent } from '../../history/note.ts';
import { nodeNameOf } from '../../host.ts';
import { type VmContent, type VmRecord } from '../../ports/hypervisor.ts';
import { definitionDigest, signedDefinition } from '../../replicas/definition.ts';
import { generationToSend } from '../../replicas/generation.ts';
import { mustBeReplicable } from '../../replicas/localDisks.ts';
import { type LocalDiskFile, type PassBase } from '../../replicas/records.ts';
import { stat } from '../../util/files.ts';
import { type Images } from '../images/images.ts';
import { changeDefinition } from '../restore/kvm/definition.ts';
import { stampPrefix } from '../sources/diskStamp.ts';
import { type DiskSnapshot, type DiskView } from '../sources/source.ts';
import { noPass } from '../targets/replica/incomingPass.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { DiskSending } from './diskSending.ts';
import { overlayOf, type Replicating } from './ports.ts';

/** Tracking is only a hint. */
const compareEveryMs = 7 * dayMs;
/** How long one pass compares. A first copy is many passes, so that it can give way and go on. */
const sliceMs = { behind: 10_000, routine: 500 };

export interface PassOrder {
  vm: VmRecord;
  disks: readonly LocalDiskFile[];
  to: string;
  peer: ReplicaPeer;
  /** From before the pass. Undefined if the VM is off. */
  run: string | undefined;
  /** Set while its disks have the overlays of a move: its definition without them. */
  coveredXml?: string;
  signal: AbortSignal;
  beforeSending: (bytes: number) => Promise<void>;
  /** Gets the age of the replica so far, if that could start. */
  onBegun?: (ageMs: number | undefined) => void;
}

export interface PassResult {
  pass: string;
  isReady: boolean;
  base: PassBase;
  /** Of the comparison, 0 to 1. */
  share: number;
}

/** Names the tracking between two hosts. It is the same in both directions, so it lasts through a move. */
export const trackingId = (one: string, other: string): string =>
  `replica${definitionDigest([one, other].sort().join()).slice(0, 8)}`;

/** Changes when anything writes to the disks of a VM that is off. */
export async function offStamp(images: Images, disks: readonly LocalDiskFile[]): Promise<string> {
  const all = await Promise.all(disks.map(({ path }) => stat(images.at(path))));
  return stampPrefix + definitionDigest(all.map(({ size, mtimeMs }) => `${size} ${mtimeMs}`).join());
}

/** With plain files as its disks. The guest gets a new generation ID, since it may have lost writes. */
export const replicaXml = (
  xml: string,
  { spec }: VmRecord,
  disks: readonly LocalDiskFile[],
  format: string,
): string =>
  changeDefinition(xml, {
    disks: new Map(disks.map(({ target, path }) => [target, { path, format }])),
    nvramPath: spec.nvramPath ?? '',
  });

/** Sends the state of a VM at one moment, or a part of a longer comparison. The caller holds `disksLock`. */
export async function makePass(platform: Replicating, order: PassOrder): Promise<PassResult> {
  const { host, source, images } = platform;
  const { vm, disks, peer, coveredXml } = order;
  const { uuid } = vm;
  const content = await host.hypervisor.content(uuid);
  mustBeReplicable(content.xml, disks, images.vmFormat);
  const definition = await signedDefinition(host, vm, {
    ...content,
    xml: coveredXml ?? replicaXml(content.xml, vm, disks, images.vmFormat),
  });
  const { base, digest, ageMs } = await peer.ask('begin', {
    uuid,
    generation: await generationToSend(host, vm),
  });
  order.onBegun?.(ageMs);
  try {
    const snapshot = await source.snapshot(
      { ...vm, copyId: kvmCopyId(vm.spec.copyMark), isBeingRestored: false },
      {
        repositoryId: trackingId(await nodeNameOf(host), order.to),
        last: base?.checkpoint ?? null,
        tracked: new Map(
          coveredXml === undefined
            ? Object.entries(base?.tracked ?? {})
            : disks.map(({ target, path }) => [target, overlayOf(path)]),
        ),
        freeze: false,
        excluded: [],
        alwaysTracks: true,
      },
    );
    const pass = new Pass(platform, order, snapshot, content);
    const { share, ...made } = await pass
      .send(base, digest === definitionDigest(definition) ? undefined : definition)
      .catch(async (error: unknown) => {
        await snapshot.release?.(false);
        throw error;
      });
    // If its answer is lost, both checkpoints stay, and the next pass learns which one counts.
    const committed = await peer.ask('commit', { uuid, ...made });
    await snapshot.release?.(true);
    if (made.isMixed)
      await noteEvent(host, {
        kind: 'backups-changed',
        severity: 'warning',
        host: await nodeNameOf(host),
        text: `The replica of ${vm.name} lacked changes that were not tracked. It cannot start until it has been compared.`,
      });
    return { ...committed, base: made.base, share };
  } catch (error) {
    peer.ask('end', { uuid }).catch(() => undefined);
    throw error;
  }
}

type Made = Pick<PassResult, 'base' | 'share'> & { isMixed: boolean };

class Pass {
  readonly #platform: Replicating;
  readonly #order: PassOrder;
  readonly #snapshot: DiskSnapshot;
  readonly #content: VmContent;
  readonly #stop = new AbortController();
  readonly #views = new Map<string, DiskView>();
  #progressAt: number;

  constructor(platform: Replicating, order: PassOrder, snapshot: DiskSnapshot, content: VmContent) {
    this.#platform = platform;
    this.#order = order;
    this.#snapshot = snapshot;
    this.#content = content;
    this.#progressAt = platform.host.clock.elapsed();
  }

  /** Ends the snapshot whatever the peer does: no guest waits for its replica. */
  async send(base: PassBase | undefined, definition: string | undefined): Promise<Made> {
    const { signal } = this.#order;
    try {
      const made = await Promise.race([
        this.#read(base, definition),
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

  async #read(before: PassBase | undefined, definition: string | undefined): Promise<Made> {
    const {
      host: { clock },
      images,
    } = this.#platform;
    const {
      vm: { uuid },
      disks,
      peer,
      beforeSending,
      coveredXml,
    } = this.#order;
    const { incremental, checkpoint, tracked } = this.#snapshot;
    await this.#mustBeOneMoment();
    const sizes = [];
    for (const { target } of disks)
      sizes.push({
        target,
        size: (await this.#view(target, incremental.has(target) ? 'changes' : 'all')).size,
      });
    const { keepsBase } = await peer.ask('open', { uuid, definition, disks: sizes });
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
    const run = this.#order.run ?? (await offStamp(images, disks));
    const base =
      keepsBase &&
      disks.every(({ target }) => incremental.has(target)) &&
      !this.#mayBeReverted(before?.run, run)
        ? before
        : undefined;
    const { isBehind = true, comparedAt = 0 } = base ?? {};
    if (base !== undefined) for (const disk of all) await disk.sendChanges();
    if (!isBehind && base?.run !== run) for (const disk of all) await disk.compareSample();

    const from = base?.cursor ?? (Math.abs(clock.now() - comparedAt) > compareEveryMs ? 0 : undefined);
    const reached =
      from === undefined
        ? undefined
        : await this.#compare(all, from, isBehind ? sliceMs.behind : sliceMs.routine);
    const isMixed = !isBehind && all.some(({ hasFoundMore }) => hasFoundMore);
    const cursor = isMixed ? 0 : reached;
    return {
      isMixed,
      share: cursor === undefined ? 1 : cursor / all.reduce((sum, { blocks }) => sum + blocks, 0),
      base: {
        checkpoint,
        run,
        cursor,
        tracked: Object.fromEntries(
          coveredXml === undefined ? tracked : disks.map(({ target, path }) => [target, path]),
        ),
        isAll: this.#order.run === undefined && !this.#hasSnapshots,
        isBehind: cursor !== undefined && (isBehind || isMixed),
        comparedAt: from !== undefined && cursor === undefined ? clock.now() : comparedAt,
      },
    };
  }

  get #hasSnapshots(): boolean {
    return this.#content.snapshots?.some(({ kind }) => kind === 'snapshot') === true;
  }

  /** No bitmap shows a return to a snapshot, or a file that was copied over the image. */
  #mayBeReverted(before: string | undefined, now: string): boolean {
    return (
      before !== now &&
      (this.#hasSnapshots || (now.startsWith(stampPrefix) && before?.startsWith(stampPrefix) === true))
    );
  }

  /** Resolves with where it has stopped. Undefined at the end of the last disk. */
  async #compare(disks: readonly DiskSending[], from: number, forMs: number): Promise<number | undefined> {
    const { clock } = this.#platform.host;
    const end = clock.elapsed() + forMs;
    let [cursor, start] = [from, 0];
    for (const disk of disks) {
      while (cursor < start + disk.blocks) {
        if (clock.elapsed() > end) return cursor;
        cursor = start + (await disk.compareFrom(cursor - start));
      }
      start += disk.blocks;
    }
    return undefined;
  }

  /** The definition, the UEFI variables and the TPM state must be those of the disks. */
  async #mustBeOneMoment(): Promise<void> {
    const { vm, disks } = this.#order;
    const stateOf = ({ xml, nvram, tpm }: VmContent): unknown => [xml, nvram, tpm];
    if (
      !isDeepStrictEqual(
        stateOf(this.#content),
        stateOf(await this.#platform.host.hypervisor.content(vm.uuid)),
      )
    )
      throw new MinimeError({
        kind: 'busy',
        message: 'Its definition, UEFI variables or TPM state keep changing.',
      });
    const { disks: attached, tracked, doubt, leftOut } = this.#snapshot;
    const odd = [...disks, ...attached].find(
      ({ target }) => !tracked.has(target) || !disks.some((disk) => disk.target === target),
    );
    if (odd === undefined) return;
    throw new MinimeError({
      kind: 'conflict',
      message: `Disk ${odd.target} is not both defined and attached, or its changes cannot be tracked.`,
      cause: leftOut.find(({ target }) => target === odd.target)?.why ?? doubt,
      remedy:
        'Attach disks with --persistent, or shut the VM down and start it. An old image needs "qemu-img amend -o compat=1.1".',
    });
  }

  async #view(target: string, what: 'changes' | 'all'): Promise<DiskView> {
    const view = this.#views.get(`${target} ${what}`) ?? (await this.#snapshot.open(target, what));
    this.#views.set(`${target} ${what}`, view);
    if (this.#stop.signal.aborted) view.destroy(noPass());
    this.#stop.signal.throwIfAborted();
    return view;
  }
}
