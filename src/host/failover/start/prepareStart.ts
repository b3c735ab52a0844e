import { MinimeError } from '../../../contract/errors.ts';
import { isDisk } from '../../../contract/vm/passedDevice.ts';
import { withTimeout } from '../../../util/time.ts';
import type { Definition } from '../../cluster/quorum-disk/format.ts';
import { mustBeTheVm } from '../../copies/gate.ts';
import { saveOutdatedHere } from '../../copies/saveDefinition.ts';
import type { Host } from '../../host.ts';
import { nodeNameOf } from '../../host.ts';
import { type VmContent, type VmRecord } from '../../ports/hypervisor.ts';
import { mustNotHaveOtherFile } from '../../protection/portability/sameFile.ts';
import { copyIdOf } from '../../store/register/entry.ts';
import { prepareMs } from './limits.ts';
import { currentDefinition, diskPathsOf, mustBeCurrent } from './snapshotLayers.ts';
import { patiently } from './superviseStart.ts';
import { needsReplica, takeReplica } from './takeReplica.ts';

/** What a VM is about to start from. */
export interface Prepared {
  /**
   * - `home`: this host's own definition, because this host is `home` and still has the VM.
   * - `replica`: this host's replica, because the VM is replicated and has local disks.
   * - `saved`: the saved definition from the request.
   * - `newer-snapshot`: this host's own definition, because a snapshot taken here has outdated the saved one.
   */
  source: 'home' | 'replica' | 'saved' | 'newer-snapshot';
  /** How many seconds of writes a start from a replica loses at most. */
  lostS?: number | undefined;
}

/** Makes sure that the VM is defined here with the right definition. Rejects if the VM must not start. */
export async function prepareStart(
  host: Host,
  home: string,
  definition: Definition,
  replicated: true | undefined,
): Promise<Prepared> {
  const { uuid, content } = definition;
  // The home host uses its own definition, with its own NVRAM and TPM state.
  const isHome = (await host.config())?.nodeName === home;
  const own = isHome ? await definedHere(host, uuid) : undefined;
  if (own !== undefined) {
    await Promise.all([mustHaveDisks(host, own, content), mustBeCurrent(host, own, content)]);
    return { source: 'home' };
  }
  if (replicated === true || (await needsReplica(host, definition)))
    return { source: 'replica', lostS: await takeReplica(host, definition) };
  return await defineFromSaved(host, definition);
}

/** Defines the VM from its saved definition, unless this host has a definition with a newer snapshot. */
async function defineFromSaved(host: Host, definition: Definition): Promise<Prepared> {
  const { uuid, name, content } = definition;
  const { clock, log } = host;
  // A host has one definition per UUID. So we check before defining: the definition of an outdated copy must
  // not replace that of the copy which is the VM.
  const copy = { id: copyIdOf(content), host: await nodeNameOf(host) };
  const entry = await mustBeTheVm(host, definition, copy, 'started');
  await withTimeout(saveOutdatedHere(host, entry), prepareMs, { clock }).catch((error: unknown) =>
    log.error({ error, vm: name }, 'cannot save the definition of an outdated copy; the VM replaces it'),
  );
  const current = await currentDefinition(host, uuid, content);
  // An earlier trial may have found that the path of a disk leads to another file on this host.
  await mustNotHaveOtherFile(host, uuid, current.xml);
  // A definition with a newer snapshot is this host's own, so the hypervisor has it already.
  if (current.source === 'saved')
    await patiently(host, () => withTimeout(host.hypervisor.define(uuid, content), prepareMs, { clock }));
  return { source: current.source };
}

async function definedHere(host: Host, uuid: string): Promise<VmRecord | undefined> {
  const vms = await withTimeout(host.hypervisor.vms(), prepareMs, { clock: host.clock });
  return vms.find((vm) => vm.uuid === uuid);
}

/**
 * Rejects with `conflict` if a disk of the VM is not the one that its saved definition has identified. After
 * a boot, shared storage may not be mounted, and an old file with the disk's path may lie below the mount
 * point.
 */
async function mustHaveDisks(host: Host, vm: VmRecord, { devices = [] }: VmContent): Promise<void> {
  // The disks may have been moved since the definition was saved.
  const used = diskPathsOf(vm);
  const disks = devices.filter((device) => isDisk(device) && used.has(device.at));
  try {
    await withTimeout(host.hypervisor.checkDisks(disks), prepareMs, { clock: host.clock });
  } catch (error) {
    if (!(error instanceof MinimeError) || error.kind !== 'conflict') throw error;
    const wayOut = 'If its disks were replaced or moved on purpose, start it once from the console.';
    throw new MinimeError({ ...error.info, cause: `${error.info.cause ?? ''} ${wayOut}`.trim() });
  }
}
