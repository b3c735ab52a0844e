import { posix } from 'node:path';
import { type BackupWorkParams } from '../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { lossInWords } from '../../../contract/vm/replicas.ts';
import { targetsOf } from '../../../vmware/domain.ts';
import { machineOf } from '../../../vmware/machine.ts';
import { editVmx, parseVmx } from '../../../vmware/vmx.ts';
import { withCopyMark } from '../../adapters/linux/libvirt/definitions/copyMark.ts';
import { parseDomain } from '../../adapters/linux/libvirt/definitions/domainXml.ts';
import { type Reached, withHost } from '../../cluster/vmware-access/reach.ts';
import { generationIdOf, withOrder } from '../../copies/order.ts';
import { saveOutdatedHere } from '../../copies/saveDefinition.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { openVmwareDefinition, type VmwareDefinition } from '../../replicas/definition.ts';
import { generationIn } from '../../replicas/generation.ts';
import { goingFirst, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { lossUntil, momentNow } from '../../replicas/loss.ts';
import { mustBeNowhere } from '../../replicas/mustBeNowhere.ts';
import { settleOnDatastore } from '../../replicas/onDatastore.ts';
import { type Held, heldReplicas } from '../../replicas/records.ts';
import { kvmCopyId, vmwareCopyId } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { changeDefinition } from '../restore/kvm/definition.ts';
import { translatedVmx } from '../restore/kvm/vmwareContent.ts';
import { writePatches } from '../restore/patches.ts';
import { fileStemOf, freeFolder } from '../restore/vmware/folderName.ts';
import { restoredIdentity, writeIdentity } from '../restore/vmware/restoredIdentity.ts';
import { restoredVmx } from '../restore/vmware/restoredVmx.ts';
import { vmwareFiles } from '../sources/vmware/vmFiles.ts';
import { DatastoreStore } from '../targets/replica/datastoreStore.ts';
import { withOnlyItsState } from '../targets/replica/fitReplica.ts';
import { mustBeProved } from '../targets/replica/proof.ts';
import { imageAt, imagePathOf } from '../targets/replica/replicaFiles.ts';
import { localStore, type ReplicaStore } from '../targets/replica/store.ts';
import { placeReplica, settleReplica } from './placing.ts';
import { type Replicating } from './ports.ts';

/*
 * Makes the replica of an ESXi VM the VM, for a failover. The replica lies on another ESXi host, or on this
 * Linux host. `take` has the checks and the order, which are the same for both. `prepareOnEsxi` and
 * `prepareOnKvm` turn the images into a copy that can start there.
 */

/**
 * The request to start the replica on the host `on`. `vmx` names the original, `fencedAt` is when its host
 * was fenced, and `allowedS` is the most seconds of writes that may be lost.
 */
type TakeRequest = BackupWorkParams<'take-vmware-replica'>;

/**
 * Prepares the replica to become a copy, under the `mark` of the order. Returns the `id` of that copy. If a
 * step must wait until the order switches to the copy, it is returned as `make`.
 */
type Prepare = (
  held: Held,
  definition: VmwareDefinition,
  mark: string,
) => Promise<{ id: string; make?: () => Promise<void> }>;

/**
 * Makes the replica of a VM on ESXi the VM. Afterwards the VM is registered on ESXi or defined on KVM, and is
 * off. If this is interrupted at any point, it can be repeated.
 */
export function takeFromEsxi(platform: Replicating, request: TakeRequest): Promise<void> {
  const { host } = platform;
  const { vm: uuid, on } = request;
  return goingFirst(host, replicaLock(uuid), replicaInUse(), async () => {
    if (on === (await nodeNameOf(host)))
      return await take(localStore(platform), request, prepareOnKvm(platform), () =>
        settleReplica(platform, uuid),
      );
    await withHost(host, on, async (reached) => {
      const store = new DatastoreStore(reached, platform.images);
      await take(store, request, prepareOnEsxi(reached, store), async () => {
        const held = await store.read(uuid);
        if (held?.taken !== undefined) await settleOnDatastore(reached, store.folderOf(held), held);
      });
    });
  });
}

/**
 * Checks that the replica may start, and switches the record of copies to it. `settle` completes or undoes a
 * switch. It runs first for an attempt that was interrupted, and last for this one.
 */
async function take(
  store: ReplicaStore,
  { vm: uuid, on, vmx, fencedAt, leastLossS = 0, allowedS }: TakeRequest,
  prepare: Prepare,
  settle: () => Promise<void>,
): Promise<void> {
  const { host } = store;
  await settle();
  const found = await store.read(uuid);
  const vm = { uuid, name: found?.name ?? 'the VM' };
  const entry = await readEntry(host, vm);
  // A copy that was made from a replica has `lostS`. If the VM is such a copy on the host `on`, an earlier
  // attempt has already done the work.
  if (entry?.current?.lostS !== undefined && entry.current.copy.host === on) return;
  const hasRivals = (entry?.rivals.length ?? 0) > 0;
  if (
    found?.isReady !== true ||
    found.vmware === undefined ||
    // If the caller names the `.vmx` of the original, the replica must have been made from that one.
    (vmx !== undefined && found.vmware.vmx !== vmx) ||
    found.generation !== generationIn(entry) ||
    hasRivals
  )
    throw refused(`${on} has no complete replica of its present copy.`);
  const lostS = Math.max(leastLossS, lossUntil(found.moment, await momentNow(host), fencedAt));
  if (lostS > allowedS)
    throw refused(`Its replica would lose up to ${lossInWords(lostS)}, which no admin has accepted.`);
  const originalHost = found.vmware.host;
  // The images must be as the last pass has left them. The log is applied, and a next state is dropped.
  const held = await withOnlyItsState(store, await mustBeProved(store, found));
  const definition = await openVmwareDefinition(host, uuid, found.definition);
  await withOrder(
    host,
    { ...vm, generation: generationIdOf(entry) },
    'failover',
    async ({ mark, switchTo }) => {
      const copy = await prepare(held, definition, mark);
      const make = async (): Promise<void> => {
        // No copy can start while `make` runs, so this is the last check of the original. A caller without
        // `vmx` expects that no host has the VM any more. Otherwise the VM's host must still be silent.
        if (vmx === undefined) await mustBeNowhere(host, vm, originalHost);
        else await mustBeSilent(host, originalHost);
        await copy.make?.();
      };
      await switchTo({ to: { id: copy.id, host: on }, lostS, make });
    },
  );
  await settle();
}

/** Rejects if the ESXi host gives any sign of life. */
async function mustBeSilent(host: Host, esxiHost: string): Promise<void> {
  const signs = await withHost(host, esxiHost, ({ vmware }) => vmware.signsOfLife());
  if (Object.values(signs).includes(true)) throw refused(`${esxiHost} answers again, and has newer data.`);
}

const refused = (message: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message,
    remedy: 'Bring its host back, or restore it from a backup.',
  });

