import { isDeepStrictEqual } from 'node:util';
import { MinimeError } from '../../../contract/errors.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { type VmContent, type VmRecord } from '../../ports/hypervisor.ts';
import { definitionDigest, signedDefinition } from '../../replicas/definition.ts';
import { generationToSend } from '../../replicas/generation.ts';
import { mustBeReplicable, overlayOf } from '../../replicas/localDisks.ts';
import { type LocalDiskFile, type PassBase } from '../../replicas/records.ts';
import { kvmCopyId } from '../../store/register/entry.ts';
import { stat } from '../../util/files.ts';
import { type Images } from '../images/images.ts';
import { changeDefinition } from '../restore/kvm/definition.ts';
import { stampPrefix } from '../sources/diskStamp.ts';
import { type DiskSnapshot } from '../sources/source.ts';
import { type FrozenVm, type PassSource, type SnapshotFacts } from './pass.ts';
import { type Replicating } from './ports.ts';

/*
 * Makes a VM on KVM the source of a pass (`pass.ts`). The sender uses this for its regular passes, and a move
 * (`departure.ts`) for one pass before it adds overlays and one after.
 *
 * A pass uses its source in three steps: `kvmSource` checks the VM and signs its definition, `takeSnapshot`
 * fixes the disks at one moment, and `describeSnapshot` returns the facts that the next pass builds on.
 */

/** How long one pass may compare a replica that is behind. The next pass continues the comparison. */
const sliceMs = 10_000;

/** The VM as the caller has found it, before the pass. */
interface KvmVm {
  vm: VmRecord;
  disks: readonly LocalDiskFile[];
  /** Identifies one run of the VM, so it changes with each start. Undefined if the VM is off. */
  run: string | undefined;
  /** The VM's definition without overlays. It is set only while the disks have the overlays of a move. */
  xmlBeforeOverlays?: string;
}

/** The VM with what `kvmSource` has read before the snapshot. */
interface PreparedVm extends KvmVm {
  /** The VM's XML, UEFI variables, TPM state and snapshots. */
  content: VmContent;
  /** The signed definition with which the replica would start. */
  definition: string;
}

/** Prepares a VM of this host as the source of one pass to `peer`. Rejects if it can have no replica. */
export async function kvmSource(platform: Replicating, kvmVm: KvmVm, peer: string): Promise<PassSource> {
  const { host, images, replication } = platform;
  const { vm, disks, xmlBeforeOverlays } = kvmVm;
  const content = await host.hypervisor.content(vm.uuid);
  mustBeReplicable(content.xml, disks, images.vmFormat);
  // In a move, the VM writes to its overlays on purpose.
  if (xmlBeforeOverlays === undefined) await replication.mustWriteTo(vm.uuid, disks);
  const definition = await signedDefinition(host, vm, {
    ...content,
    xml: xmlBeforeOverlays ?? replicaXml(content.xml, vm, disks, images.vmFormat),
  });
  const prepared = { ...kvmVm, content, definition };
  return {
    vm,
    generation: await generationToSend(host, vm),
    freeze: (base) => takeSnapshot(platform, prepared, peer, base),
  };
}

/** Takes the snapshot that a pass reads. `base` is what the last pass has left, if the peer has any. */
async function takeSnapshot(
  platform: Replicating,
  prepared: PreparedVm,
  peer: string,
  base: PassBase | undefined,
): Promise<FrozenVm> {
  const { host, source } = platform;
  const { vm, disks } = prepared;
  const snapshot = await source.snapshot(
    { ...vm, copyId: kvmCopyId(vm.spec.copyMark), isBeingRestored: false },
    {
      // Backups track changes for each repository. A replica has no repository, and uses its own ID instead.
      repositoryId: trackingId(await nodeNameOf(host), peer),
      last: base?.checkpoint ?? null,
      tracked: trackedAtThisPass(prepared, base),
      // The guest's file systems are not frozen for a pass.
      freeze: false,
      excluded: [],
      alwaysTracks: true,
    },
  );
  return {
    snapshot,
    targets: disks.map(({ target }) => target),
    sliceMs,
    describe: () => describeSnapshot(platform, prepared, snapshot, base),
  };
}

