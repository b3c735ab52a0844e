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

/**
 * Prepares a VM on ESXi as the source of one pass. `isForKvm` is true if the peer is a Linux host, and
 * `folder` is where the disks lie on that host.
 */
export async function esxiSource(
  host: Host,
  vm: KeptVm,
  folder: string | undefined,
  isForKvm: boolean,
): Promise<PassSource> {
  const { uuid, name, vmx } = vm;
  if (isForKvm && folder === undefined)
    throw new MinimeError({ kind: 'busy', message: 'Its replica is moving to an ESXi host.' });
  const twin = vm.findings.find(({ id }) => id === 'vmware-same-uuid');
  if (twin !== undefined)
    throw new MinimeError({ kind: 'conflict', message: twin.title, remedy: twin.remedy });
  const entry = await mustBeTheVm(host, vm, { id: vmwareCopyId(vmx), host: vm.host }, 'replicated');
  const generation = generationIn(entry);
  // The file names contain a part of the generation's ID, because the disks of an earlier stay on KVM are
  // still there.
  const stem = `${domainName(name)}-${(entry?.current?.id ?? uuid).slice(-6)}`;
  // The pass calls this to take its snapshot. `base.tracked` has the disks whose changes ESXi tracks since
  // the last pass. `repositoryId` and `last` are not needed for that.
  const freeze = async (base: PassBase | undefined): Promise<FrozenVm> => {
    const reached = await reach(host, vm.host);
    const tracked = new Map(Object.entries(base?.tracked ?? {}));
    const { snapshot, definition } = await snapshotOf(reached, vm, {
      repositoryId: '',
      last: null,
      tracked,
      freeze: false,
      excluded: [],
      alwaysTracks: true,
    }).catch(async (error: unknown) => {
      await reached.vmware.close();
      throw error;
    });
    const targets = snapshot.disks.map(({ target }) => target);
    const describe: FrozenVm['describe'] = async () => {
      // `gap` is a disk of the VM that the snapshot lacks.
      const gap = definition.disks.find((target) => !targets.includes(target)) ?? snapshot.leftOut[0]?.target;
      if (gap !== undefined)
        throw new MinimeError({
          kind: 'unsupported',
          message: `Its replica would lack the disk ${gap}.`,
          remedy: 'Make that an ordinary, dependent disk.',
        });
      const disks = targets.map((target) => ({
        target,
        path: isForKvm ? `${folder}/${stem}-${target}.qcow2` : `${target}.vmdk`,
      }));
      const files = new Map(definition.files.map(({ path, bytes }) => [path, bytes]));
      // A pass compares a sample of blocks if `run` has changed. It is new each time, so each pass does.
      return {
        definition: await signedVmwareDefinition(host, {
          uuid,
          name,
          vmware: { host: vm.host, vmx },
          disks,
          files,
        }),
        run: randomUUID(),
        tracked: Object.fromEntries(snapshot.tracked),
        mayBeReverted: false,
      };
    };
    // A comparison is cut into slices only if changes are tracked. Otherwise the next pass could not continue
    // where this one stops. The host's probe must have shown that tracking works, and NFC, the protocol that
    // reads disks. If a comparison is in progress, the changes since its last slice must be known.
    const canContinueLater =
      hasPassed(reached.known.probe, 'tracking') &&
      hasPassed(reached.known.probe, 'nfc') &&
      targets.every((target) =>
        (base?.isBehind === true ? snapshot.incremental : snapshot.tracked).has(target),
      );
    return {
      snapshot,
      targets,
      describe,
      sliceMs: canContinueLater ? 1000 * shortestVmwareIntervalS : Number.POSITIVE_INFINITY,
    };
  };
  return { vm, generation, freeze };
}