/**
 * Prepares a replica on a datastore. Its folder gets the VM's name only once the record of copies has the new
 * copy, so that a switch that fails leaves a replica.
 */
const prepareOnEsxi =
  (reached: Reached, store: DatastoreStore): Prepare =>
  async (held, { files }, mark) => {
    const { vmware } = reached;
    const folder = store.folderOf(held);
    // `stem` is the name of the VM's files, without their endings.
    const stem = fileStemOf(held.name);
    const vmx = files.get(vmwareFiles.vmx) ?? Buffer.alloc(0);
    const nvram = files.get(vmwareFiles.nvram);
    const fileByTarget = new Map(
      held.disks.map((disk) => [disk.target, posix.basename(store.fileOf(held, disk))]),
    );
    const fileBySlot = new Map(
      [...targetsOf(machineOf(parseVmx(vmx)))].map(([slot, target]) => [
        slot,
        fileByTarget.get(target) ?? `${target}.vmdk`,
      ]),
    );
    // Each disk gets the identity of its original, so that the guest recognises it.
    for (const disk of held.disks)
      await writeIdentity(vmware, store.fileOf(held, disk), restoredIdentity(files, disk, false));
    if (nvram !== undefined) await vmware.writeFile(`${folder}/${stem}.nvram`, nvram);
    // The keys are removed so that ESXi gives the VM a new `genid`, which tells a domain controller that it
    // has lost writes.
    const changed = editVmx(restoredVmx(vmx, { base: stem, disks: fileBySlot, copy: undefined }), {
      'vm.genid': undefined,
      'vm.genidX': undefined,
    });
    await vmware.writeFile(`${folder}/${stem}.vmx`, Buffer.from(changed));
    await store.write({ ...held, taken: { mark, isMove: false, isPlaced: false } });
    const vmFolder = await freeFolder(reached, { path: posix.dirname(folder) }, stem, []);
    return { id: vmwareCopyId(`${vmFolder}/${stem}.vmx`) };
  };

/** Prepares a replica on this host: translates its `.vmx`, and patches its disks to boot on KVM. */
const prepareOnKvm =
  (platform: Replicating): Prepare =>
  async (held, { files }, mark) => {
    const { host, images } = platform;
    const { uuid, name } = held;
    const disks = held.disks.map((disk) => ({
      ...disk,
      open: () => images.open(imageAt(images, imagePathOf(held, disk)), 'r'),
    }));
    const { content: translated, patches } = await translatedVmx(
      platform,
      files.get(vmwareFiles.vmx) ?? Buffer.alloc(0),
      { vm: { uuid, name }, disks, isTest: false },
    );
    // `fit` adapts the translated definition to this host.
    const content = (await images.forVms?.fit(translated, {}))?.content ?? translated;
    const paths = new Map(disks.map(({ target, path }) => [target, { path, format: images.vmFormat }]));
    // A VM without UEFI variables has no path for them, and its definition has no place for one.
    const xml = withCopyMark(
      changeDefinition(content.xml, { disks: paths, nvramPath: parseDomain(content.xml).nvramPath ?? '' }),
      mark,
    );
    const make = async (): Promise<void> => {
      await placeReplica(platform, { vm: uuid, mark, isMove: false }, xml);
      // The patches change the images, so the record must allow for that in case the switch is undone.
      // `mustApply` with an empty log says that Minime itself wrote to them. Without a `base`, the next pass
      // compares all blocks, and so overwrites the patches.
      const placed = patches.size > 0 ? await heldReplicas.read(host, uuid) : undefined;
      if (placed !== undefined)
        await heldReplicas.write(host, { ...placed, base: undefined, log: { bytes: 0, mustApply: true } });
      for (const { target, path } of disks)
        await writePatches(images, imageAt(images, path), patches.get(target));
      // This host may still define an outdated copy, whose definition the next call replaces.
      await saveOutdatedHere(host, await readEntry(host, held));
      await host.hypervisor.define(uuid, { ...content, xml }, { isRestore: true });
    };
    return { id: kvmCopyId(mark), make };
  };
