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
import { type FrozenVm, type PassSource } from './pass.ts';
import { type Replicating } from './ports.ts';

interface KvmVm {
  vm: VmRecord;
  disks: readonly LocalDiskFile[];
  /**
   * A text that changes with each start of the VM. It was read before the pass. Undefined if the VM is off.
   */
  run: string | undefined;
  /** The VM's definition without overlays. It is set only while the disks have the overlays of a move. */
  xmlBeforeOverlays?: string;
}

/**
 * Returns the ID under which changes are tracked between two hosts. The ID is the same in both directions, so
 * the tracking lasts through a move.
 */
export const trackingId = (one: string, other: string): string =>
  `replica${definitionDigest([one, other].sort().join()).slice(0, 8)}`;

/** Returns a text that changes when anything writes to the disks of a VM that is off. */
export async function offStamp(images: Images, disks: readonly LocalDiskFile[]): Promise<string> {
  const all = await Promise.all(disks.map(({ path }) => stat(images.at(path))));
  return stampPrefix + definitionDigest(all.map(({ size, mtimeMs }) => `${size} ${mtimeMs}`).join());
}

/**
 * Returns the definition that a replica starts with, which has plain files as its disks. The guest gets a new
 * generation ID (`genid`), since it may have lost writes.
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

/** Prepares a VM of this host as the source of one pass to the host `to`. */
export async function kvmSource(
  { host, source, images, replication }: Replicating,
  kvmVm: KvmVm,
  to: string,
): Promise<PassSource> {
  const { vm, disks, xmlBeforeOverlays } = kvmVm;
  const content = await host.hypervisor.content(vm.uuid);
  mustBeReplicable(content.xml, disks, images.vmFormat);
  if (xmlBeforeOverlays === undefined) await replication.mustWriteTo(vm.uuid, disks);
  const definition = await signedDefinition(host, vm, {
    ...content,
    xml: xmlBeforeOverlays ?? replicaXml(content.xml, vm, disks, images.vmFormat),
  });
  const hasSnapshots = content.snapshots?.some(({ kind }) => kind === 'snapshot') === true;
  const freeze = async (base: PassBase | undefined): Promise<FrozenVm> => {
    const snapshot = await source.snapshot(
      { ...vm, copyId: kvmCopyId(vm.spec.copyMark), isBeingRestored: false },
      {
        repositoryId: trackingId(await nodeNameOf(host), to),
        last: base?.checkpoint ?? null,
        // In a move, the tracking continues in the overlays.
        tracked: new Map(
          xmlBeforeOverlays === undefined
            ? Object.entries(base?.tracked ?? {})
            : disks.map(({ target, path }) => [target, overlayOf(path)]),
        ),
        freeze: false,
        excluded: [],
        alwaysTracks: true,
      },
    );
    const describe: FrozenVm['describe'] = async () => {
      await mustBeOneMoment(host, kvmVm, content, snapshot);
      const run = kvmVm.run ?? (await offStamp(images, disks));
      const isOffAtBothPasses = run.startsWith(stampPrefix) && base?.run.startsWith(stampPrefix) === true;
      return {
        definition,
        run,
        // After a move, the overlays are merged, so the next pass finds the plain disks again.
        tracked: Object.fromEntries(
          xmlBeforeOverlays === undefined
            ? snapshot.tracked
            : disks.map(({ target, path }) => [target, path]),
        ),
        // The replica lacks nothing at all if the VM is off and has no snapshots.
        isAll: kvmVm.run === undefined && !hasSnapshots,
        // No bitmap shows a return to a snapshot, or a file that was copied over the image. The first is
        // possible if a VM with snapshots has another `run`; the second if the files of a VM that is off have
        // changed.
        mayBeReverted: base?.run !== run && (hasSnapshots || isOffAtBothPasses),
      };
    };
    return { snapshot, describe, targets: disks.map(({ target }) => target), sliceMs: 10_000 };
  };
  return { vm, freeze, generation: await generationToSend(host, vm) };
}

/**
 * Rejects unless the definition, the UEFI variables and the TPM state belong to the same moment as the disks:
 * they must be the same as before the snapshot. Each disk must also be defined, attached and tracked.
 */
async function mustBeOneMoment(
  host: Host,
  { vm, disks }: KvmVm,
  content: VmContent,
  snapshot: DiskSnapshot,
): Promise<void> {
  const stateOf = ({ xml, nvram, tpm }: VmContent): unknown => [xml, nvram, tpm];
  if (!isDeepStrictEqual(stateOf(content), stateOf(await host.hypervisor.content(vm.uuid))))
    throw new MinimeError({
      kind: 'busy',
      message: 'Its definition, UEFI variables or TPM state keep changing.',
    });
  const { disks: attached, tracked, doubt, leftOut } = snapshot;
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
