import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { outdatedDefinition } from '../../../contract/vm/startOutcome.ts';
import { withTimeout } from '../../../util/time.ts';
import type { Host } from '../../host.ts';
import { type DiskLayer, type VmContent, type VmRecord } from '../../ports/hypervisor.ts';
import { prepareMs } from './limits.ts';

/*
 * An external snapshot puts a new file, a layer, on top of each disk, and the VM writes to the layer from
 * then on. A definition that still names the disk below is outdated: a start from it would lose those writes.
 */

/**
 * Rejects with `conflict` if a snapshot has outdated this host's own definition. That happens even to the
 * home host, if the VM got the snapshot on a host that died before the handover.
 */
export async function mustBeCurrent(host: Host, vm: VmRecord, saved: VmContent): Promise<void> {
  const layer = await layerAboveOwn(host, vm, saved);
  if (layer !== undefined) throw outdatedBy(layer);
}

/** Finds a layer on top of a disk of `vm`, which is defined on this host. */
async function layerAboveOwn(host: Host, vm: VmRecord, saved: VmContent): Promise<DiskLayer | undefined> {
  const ownContent = await contentHere(host, vm.uuid);
  if (ownContent !== undefined) return await layerAbove(host, ownContent);
  // We cannot read the whole definition, but libvirt may still be able to start it. So we check the `saved`
  // definition instead, and ignore those of its disks that the VM no longer has.
  const layers = await layersAbove(host, saved);
  return layers.find(({ disk }) => diskPathsOf(vm).has(disk));
}

/**
 * Chooses the definition to start from, which is `saved` unless a snapshot has outdated it. If the snapshot
 * was taken here, this host still has the right definition, which is chosen instead. Otherwise rejects with
 * `conflict`.
 */
export async function currentDefinition(
  host: Host,
  uuid: string,
  saved: VmContent,
): Promise<{ source: 'saved' | 'newer-snapshot'; xml: string }> {
  const layer = await layerAbove(host, saved);
  if (layer === undefined) return { source: 'saved', xml: saved.xml };
  const ownContent = await contentHere(host, uuid);
  // This host's definition is right if it uses the newer file, and no further layer lies on top.
  const usesLayer = ownContent?.xml.includes(layer.above) === true;
  if (usesLayer && (await layerAbove(host, ownContent)) === undefined)
    return { source: 'newer-snapshot', xml: ownContent.xml };
  throw outdatedBy(layer);
}

const outdatedBy = ({ disk, above }: DiskLayer): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${outdatedDefinition}: ${above} was begun on top of ${disk} since, by a snapshot.`,
    cause: `Started from ${disk}, it would lose what it wrote since. Define it by hand with ${above}, and start it.`,
  });

/** Finds the layers that lie on top of the disks of this definition. */
const layersAbove = ({ clock, hypervisor }: Host, content: VmContent): Promise<DiskLayer[]> =>
  withTimeout(hypervisor.layersAbove(content), prepareMs, { clock });

export const layerAbove = async (host: Host, content: VmContent): Promise<DiskLayer | undefined> =>
  (await layersAbove(host, content))[0];

export const diskPathsOf = ({ spec }: VmRecord): Set<string> =>
  new Set(spec.disks.flatMap(({ source }) => (source !== undefined && 'path' in source ? source.path : [])));

/** Undefined if this host has no definition of the VM, or cannot read all of it. */
const contentHere = ({ clock, hypervisor, log }: Host, uuid: string): Promise<VmContent | undefined> =>
  withTimeout(hypervisor.content(uuid), prepareMs, { clock }).catch((error: unknown) => {
    if (toErrorInfo(error).kind !== 'not-found')
      log.warn({ error, uuid }, 'cannot read the own definition of a VM');
    return undefined;
  });
