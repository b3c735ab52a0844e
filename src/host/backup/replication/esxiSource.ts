import { randomUUID } from 'node:crypto';
import { MinimeError } from '../../../contract/errors.ts';
import { shortestVmwareIntervalS } from '../../../contract/vm/replicas.ts';
import { hasPassed } from '../../../contract/vmware/probe.ts';
import { domainName } from '../../../vmware/domain.ts';
import { type KeptVm } from '../../cluster/vmware-access/keptVms.ts';
import { reach } from '../../cluster/vmware-access/reach.ts';
import { mustBeTheVm } from '../../copies/gate.ts';
import { type Host } from '../../host.ts';
import { signedVmwareDefinition } from '../../replicas/definition.ts';
import { generationIn } from '../../replicas/generation.ts';
import { type PassBase } from '../../replicas/records.ts';
import { vmwareCopyId } from '../../store/register/entry.ts';
import { snapshotOf } from '../sources/vmware/snapshot.ts';
import { type FrozenVm, type PassSource } from './pass.ts';

/** Where the replica lies. */
interface Destination {
  /** True if the peer is a Linux host, and false if it is an ESXi host. */
  isForKvm: boolean;
  /** The folder for the disks on a Linux host. Undefined if the admin wants the replica on ESXi. */
  folder: string | undefined;
}

/**
 * Prepares a VM on ESXi as the source of one pass (`pass.ts`), which the keeper's sender makes. Rejects if
 * this copy must not be replicated. The pass then calls `freeze`, which takes a snapshot on the ESXi host.
 */
export async function esxiSource(
  host: Host,
  vm: KeptVm,
  { isForKvm, folder }: Destination,
): Promise<PassSource> {
  const { uuid, name, vmx } = vm;
  if (isForKvm && folder === undefined)
    throw new MinimeError({ kind: 'busy', message: 'Its replica is moving to an ESXi host.' });
  const sameUuid = vm.findings.find(({ id }) => id === 'vmware-same-uuid');
  if (sameUuid !== undefined)
    throw new MinimeError({ kind: 'conflict', message: sameUuid.title, remedy: sameUuid.remedy });
  const entry = await mustBeTheVm(host, vm, { id: vmwareCopyId(vmx), host: vm.host }, 'replicated');
  const generation = generationIn(entry);
  // On a Linux host, the file names contain a part of the generation's ID, because the disks from an earlier
  // time on KVM may still be there.
  const fileStem = `${domainName(name)}-${(entry?.current?.id ?? uuid).slice(-6)}`;
  const pathOf = (target: string): string =>
    isForKvm ? `${folder}/${fileStem}-${target}.qcow2` : `${target}.vmdk`;
  return { vm, generation, freeze: (base) => takeSnapshot(host, vm, pathOf, base) };
}

/**
 * Takes the snapshot that a pass reads. `pathOf` returns the path of a disk on the peer, and `base` is what
 * the last pass has left, if the peer has any.
 */
async function takeSnapshot(
  host: Host,
  vm: KeptVm,
  pathOf: (target: string) => string,
  base: PassBase | undefined,
): Promise<FrozenVm> {
  const reached = await reach(host, vm.host);
  const { snapshot, definition } = await snapshotOf(reached, vm, {
    // ESXi needs only `tracked` to find the changes since the last pass, and no repository or checkpoint.
    repositoryId: '',
    last: null,
    tracked: new Map(Object.entries(base?.tracked ?? {})),
    freeze: false,
    excluded: [],
    alwaysTracks: true,
  }).catch(async (error: unknown) => {
    await reached.vmware.close();
    throw error;
  });
  const targets = snapshot.disks.map(({ target }) => target);

  const describe: FrozenVm['describe'] = async () => {
    const missingDisk =
      definition.disks.find((target) => !targets.includes(target)) ?? snapshot.leftOut[0]?.target;
    if (missingDisk !== undefined)
      throw new MinimeError({
        kind: 'unsupported',
        message: `Its replica would lack the disk ${missingDisk}.`,
        remedy: 'Make that an ordinary, dependent disk.',
      });
    return {
      definition: await signedVmwareDefinition(host, {
        uuid: vm.uuid,
        name: vm.name,
        vmware: { host: vm.host, vmx: vm.vmx },
        disks: targets.map((target) => ({ target, path: pathOf(target) })),
        files: new Map(definition.files.map(({ path, bytes }) => [path, bytes])),
      }),
      // A pass compares a sample of blocks if `run` has changed. A random `run` makes each pass do that.
      run: randomUUID(),
      tracked: Object.fromEntries(snapshot.tracked),
      mayBeReverted: false,
    };
  };

  // A comparison is cut into slices only if the next pass can continue it, which needs change tracking. The
  // probe of the ESXi host must have shown that tracking works, and also NFC, the protocol that reads disks.
  const { probe } = reached.known;
  const canTrack = hasPassed(probe, 'tracking') && hasPassed(probe, 'nfc');
  // If a comparison is in progress already, the changes since its last slice must be known too.
  const trackedDisks = base?.isBehind === true ? snapshot.incremental : snapshot.tracked;
  const canContinueLater = canTrack && targets.every((target) => trackedDisks.has(target));
  return {
    snapshot,
    targets,
    describe,
    sliceMs: canContinueLater ? 1000 * shortestVmwareIntervalS : Number.POSITIVE_INFINITY,
  };
}