/** Checks that the snapshot is the whole VM at one moment, and returns what the next pass builds on. */
async function describeSnapshot(
  { host, images }: Replicating,
  prepared: PreparedVm,
  snapshot: DiskSnapshot,
  base: PassBase | undefined,
): Promise<SnapshotFacts> {
  await mustHaveSameContent(host, prepared);
  mustTrackAllDisks(prepared.disks, snapshot);
  const { disks, content, definition } = prepared;
  const isOff = prepared.run === undefined;
  const hasVmSnapshots = content.snapshots?.some(({ kind }) => kind === 'snapshot') === true;
  // The base has a single field, `run`, for the run of a VM that runs and for the stamp of a VM that is off.
  const runOrStamp = prepared.run ?? (await offStamp(images, disks));
  const isAsAtLastPass = base?.run === runOrStamp;
  const wasOffAtLastPass = base !== undefined && isOffStamp(base.run);

  // Tracking misses two kinds of change. A return to one of the VM's own snapshots shows as another run or
  // stamp. A file that was copied over an image while the VM was off shows as another stamp.
  const mayBeBackAtSnapshot = hasVmSnapshots && !isAsAtLastPass;
  const mayBeOverwritten = isOff && wasOffAtLastPass && !isAsAtLastPass;
  return {
    definition,
    run: runOrStamp,
    tracked: trackedAtNextPass(prepared, snapshot),
    // `isAll` says that the replica lacks nothing of the VM: neither later writes nor the VM's own snapshots.
    isAll: isOff && !hasVmSnapshots,
    mayBeReverted: mayBeBackAtSnapshot || mayBeOverwritten,
  };
}

/*
 * The changes of each disk are tracked in one image, which a pass normally learns from the pass before it.
 * A move changes that image twice, so the pass under its overlays states both images itself:
 *
 * | pass | expects the tracking in | tells the next pass to expect it in |
 * |---|---|---|
 * | without overlays | the images that the last pass has named | the images that the snapshot names |
 * | with overlays | the overlays, which were added since | the plain disks, as the overlays will be merged |
 */

function trackedAtThisPass(
  { disks, xmlBeforeOverlays }: KvmVm,
  base: PassBase | undefined,
): Map<string, string> {
  if (xmlBeforeOverlays === undefined) return new Map(Object.entries(base?.tracked ?? {}));
  return new Map(disks.map(({ target, path }) => [target, overlayOf(path)]));
}

function trackedAtNextPass({ disks, xmlBeforeOverlays }: KvmVm, snapshot: DiskSnapshot): PassBase['tracked'] {
  if (xmlBeforeOverlays === undefined) return Object.fromEntries(snapshot.tracked);
  return Object.fromEntries(disks.map(({ target, path }) => [target, path]));
}

/**
 * Rejects unless the definition, the UEFI variables and the TPM state are the same as before the snapshot.
 * Otherwise they might belong to another moment than the disks.
 */
async function mustHaveSameContent(host: Host, { vm, content }: PreparedVm): Promise<void> {
  const comparedParts = ({ xml, nvram, tpm }: VmContent): unknown => [xml, nvram, tpm];
  if (!isDeepStrictEqual(comparedParts(content), comparedParts(await host.hypervisor.content(vm.uuid))))
    throw new MinimeError({
      kind: 'busy',
      message: 'Its definition, UEFI variables or TPM state keep changing.',
    });
}

/** Throws unless each disk is in the VM's definition, is attached to the VM, and has its changes tracked. */
function mustTrackAllDisks(defined: readonly LocalDiskFile[], snapshot: DiskSnapshot): void {
  const { disks: attached, tracked, doubt, leftOut } = snapshot;
  const isDefined = (target: string): boolean => defined.some((disk) => disk.target === target);
  const unusable = [...defined, ...attached].find(({ target }) => !tracked.has(target) || !isDefined(target));
  if (unusable === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `Disk ${unusable.target} is not both defined and attached, or its changes cannot be tracked.`,
    cause:
      leftOut.find(({ target }) => target === unusable.target)?.why ??
      snapshot.doubts?.get(unusable.target) ??
      doubt,
    remedy:
      'Attach disks with --persistent, or shut the VM down and start it. An old image needs "qemu-img amend -o compat=1.1".',
  });
}

/**
 * Returns the ID under which changes are tracked between two hosts. The ID is the same in both directions, so
 * the tracking lasts through a move.
 */
export const trackingId = (hostName: string, peerName: string): string =>
  `replica${definitionDigest([hostName, peerName].sort().join()).slice(0, 8)}`;

/** Returns a text that changes when anything writes to the disks of a VM that is off. */
export async function offStamp(images: Images, disks: readonly LocalDiskFile[]): Promise<string> {
  const files = await Promise.all(disks.map(({ path }) => stat(images.at(path))));
  return stampPrefix + definitionDigest(files.map(({ size, mtimeMs }) => `${size} ${mtimeMs}`).join());
}

/** True if the stored `run` of a base is a stamp from `offStamp`, so that the VM was off at that pass. */
const isOffStamp = (storedRun: string): boolean => storedRun.startsWith(stampPrefix);

/**
 * Returns the definition that a replica starts with, which has plain files as its disks. The guest gets a new
 * `genid`, the ID by which it notices that it may have lost writes.
 */
export const replicaXml = (
  xml: string,
  { spec }: VmRecord,
  disks: readonly LocalDiskFile[],
  format: string,
): string =>
  changeDefinition(xml, {
    disks: new Map(disks.map(({ target, path }) => [target, { path, format }])),
    // A VM without UEFI variables has no path for them, and its definition has no place for one.
    nvramPath: spec.nvramPath ?? '',
  });
